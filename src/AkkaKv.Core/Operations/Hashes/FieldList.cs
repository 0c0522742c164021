using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Hashes;

/// <summary>The arguments <c>FIELDS numfields field [field ...]</c>.</summary>
internal static class FieldList
{
    public const string Misplaced = "ERR Mandatory argument FIELDS is missing or not at the right position";
    public const string CountMismatch = "ERR The `numfields` parameter must match the number of arguments";

    private static readonly KeyHash Hash = new(default);

    /// <summary>Validates a command that has nothing but the list after its key.</summary>
    public static string? Check(RequestArguments arguments) =>
        !arguments.Is(2, "FIELDS"u8) ? Misplaced
        : !RespNumber.TryParse(arguments[3], out var count) || count <= 0 ? "ERR Number of fields must be a positive integer"
        : count != arguments.Count - 4 ? CountMismatch
        : null;

    /// <summary>
    /// For each field the place where it comes first: what a command does to a field, it sees when the client names that field once more.
    /// </summary>
    public static int[] Firsts(RequestArguments fields)
    {
        var places = new int[fields.Count];
        if (places.Length == 1) return places;
        var firsts = new Dictionary<ulong, int>(places.Length);
        for (var i = 0; i < places.Length; i++)
        {
            // Another name with the same hash has the next place, as in any table.
            var hash = Hash.Compute(fields[i]);
            while (firsts.TryGetValue(hash, out places[i]) && !fields[places[i]].SequenceEqual(fields[i])) hash++;
            if (firsts.TryAdd(hash, i)) places[i] = i;
        }

        return places;
    }
}
