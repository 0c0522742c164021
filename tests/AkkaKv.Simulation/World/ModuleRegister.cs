using System.Text.Json;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Verification;

namespace AkkaKv.Simulation.World;

/// <summary>
/// A register in a JSON document, a filter, a sketch or a suggestion dictionary. Documents are split, and filters and counters have several
/// chunks. The register is one item, so every answer is exact. Its value is read with the type's own commands.
/// </summary>
internal abstract class ModuleRegister : Register
{
    /// <summary>The letters of the kinds, see <see cref="Register.Of"/>.</summary>
    public const string Kinds = "jqbcitdu";

    private const string Entry = "item";

    private static readonly ModuleRegister[] ByKind =
    [
        new MemberRegister(), new ArrayRegister(), new BloomRegister(), new CuckooRegister(), new CountMinRegister(), new TopKRegister(),
        new TDigestRegister(), new SuggestionRegister(),
    ];

    /// <summary>The Lua statements that create the key <c>k</c>.</summary>
    protected abstract string Creation { get; }

    /// <summary>The Lua expression for the output of a write; null for the reply of its command.</summary>
    protected virtual string? Output => null;

    /// <summary>Returns the register of a letter; null if it is not one of the <see cref="Kinds"/>.</summary>
    public static Register? Find(char kind) => ByKind.ElementAtOrDefault(Kinds.IndexOf(kind, StringComparison.Ordinal));

    /// <summary>Adapts a plan to values of several kilobytes. If it has keys, they get every kind, and frequent snapshots.</summary>
    public static Plan AdjustPlan(Plan plan) => plan with
    {
        IsCurrentLevel = true,
        RegisterKinds = Kinds,
        Keys = plan.Keys == 0 ? 0 : Kinds.Length,
        EntriesPerSnapshot = plan.Keys == 0 ? plan.EntriesPerSnapshot : Math.Min(plan.EntriesPerSnapshot, 20),
        LogTailBytes = Math.Max(plan.LogTailBytes, 20 * Plan.LogTailBytesToCrash),
        MessageBytes = 20 * plan.MessageBytes,
        SnapshotChunkBytes = 20 * plan.SnapshotChunkBytes,
    };

    /// <summary>Executes a read-only command on an item, and returns its RESP2 reply. An underscore stands for the key.</summary>
    public static RespValue Read(Item item, string command)
    {
        using var writer = new ReplyWriter();
        var tokens = command.Split(' ');
        TestCommands.Find(tokens[0]).Read(RandomCommands.ArgumentsOf(tokens), item, writer, new ReadEnvironment(int.MaxValue, 0));
        new ReplyReader().Read(writer.Written.Span, out var reply, out _);
        return reply!.IsError ? throw new SafetyViolationException($"{reply} for {command}") : reply;
    }

    public sealed override string? ValueOf(Item? item, string name) => item is null ? null : ValueOf(item);

    /// <summary>Writes a script, which creates the key if necessary. Like a transaction, it prepares for a rollback.</summary>
    public sealed override void Write(
        OperationWriter commands, OperationKind kind, string name, string value, string? expected, int? milliseconds) => commands.Add(
    [
        "EVAL",
        $"local k = KEYS[1] if redis.call('exists', k) == 0 then {Creation} end local r = redis.call(unpack(ARGV)) return {Output ?? "r"}",
        "1", name, .. Command(kind, name, value, expected),
    ]);

    /// <summary>Writes to a key that a committed write has created, mostly with a plain command, which changes it in place.</summary>
    public void WriteToExisting(OperationWriter commands, OperationKind kind, string name, string value, string? expected)
    {
        if (Output is not null || value[^4] < '3') Write(commands, kind, name, value, expected, milliseconds: null);
        else commands.Add(Command(kind, name, value, expected));
    }

    public override string? OutputOf(OperationKind kind, RespValue reply) =>
        reply.IsNull ? null
        : reply.Items is [var only] ? OutputOf(kind, only)
        : reply.Kind == RespKind.Boolean ? $"{reply.Integer}"
        : reply.Text;

    protected abstract string? ValueOf(Item item);

    protected abstract string[] Command(OperationKind kind, string name, string value, string? expected);

    /// <summary>Returns the matches of a path as a list; null if there are none.</summary>
    private static string? Matches(Item item, string path) => Read(item, $"JSON.GET _ {path}").Text[1..^1] is [_, ..] list ? list : null;

    /// <summary>A member of a large object.</summary>
    private sealed class MemberRegister : ModuleRegister
    {
        protected override string Creation =>
            "local s = ('.'):rep(900) redis.call('json.set', k, '$', cjson.encode{a = s, b = {s, s, s, s, s}})";

        public override OperationKind Choose(int number, bool wasSeen) =>
            number is 1 or 3 ? (wasSeen ? OperationKind.SetIfEqual : OperationKind.Set) : base.Choose(number, wasSeen);

        protected override string? ValueOf(Item item) => Read(item, "JSON.STRLEN _ $.b[*]").Items.Sum(static size => size.Integer) == 4500
            ? Matches(item, "$.value")
            : throw new SafetyViolationException("a document has lost the members that no client writes");

        protected override string[] Command(OperationKind kind, string name, string value, string? expected) => kind switch
        {
            OperationKind.Delete => ["JSON.DEL", name, "$.value"],
            OperationKind.SetIfAbsent => ["JSON.SET", name, "$.value", value, "NX"],
            OperationKind.SetIfEqual => ["JSON.SET", name, $"$[?(@=={expected})]", value, "XX"],
            _ => value[^4] % 2 == 0 ? ["JSON.SET", name, "$.value", value] : ["JSON.MERGE", name, "$", $"{{\"value\":{value}}}"],
        };
    }

    /// <summary>An array as a FIFO queue. It is split when it gets its third element.</summary>
    private sealed class ArrayRegister : ModuleRegister
    {
        private static readonly string Padding = new('.', 1400);

        protected override string Creation => "redis.call('json.set', k, '$', '[]')";

        public override OperationKind Choose(int number, bool wasSeen) => number < 3 ? OperationKind.Pop : OperationKind.Push;

        public override string? OutputOf(OperationKind kind, RespValue reply) => kind == OperationKind.Pop && !reply.IsNull
            ? JsonElement.Parse(reply.Bytes.Span)[0].GetRawText()
            : base.OutputOf(kind, reply);

        protected override string? ValueOf(Item item) => Matches(item, "$[*][0]");

        protected override string[] Command(OperationKind kind, string name, string value, string? expected) =>
            kind == OperationKind.Pop ? ["JSON.ARRPOP", name, ".", "0"] : ["JSON.ARRAPPEND", name, ".", $"[{value},\"{Padding}\"]"];
    }

    /// <summary>An item cannot be removed from a Bloom filter, so the key is deleted, and each addition may create it.</summary>
    private sealed class BloomRegister : ModuleRegister
    {
        protected override string Creation => "";

        public override OperationKind Choose(int number, bool wasSeen) => number < 2 ? OperationKind.Delete : OperationKind.Add;

        protected override string? ValueOf(Item item) => Read(item, $"BF.EXISTS _ {Entry}").Integer == 1 ? RegisterModel.Present : null;

        protected override string[] Command(OperationKind kind, string name, string value, string? expected) =>
            kind == OperationKind.Delete ? ["DEL", name] : ["BF.INSERT", name, "CAPACITY", "4000", "ITEMS", Entry];
    }

    private sealed class CuckooRegister : ModuleRegister
    {
        protected override string Creation => "redis.call('cf.insert', k, 'capacity', 4000, 'items', 1, 2, 3, 4, 5, 6)";

        public override OperationKind Choose(int number, bool wasSeen) => number < 3 ? OperationKind.Delete : OperationKind.Add;

        protected override string? ValueOf(Item item) => Read(item, $"CF.MEXISTS _ {Entry} 1 2 3 4 5 6").Items is [var own, ..] all
            && all.Skip(1).All(static other => other.Integer == 1)
                ? (own.Integer == 1 ? RegisterModel.Present : null)
                : throw new SafetyViolationException("a cuckoo filter has lost an item that no client deletes");

        protected override string[] Command(OperationKind kind, string name, string value, string? expected) =>
            [kind == OperationKind.Delete ? "CF.DEL" : "CF.ADDNX", name, Entry];
    }

    /// <summary>The payload of the last suggestion in a dictionary. It is read by a misspelled prefix.</summary>
    private sealed class SuggestionRegister : ModuleRegister
    {
        protected override string Creation => "for i = 1, 4 do redis.call('ft.sugadd', k, i, i, 'payload', ('.'):rep(700)) end";

        public override OperationKind Choose(int number, bool wasSeen) => number < 2 ? OperationKind.Delete : OperationKind.Set;

        public override string? OutputOf(OperationKind kind, RespValue reply) =>
            kind == OperationKind.Set && !reply.IsError ? "OK" : base.OutputOf(kind, reply);

        protected override string? ValueOf(Item item) =>
            Read(item, "FT.SUGGET _ ITM FUZZY WITHPAYLOADS").Items is [_, var payload] ? payload.Text : null;

        protected override string[] Command(OperationKind kind, string name, string value, string? expected) =>
            kind == OperationKind.Delete ? ["FT.SUGDEL", name, Entry] : ["FT.SUGADD", name, Entry, "1", "INCR", "PAYLOAD", value];
    }

    /// <param name="query">The command that returns the count, as an array of one element.</param>
    private abstract class CounterRegister(string query) : ModuleRegister
    {
        public override OperationKind Choose(int number, bool wasSeen) => OperationKind.Increment;

        protected override string? ValueOf(Item item) => Read(item, query).Items[0].Text;
    }

    private sealed class CountMinRegister() : CounterRegister($"CMS.QUERY _ {Entry}")
    {
        protected override string Creation => "redis.call('cms.initbydim', k, 512, 3)";

        protected override string[] Command(OperationKind kind, string name, string value, string? expected) =>
            ["CMS.INCRBY", name, Entry, "1"];
    }

    private sealed class TopKRegister() : CounterRegister($"TOPK.COUNT _ {Entry}")
    {
        protected override string Creation => "redis.call('topk.reserve', k, 3, 256, 2, 0.9)";

        protected override string Output => "redis.call('topk.list', k, 'withcount')[2]";

        protected override string[] Command(OperationKind kind, string name, string value, string? expected) => ["TOPK.ADD", name, Entry];
    }

    /// <summary>The number of observations, which is the rank of a value above all of them. Centroids are merged often.</summary>
    private sealed class TDigestRegister() : CounterRegister("TDIGEST.RANK _ 1e18")
    {
        protected override string Creation => "redis.call('tdigest.create', k, 'compression', 2)";

        protected override string Output => "redis.call('tdigest.revrank', k, -1)";

        protected override string[] Command(OperationKind kind, string name, string value, string? expected) =>
            ["TDIGEST.ADD", name, value];
    }
}
