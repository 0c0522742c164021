using System.Security.Cryptography;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>
/// Executes a <see cref="ShardedRead"/> for those of some slots that this shard serves (rule S8). The reply is one string, which begins
/// with those slots. Only the server of a client sends this, after it has checked the permissions, and it never enters a log.
/// </summary>
internal sealed class FtPart() : IndexRead(
    652, "FT._PART index digest slots <QUICK|FULL> [CONTEXT level dialect] command [argument ...]",
    "Returns this shard's part of the result of a query.",
    CommandFlags.Composed | CommandFlags.Unlisted | CommandFlags.NoScript | CommandFlags.NoMulti)
{
    /// <summary>The error if the name stands for no index here, or for another one than at the asking server.</summary>
    public const string Differs = "DIFFERS the shard has another definition of the index";

    /// <summary>The error if the index lacks documents. The asking server waits, because only it sees its client leave.</summary>
    public const string Behind = "BEHIND the index is being built";

    /// <summary>The error if a request of <see cref="AsQuick"/> needs more time or memory.</summary>
    public const string Slow = "SLOW the part exceeds the limits of a quick one";

    /// <summary>The work of a quick part, in elements: about 5 ms.</summary>
    private const int QuickElementsMax = Limits.CommandElementsMax / 4;

    private const int QuickMemoryBytesMax = 4 * 1024 * 1024;
    private const int LimitsAt = 4;
    private const int QueryAt = 2;

    /// <param name="command">The client's command, which may name the index by an alias.</param>
    public static OwnedRequest Request(ListedIndex index, SlotSet slots, QueryContext context, RequestArguments command)
    {
        var arguments = new OwnedArguments();
        arguments.Add("FT._PART"u8);
        arguments.Add(command[1]);
        arguments.Add(DigestOf(index));
        arguments.Add(Encoding.ASCII.GetBytes(slots.ToString()));
        arguments.Add("FULL"u8);
        byte[] dialect = [(byte)('0' + context.DefaultDialect)];
        var hasContext = context.Features.HasCorrectedQueries;
        if (hasContext)
        {
            arguments.Add("CONTEXT"u8);
            arguments.Add(Encoding.ASCII.GetBytes(FormattableString.Invariant($"{context.Features.Level}")));
            arguments.Add(dialect);
        }

        for (var i = 0; i < command.Count; i++)
        {
            arguments.Add(command[i]);

            // At level 6 the default precedes the query's own options, which override it.
            if (hasContext || i != QueryAt || OperationTable.Find(command) is not (FtSearch or FtAggregate)) continue;
            arguments.Add("DIALECT"u8);
            arguments.Add(dialect);
        }

        return new OwnedRequest(arguments.Arguments);
    }

    /// <summary>Returns a <see cref="Request"/> with small limits, which need not queue behind those of slow queries.</summary>
    public static OwnedRequest AsQuick(OwnedRequest request)
    {
        var arguments = new OwnedArguments();
        for (var i = 0; i < request.Arguments.Count; i++) arguments.Add(i == LimitsAt ? "QUICK"u8 : request.Arguments[i]);
        return new OwnedRequest(arguments.Arguments);
    }

    /// <summary>It waits only until a server that has just loaded its data knows its indexes.</summary>
    public override bool MustWaitFor(IndexSnapshot index) => index is { IsBehind: true, Listed: null };

    protected override string UnknownError(ReadOnlySpan<byte> name, Features features) => Differs;

    protected override string? Read(ref Execution x, IndexSnapshot index, WorkBudget budget)
    {
        if (!x.Arguments.Is(LimitsAt, "QUICK"u8)) return ReadPart(ref x, index, budget);
        var quick = budget.NewStep(QuickElementsMax, QuickMemoryBytesMax);
        var error = ReadPart(ref x, index, quick);
        return !budget.Absorb(quick) ? null : quick.IsExhausted ? Slow : error;
    }

    private static string? ReadPart(ref Execution x, IndexSnapshot index, WorkBudget budget)
    {
        var options = new ArgumentReader(x.Arguments, first: LimitsAt + 1);
        var context = TakeContext(ref options);
        var arguments = x.Arguments.From(x.Count - options.Left);
        if (arguments.Count == 0 || OperationTable.Find(arguments) is not ShardedRead command || !command.Accepts(arguments.Count)
            || SlotSet.Parse(x[3]) is not { } wanted)
        {
            return Errors.Syntax;
        }

        if (index is not { Shard: { HasDefinitions: true } shard, Listed: { } listed } || !x[2].SequenceEqual(DigestOf(listed)))
            return Differs;
        var (slots, indexes) = (shard.Served.Intersect(wanted), x.Read.State!.Indexes);
        if (!slots.IsEmpty && command.MustWaitFor(index)) return indexes.LacksMemory && !listed.Index.IsBuilt ? MemoryError(x[1]) : Behind;

        // The keys of arriving slots are in the staging area, which has no index.
        var hasOthers = !slots.Equals(shard.Owned.Union(shard.Leftover));
        var part = new PartWriter(budget) { Slots = hasOthers ? slots : null, Context = context };
        part.Add(Encoding.ASCII.GetBytes(slots.ToString()));
        if (!slots.IsEmpty && command.WritePart(x, arguments, index, part) is { } error) return error;
        if (part.IsTooLong)
            return $"ERR the part of shard {shard.Id} in the result exceeds {PartWriter.BytesMax} bytes; select fewer documents or fields";
        if (!budget.IsExhausted) x.Reply.Bulk(part.Written);
        return null;
    }

    /// <summary>A request without a context has the form of 0.3.0, and its part is merged by the rules of level 6.</summary>
    private static QueryContext TakeContext(ref ArgumentReader options)
    {
        if (!options.TryTake("CONTEXT"u8)) return QueryContext.Default with { Features = Features.V6 };
        var level = options.TakeInteger(FeatureLevel.V7, FeatureLevel.Current);
        var dialect = options.TakeInteger(1, QueryOptions.DialectMax);
        return new QueryContext(Features.At((int)level), (int)dialect);
    }

    private static byte[] DigestOf(ListedIndex index) => [.. SHA256.HashData(index.Index.Encoded), .. SHA256.HashData(index.Name)];
}
