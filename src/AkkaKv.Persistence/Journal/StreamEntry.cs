using System.Globalization;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>An entry of one of a journal's streams. Its fields have a fixed order.</summary>
/// <param name="Fields">The names and the values.</param>
internal readonly record struct StreamEntry(EntryId Id, IReadOnlyList<CommandReply> Fields)
{
    /// <summary>Returns the value of the field at a position.</summary>
    public CommandReply this[int position] => Fields[(2 * position) + 1];

    /// <summary>Reads the first entries between two numbers, both inclusive.</summary>
    public static async Task<StreamEntry[]> ReadAsync(
        ICommandExecutor store, CommandArgument key, long first, long last, int countMax, CancellationToken cancellation) =>
        ListOf(await store.ExecuteAsync("XRANGE", [key, first, last, "COUNT", countMax], cancellation).ConfigureAwait(false));

    public static StreamEntry[] ListOf(CommandReply entries) =>
        [.. from entry in entries.AsList() select new StreamEntry(EntryId.Parse(entry.AsList()[0].ToString()), entry.AsList()[1].AsList())];
}

/// <summary>The id of a stream entry.</summary>
/// <param name="Number">A sequence number or an offset.</param>
/// <param name="Token">The token of the write. It distinguishes the entry from one that takes its number after a restore.</param>
internal readonly record struct EntryId(long Number, ulong Token)
{
    public static EntryId Parse(ReadOnlySpan<char> text)
    {
        var dash = text.IndexOf('-');
        return new(long.Parse(text[..dash], CultureInfo.InvariantCulture), ulong.Parse(text[(dash + 1)..], CultureInfo.InvariantCulture));
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Number}-{Token}");
}
