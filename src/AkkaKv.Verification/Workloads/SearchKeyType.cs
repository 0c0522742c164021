using AkkaKv.Resp;

namespace AkkaKv.Verification;

/// <summary>
/// A contested hash that is read only through FT.SEARCH. The names of a workload's hashes differ only in the number after their last
/// hyphen. What precedes it is the name of their index and its only prefix, so the index has no other keys.
/// </summary>
internal sealed class SearchKeyType : ModuleKeyType
{
    public static SearchKeyType Instance { get; } = new();

    public static string IndexOf(string key) => key[..(key.LastIndexOf('-') + 1)];

    /// <summary>Returns whether an error says that an index does not exist. Commands and servers differ in its text.</summary>
    public static bool IsUnknownIndex(string error) => error.Contains("no such index", StringComparison.OrdinalIgnoreCase)
        || error.Contains("unknown index", StringComparison.OrdinalIgnoreCase)
        || error.Contains("index not found", StringComparison.OrdinalIgnoreCase);

    public override string[] Create(string key) =>
        ["FT.CREATE", IndexOf(key), "ON", "HASH", "PREFIX", "1", IndexOf(key), "SCHEMA", "number", "NUMERIC", "value", "TAG", "SORTABLE"];

    /// <summary>A user may be allowed to create an index, but not to query or drop it. Both are tried first, on an unused name.</summary>
    public override async Task<Outcome> CreateAsync(ICommandClient client, string key)
    {
        var absent = IndexOf(key) + "absent";
        foreach (var probe in new string[][] { ["FT.SEARCH", absent, "*"], ["FT.DROPINDEX", absent] })
        {
            var outcome = await client.ExecuteAsync(probe);
            if (!outcome.IsDone && !IsUnknownIndex(outcome.Reason)) return outcome;
        }

        return await base.CreateAsync(client, key);
    }

    public override OperationKind ChooseWrite(int roll, bool wasSeen) => roll < 25 ? OperationKind.Delete : OperationKind.Set;

    public override string[] Command(RecordedOperation operation)
    {
        var index = IndexOf(operation.Key);
        var number = operation.Key[index.Length..];
        return operation.Kind switch
        {
            OperationKind.Get =>
                ["FT.SEARCH", index, $"@number:[{number} {number}]", "SORTBY", "value", "WITHSORTKEYS", "RETURN", "1", "value"],
            OperationKind.Set => ["HSET", operation.Key, "number", number, "value", operation.Input!],
            _ => ["DEL", operation.Key],
        };
    }

    /// <summary>The sort key comes from the index, and the field from the hash. If they differ, no history explains the output.</summary>
    public override string? Output(OperationKind kind, RespValue reply) => kind != OperationKind.Get ? base.Output(kind, reply)
        : reply.Items switch
        {
            [{ Integer: 0 }] => null,
            [{ Integer: 1 }, _, var sortKey, { Items: [_, var value] }] when sortKey.Text == "$" + value.Text => value.Text,
            _ => reply.ToString(),
        };
}
