using System.Diagnostics;
using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.Verification;

/// <summary>
/// A contested key that holds a JSON document, a filter or a sketch. It must be created before its first operation, which also shows that
/// the store has its type, and no operation deletes it. A filter or a sketch holds only one item, so its answers are exact.
/// For a <see cref="SearchKeyType"/>, all this applies to the index instead of the key.
/// </summary>
internal abstract class ModuleKeyType : ContestedKeyType
{
    /// <summary>The output of a read that does not find the key. No history explains it.</summary>
    public const string NoKey = "(no key)";

    private const string Item = "item";

    /// <summary>The types of a workload's contested keys, one per key.</summary>
    public static readonly IReadOnlyList<ModuleKeyType> Types =
        [new MemberKeyType(), new ArrayKeyType(), new BloomKeyType(), new CuckooKeyType(), new CountMinKeyType()];

    /// <summary>Returns the command that creates the key. It has no effect if the key exists, however late it is executed.</summary>
    public abstract string[] Create(string key);

    /// <summary>Runs <see cref="Create"/>, and returns its outcome or that of an earlier command that failed.</summary>
    public virtual Task<Outcome> CreateAsync(ICommandClient client, string key) => client.ExecuteAsync(Create(key));

    /// <summary>Returns whether the key exists after this outcome of <see cref="Create"/>.</summary>
    public static bool IsCreatedBy(Outcome outcome) =>
        outcome.IsDone || (outcome.Kind == OutcomeKind.Refused && outcome.Reason.EndsWith(" exists", StringComparison.Ordinal));

    /// <summary>Returns whether <see cref="Create"/> was refused by an earlier release, a deployment of shards or the user's ACL.</summary>
    public static bool IsUnavailable(Outcome outcome) => outcome.Prefix == "NOPERM"
        || outcome.Reason.StartsWith("ERR unknown command", StringComparison.Ordinal)
        || outcome.Reason.StartsWith("ERR search indexes are not supported", StringComparison.Ordinal)
        || outcome.Reason.StartsWith("TRYAGAIN the cluster is being upgraded", StringComparison.Ordinal);

    /// <summary>Returns whether an operation was refused because its key or index is absent: a read of <see cref="NoKey"/>.</summary>
    public static bool ShowsAbsence(Outcome outcome) => SearchKeyType.IsUnknownIndex(outcome.Reason) || outcome is
    {
        Kind: OutcomeKind.Refused,
        Reason: "CMS: key does not exist" or "Cuckoo filter was not found" or "ERR new objects must be created at the root"
            or "ERR could not perform this operation on a key that doesn't exist",
    };

    private static string Digits(RespValue reply) => reply.Integer.ToString(CultureInfo.InvariantCulture);

    private static string Quote(string? value) => $"\"{value}\"";

    /// <summary>Converts a JSON array of strings to the list that <see cref="RegisterModel"/> expects.</summary>
    private static string? ElementsOf(RespValue reply) =>
        reply.IsNull ? NoKey : reply.Text == "[]" ? null : reply.Text.Trim('[', ']').Replace("\"", "", StringComparison.Ordinal);

    /// <summary>A member of an object that is too large to be stored as text.</summary>
    private sealed class MemberKeyType : ModuleKeyType
    {
        private const string Path = "$.value";

        private static readonly string Document =
            $"{{{string.Join(',', Enumerable.Range(0, 50).Select(static i => $"\"member{i}\":{Quote(new string('.', 100))}"))}}}";

        public override string[] Create(string key) => ["JSON.SET", key, "$", Document, "NX"];

        public override OperationKind ChooseWrite(int roll, bool wasSeen) => ChooseRegisterWrite(roll, wasSeen);

        public override string[] Command(RecordedOperation operation) => operation.Kind switch
        {
            OperationKind.Get => ["JSON.GET", operation.Key, Path],
            OperationKind.Set => ["JSON.SET", operation.Key, Path, Quote(operation.Input)],
            OperationKind.Delete => ["JSON.DEL", operation.Key, Path],
            OperationKind.SetIfAbsent => ["JSON.SET", operation.Key, Path, Quote(operation.Input), "NX"],
            OperationKind.SetIfEqual => ["JSON.SET", operation.Key, $"$[?(@=={Quote(operation.Expected)})]", Quote(operation.Input), "XX"],
            _ => throw new UnreachableException(),
        };

        public override string? Output(OperationKind kind, RespValue reply) =>
            kind == OperationKind.Get ? ElementsOf(reply) : base.Output(kind, reply);
    }

    /// <summary>An array in a small document, as a FIFO queue.</summary>
    private sealed class ArrayKeyType : ModuleKeyType
    {
        private const string Path = ".queue";

        public override string[] Create(string key) => ["JSON.SET", key, "$", """{"queue":[]}""", "NX"];

        public override OperationKind ChooseWrite(int roll, bool wasSeen) => roll < 60 ? OperationKind.Pop : OperationKind.Push;

        public override string[] Command(RecordedOperation operation) => operation.Kind switch
        {
            OperationKind.Get => ["JSON.GET", operation.Key, Path],
            OperationKind.Pop => ["JSON.ARRPOP", operation.Key, Path, "0"],
            OperationKind.Push => ["JSON.ARRAPPEND", operation.Key, Path, Quote(operation.Input)],
            _ => throw new UnreachableException(),
        };

        public override string? Output(OperationKind kind, RespValue reply) =>
            kind == OperationKind.Get ? ElementsOf(reply) : base.Output(kind, reply)?.Trim('"');
    }

    private abstract class FilterKeyType : ModuleKeyType
    {
        public override string? Output(OperationKind kind, RespValue reply) =>
            kind != OperationKind.Get ? Digits(reply) : reply.Integer == 1 ? RegisterModel.Present : null;
    }

    /// <summary>A Bloom filter of three chunks.</summary>
    private sealed class BloomKeyType : FilterKeyType
    {
        /// <summary>The item cannot be removed, so only the operations around its first addition can show a stale read.</summary>
        public override int OperationsMax => 20;

        public override string[] Create(string key) => ["BF.RESERVE", key, "0.01", "4000"];

        public override OperationKind ChooseWrite(int roll, bool wasSeen) => OperationKind.Add;

        public override string[] Command(RecordedOperation operation) =>
            [operation.Kind == OperationKind.Get ? "BF.EXISTS" : "BF.ADD", operation.Key, Item];
    }

    private sealed class CuckooKeyType : FilterKeyType
    {
        public override string[] Create(string key) => ["CF.RESERVE", key, "4000"];

        public override OperationKind ChooseWrite(int roll, bool wasSeen) => roll < 50 ? OperationKind.Delete : OperationKind.Add;

        public override string[] Command(RecordedOperation operation) => operation.Kind switch
        {
            OperationKind.Get => ["CF.EXISTS", operation.Key, Item],
            OperationKind.Delete => ["CF.DEL", operation.Key, Item],
            OperationKind.Add => ["CF.ADDNX", operation.Key, Item],
            _ => throw new UnreachableException(),
        };
    }

    /// <summary>A count-min sketch with one chunk for each row.</summary>
    private sealed class CountMinKeyType : ModuleKeyType
    {
        public override string[] Create(string key) => ["CMS.INITBYDIM", key, "512", "3"];

        public override OperationKind ChooseWrite(int roll, bool wasSeen) => OperationKind.Increment;

        public override string[] Command(RecordedOperation operation) =>
            operation.Kind == OperationKind.Get ? ["CMS.QUERY", operation.Key, Item] : ["CMS.INCRBY", operation.Key, Item, "1"];

        public override string? Output(OperationKind kind, RespValue reply) => reply.Items[0].Integer == 0 ? null : Digits(reply.Items[0]);
    }
}
