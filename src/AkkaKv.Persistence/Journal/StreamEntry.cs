using System.Globalization;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>An entry of one of a journal's streams. Its fields have a fixed order.</summary>
/// <param name="Id">The first part of the id, which is a sequence number or an offset. The second part is always 0.</param>
/// <param name="Fields">The names and the values.</param>
internal readonly record struct StreamEntry(long Id, IReadOnlyList<CommandReply> Fields)
{
    /// <summary>Returns the value of the field at a position.</summary>
    public CommandReply this[int position] => Fields[(2 * position) + 1];

    /// <summary>Reads the first entries between two ids, both inclusive.</summary>
    public static async Task<StreamEntry[]> ReadAsync(
        ICommandExecutor store, CommandArgument key, long first, long last, int countMax, CancellationToken cancellation)
    {
        var reply = await store.ExecuteAsync("XRANGE", [key, first, last, "COUNT", countMax], cancellation).ConfigureAwait(false);
        return [.. reply.AsList().Select(static entry => Parse(entry.AsList()))];
    }

    private static StreamEntry Parse(IReadOnlyList<CommandReply> entry)
    {
        var id = entry[0].ToString().AsSpan();
        return new(long.Parse(id[..id.IndexOf('-')], CultureInfo.InvariantCulture), entry[1].AsList());
    }
}
