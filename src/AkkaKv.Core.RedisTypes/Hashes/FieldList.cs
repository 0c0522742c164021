using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Hashes;

/// <summary>The arguments <c>FIELDS numfields field [field ...]</c>.</summary>
internal static class FieldList
{
    public const string MissingKeyword = "ERR Mandatory argument FIELDS is missing or not at the right position";
    public const string CountMismatch = "ERR The `numfields` parameter must match the number of arguments";

    private static readonly KeyHash Hash = new(default);

    /// <summary>Validates a command that has nothing but the list after its key.</summary>
    public static string? Check(RequestArguments arguments) =>
        !arguments.Is(2, "FIELDS"u8) ? MissingKeyword
        : !RespNumber.TryParse(arguments[3], out var count) || count <= 0 ? "ERR Number of fields must be a positive integer"
        : count != arguments.Count - 4 ? CountMismatch
        : null;

    /// <summary>
    /// Returns, for each field, the index of its first occurrence. A repeated field must see what the command did at that occurrence.
    /// </summary>
    public static int[] FirstOccurrences(RequestArguments fields)
    {
        var indexes = new int[fields.Count];
        if (indexes.Length == 1) return indexes;
        var firsts = new Dictionary<ulong, int>(indexes.Length);
        for (var i = 0; i < indexes.Length; i++)
        {
            // Collisions are resolved by linear probing.
            var hash = Hash.Compute(fields[i]);
            while (firsts.TryGetValue(hash, out indexes[i]) && !fields[indexes[i]].SequenceEqual(fields[i])) hash++;
            if (firsts.TryAdd(hash, i)) indexes[i] = i;
        }

        return indexes;
    }
}
