using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests the old versions that running queries keep, and the end of a query that keeps too many (rule R34).</summary>
[Trait("Speed", "Slow")]
public sealed class SlowQueryTests
{
    private const int Documents = 200;
    private const string Ended = "OOM the query of the index 'i' was ended, because the server has no memory left for the old versions";

    private static readonly string[] Query = SearchStore.Split($"FT.SEARCH i * SORTBY n RETURN 1 n LIMIT 0 {Documents}");

    private readonly SearchStore _store = new("FT.CREATE i PREFIX 1 k SCHEMA n NUMERIC t TAG");
    private readonly HeapTable _heap;
    private readonly string _expected;

    /// <summary>The documents have about 800 KB, and old versions may have 300 KB.</summary>
    public SlowQueryTests()
    {
        for (var key = 0; key < Documents; key++) _store.Do($"HSET k{key} n {key} pad {new string('x', 3_500)}");
        (_heap, _expected) = (_store.Fill(partBytes: 100_000), _store.Begin(Query)());
    }

    private long Used => _heap.UsedOf(HeapShare.OldVersions);

    [Fact]
    public void Query_keeps_one_version_of_a_busy_key_whatever_other_queries_come_and_go()
    {
        var slow = _store.Begin(Query);
        for (var write = 0; write < 1_000; write++)
        {
            var quick = _store.Begin(SearchStore.Split("FT.SEARCH i @n:[100,100] NOCONTENT"));
            _store.Do($"HINCRBY k{write % 10} n 1000");
            Assert.Equal("[1, k100]", quick());
        }

        Assert.InRange(Used, 10 * 3_500, _heap.LimitOf(HeapShare.OldVersions));
        Assert.Equal(_expected, slow());
        _store.Settle();
        Assert.Equal(0, Used);
    }

    [Fact]
    public void Queries_share_their_old_documents_and_the_oldest_fails_first()
    {
        var oldest = _store.Begin(Query);
        Write(..50);
        var expected = _store.Begin(Query)();
        var later = Enumerable.Range(0, 5).Select(_ =>
        {
            var query = _store.Begin(Query);
            _store.Do("HSET k0 other 1");
            return query;
        }).ToList();

        Write(50..100);

        Assert.Contains(Ended, oldest());
        Assert.All(later, query => Assert.Equal(expected, query()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Query_ends_within_the_command_that_deletes_more_documents_than_it_may_keep(bool isCold)
    {
        if (isCold) _store.Log.Disk = new ColdDisk();
        _store.Do("SET other 1");
        using var index = IndexSnapshot.Open(_store.Log.State, "i"u8);
        var isReleased = false;
        _store.Log.State.Observers.OnCommand = (_, _, _) => isReleased = index.IsReleased;

        _store.Do($"DEL {string.Join(' ', Enumerable.Range(0, Documents).Select(static key => $"k{key}"))}");

        Assert.True(isReleased);
    }

    [Fact]
    public void Deletion_ends_the_query_that_keeps_the_most_and_spares_that_of_its_own_index()
    {
        string[] keys = [.. Enumerable.Range(0, 50).Select(static key => $"other{key}")];
        _store.Do("FT.CREATE other PREFIX 1 other SCHEMA n NUMERIC");
        foreach (var key in keys) _store.Do($"HSET {key} n 1 pad {new string('x', 3_500)}");
        _store.Fill(partBytes: 115_000);
        _store.Settle();
        var slow = _store.Begin(Query);
        Write(..78);
        var quick = _store.Begin(SearchStore.Split("FT.SEARCH other * LIMIT 0 0"));

        _store.Do(["DEL", .. keys]);

        Assert.Contains(Ended, slow());
        Assert.Equal("[50]", quick());
    }

    [Fact]
    public void Large_document_counts_with_the_pages_that_have_changed()
    {
        var fields = Enumerable.Range(0, 100).Select(static field => $"f{field}").ToList();
        foreach (var field in fields) _store.Do($"HSET k1 {field} {new string('x', 5_000)}");
        var (first, second) = (_store.Begin(Query), _store.Begin(Query));

        for (var write = 0; write < 20; write++) _store.Do("HINCRBY k1 n 1");
        Assert.Equal(_expected, first());
        foreach (var field in fields) _store.Do($"HDEL k1 {field}");
        Assert.Contains(Ended, second());
    }

    /// <summary>The index has each tag in twenty fields, so it is much larger than its documents.</summary>
    [Theory]
    [InlineData("DEL")]
    [InlineData("FT.DROPINDEX")]
    [InlineData("discard")]
    public void Pages_of_the_index_count(string end)
    {
        var store = new SearchStore($"FT.CREATE i SCHEMA {string.Join(' ', Enumerable.Range(0, 20).Select(i => $"t AS t{i} TAG"))}");
        for (var key = 0; key < 100; key++) store.Do($"HSET k{key} t {key}{new string('x', 300)}");
        var (heap, query) = (store.Fill(partBytes: 100_000), store.Begin(SearchStore.Split("FT.SEARCH i *")));

        if (end == "discard") store.Log.State.Indexes.Discard(store.Log.State.Indexes.Catalog.All[0].Index);
        else store.Do(end == "DEL" ? [end, .. Enumerable.Range(0, 100).Select(static key => $"k{key}")] : [end, "i"]);
        store.Log.State.Indexes.Step(mayBuild: false);

        Assert.Equal(0, heap.UsedOf(HeapShare.OldVersions));
        Assert.Contains(Ended, query());
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("SWAPDB 0 1", "EVAL `redis.call('SELECT', 1) redis.call('FLUSHDB')` 0")]
    [InlineData("FT.DROPINDEX i DD")]
    public void Documents_that_are_removed_together_count(params string[] commands)
    {
        var query = _store.Begin(Query);
        foreach (var command in commands) _store.Do(command);

        Assert.Contains(Ended, query());
    }

    [Fact]
    public void Each_query_of_a_pinned_transaction_fails_and_its_other_reads_do_not()
    {
        var commands = new OperationWriter();
        foreach (var command in new[] { Query, ["HGET", "k1", "n"], ["FT.INFO", "i"] }) commands.Add(command);
        using var transaction = new PinnedTransaction(commands.Written.ToArray(), _store.Log.State, now: 0);
        using var reply = new ReplyWriter();
        Write(..Documents);

        Assert.Equal(ExceededLimit.None, transaction.Read(reply, new ReadEnvironment(int.MaxValue)));
        Assert.Matches($@"^\[-{Ended}.*query, 1, -{Ended}.*query\]$", TestLog.ResultsText(reply.Written.Span));
    }

    [Fact]
    public void Query_that_keeps_little_goes_on_while_a_snapshot_uses_up_the_share()
    {
        var query = _store.Begin(Query);
        _heap.Add(HeapShare.OldVersions, 1_000_000);
        Write(..2);

        Assert.Equal(_expected, query());
    }

    [Fact]
    public void Version_without_readers_keeps_nothing_once_it_is_withdrawn()
    {
        var version = _store.Log.State.Indexes.Catalog.All[0].Index.Published!;
        Write(..1);

        Assert.Null(version.Parts);
    }

    [Fact]
    public void State_that_is_replaced_gives_its_count_back()
    {
        var query = _store.Begin(Query);
        Write(..20);
        Assert.InRange(Used, 20 * 3_500, 300_000);

        _store.Log.State.Indexes.Close();

        Assert.Equal((0, _expected), (Used, query()));
    }

    /// <summary>A query that loads no document learns of its end from its budget.</summary>
    [Fact]
    public void Running_query_stops_soon_after_its_version_is_released()
    {
        using var snapshot = IndexSnapshot.Open(_store.Log.State, "i"u8);
        var budget = WorkBudget.Unlimited();
        budget.Poll(snapshot.ThrowIfReleased);
        Write(..Documents);

        Assert.Throws<IndexVersionReleasedException>(() => budget.Visit(200_000));
        Assert.Throws<IndexVersionReleasedException>(() => snapshot.Load("k1"u8));
    }

    /// <summary>The sum of the numbers is the same at every instant.</summary>
    [Fact]
    public async Task Query_on_another_thread_is_right_or_ended()
    {
        var request = SearchStore.Split("FT.AGGREGATE i * LOAD 2 @n @pad GROUPBY 0 REDUCE SUM 1 @n AS sum");
        var expected = _store.Begin(request)();
        for (var round = 0; round < 20; round++)
        {
            var query = Task.Run(_store.Begin(request));
            var moves = Enumerable.Range(0, Documents).Select(static key => $"HINCRBY k{key} n {(key % 2 == 0 ? 7 : -7)}");
            _store.Log.Run(writer => writer.Transaction([], [.. moves]));
            var reply = await query;
            Assert.True(reply == expected || reply.Contains(Ended, StringComparison.Ordinal), reply);
        }
    }

    private void Write(Range keys)
    {
        foreach (var key in Enumerable.Range(0, Documents).Take(keys))
        {
            _store.Do($"HINCRBY k{key} n 1000");
            Assert.InRange(Used % 1_000_000, 0, _heap.LimitOf(HeapShare.OldVersions));
        }
    }
}
