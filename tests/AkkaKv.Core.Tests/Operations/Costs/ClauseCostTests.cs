using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Tests.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>
/// Searches for queries of FT.SEARCH that take more memory or time than they are charged for (rule R34). Each kind of clause is repeated,
/// and combined with each option, on texts that are extreme in one way.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class ClauseCostTests
{
    /// <summary>A word that all documents have fills more than one block of postings.</summary>
    private const int SmallSize = 2 * 1024, LargeSize = 64 * 1024, Documents = 60, Repetitions = 16;

    /// <summary>The work that stands for the fixed cost of an entry with a script.</summary>
    private const int EntryWork = 64 * 1024;

    private static readonly string[] Clauses =
    [
        "xx", "xx*", "*xx", "*xy*", "w'x?*y'", "%a%", "%%xxxx%%", "%%%xxxxxx%%%", "\"xx xx\"", "-xx", "~xx", "(xx|yy)", "@g:{xx}",
        "@g:{xx*}", "@g:{*xx}", "@g:{w'*x?y'}", "@n:[0 inf]", "ismissing(@g)",
    ];

    private static readonly string[] Options =
    [
        "NOCONTENT", "RETURN 1 t", "SLOP 3 INORDER", "HIGHLIGHT", "SUMMARIZE", "WITHSCORES", "SORTBY t WITHSORTKEYS", "SORTBY g LIMIT 30 5",
    ];

    public enum Text
    {
        OneLongWord,
        LongWordsThatEndDifferently,
        RepeatedWord,
        DifferentWords,
    }

    public static TheoryData<Text> Texts => [.. Enum.GetValues<Text>()];

    [Fact]
    public void NoClauseAllocatesMoreThanItIsCharged()
    {
        var store = StoreOf(Text.OneLongWord, LargeSize);
        Cost.AssertNone(Clauses, clause => FindAllocation(Run(store, clause, Options[0])));
    }

    [HeavyTheory]
    [MemberData(nameof(Texts))]
    public void NothingTakesMoreMemoryOrTimeThanItIsCharged(Text text)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It reads the thread's CPU time from Linux.");
        var (large, small) = (StoreOf(text, LargeSize), StoreOf(text, SmallSize));
        Cost.AssertNone(
            Clauses.SelectMany(static _ => Options, static (clause, option) => (Clause: clause, Option: option)),
            query => FindAllocation(Run(large, query.Clause, query.Option))
                ?? Cost.FindSlowness(() => Run(large, query.Clause, query.Option), () => Run(small, query.Clause, query.Option)));
    }

    private static string? FindAllocation(Cost cost) => cost.FindAllocation(factor: 8, freeBytes: 0);

    private static SearchStore StoreOf(Text kind, int size)
    {
        var store = new SearchStore("FT.CREATE i SCHEMA t TEXT SORTABLE g TAG INDEXMISSING n NUMERIC");
        for (var i = 0; i < Documents; i++)
        {
            var text = kind switch
            {
                Text.OneLongWord => new string('x', size),
                Text.LongWordsThatEndDifferently => new string('x', size) + i,
                Text.RepeatedWord => string.Join(' ', Enumerable.Repeat("xx", size / 3)),
                _ => string.Join(' ', Enumerable.Range(i, size / 8).Select(static word => $"xx{word}")) + " xx",
            };
            store.Do(["HSET", $"k{i}", "t", text, "g", text.Replace(' ', ','), "n", $"{i}"]);
        }

        store.Settle();
        return store;
    }

    private static Cost Run(SearchStore store, string clause, string options)
    {
        var query = string.Join(' ', Enumerable.Repeat(clause, Repetitions));
        var start = Cost.Read(store.Log.State.WorkDone);
        var reply = store.Log.Run(writer =>
        {
            LargeCommand.Write(writer, TestLog.LargeLimits with { WorkBytes = 2L * Limits.TransactionWorkBytesMax });
            writer.Add(["EVAL", "redis.call('FT.SEARCH', 'i', unpack(ARGV)) return 1", "0", query, .. options.Split(' '), "DIALECT", "2"]);
        });
        var cost = Cost.Read(store.Log.State.WorkDone + EntryWork) - start;
        Assert.Matches("^(1$|-ERR the (query|command) needs more time)", reply);
        return cost;
    }
}
