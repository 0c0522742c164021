using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests that long indexing leaves the replica's thread to heartbeats and reads (rule R34).</summary>
[Trait("Speed", "Slow")]
public sealed class IndexingDelayTests
{
    private const string CreateJson = "FT.CREATE i ON JSON SCHEMA $.v[*] AS v NUMERIC";
    private const string CreateText = "FT.CREATE i SCHEMA w TEXT";
    private const string Count = "FT.SEARCH i * LIMIT 0 0";

    private static readonly string Text = new(' ', 2_000);
    private static readonly string Words = SearchStore.Words(0, 300).PadRight(5_000);

    private readonly TestCluster _cluster = TestCluster.Running();

    private TestServer Leader => _cluster.Servers[0];

    private KeyValueState State => Leader.Replica!.State;

    [Theory]
    [InlineData(CreateJson, "JSON.SET k $.x 1")]
    [InlineData("JSON.SET k $.x 1", CreateJson)]
    [InlineData(CreateText, "RENAME h i")]
    [InlineData("JSON.SET k $.x 1", CreateText)]
    public void Long_document_is_read_off_the_thread_although_no_entry_follows(string first, string second)
    {
        _cluster.Put(0, "other", "1");
        Submit($$"""JSON.SET k $ {"v":[{{string.Join(',', Enumerable.Repeat(7, 150_000))}}]}""");
        Submit($"HSET h w {new string('-', 100_000)}");
        Submit(first);
        _cluster.Run(300);
        Leader.HoldsLargeWork = true;

        Submit(second);
        _cluster.Run(300);

        Assert.True(Leader.Replica!.IsExecutingLargeWork);
        Assert.Equal(State.LastLogIndex, State.AppliedIndex);
        Assert.Equal("1", _cluster.LocalGet(0, "other"));
        Release(Leader);
        Assert.All(_cluster.Servers, static server =>
            Assert.Equal(1, server.Replica!.State.Indexes.Catalog.All[0].Index.Published!.Parts!.Content.Documents.Count));
    }

    [Theory]
    [InlineData(true, 10, false)]
    [InlineData(true, 100, true)]
    [InlineData(false, 100, false)]
    public void Transaction_that_queries_after_many_writes_runs_off_the_thread(bool hasIndex, int writes, bool isOffThread)
    {
        if (hasIndex) Submit(CreateText);
        _cluster.Run(50);
        Leader.HoldsLargeWork = true;

        _cluster.Submit(0, writer => writer.Transaction([], [.. Enumerable.Range(0, writes).Select(WriteOf), Count]));
        _cluster.Run(50);

        Assert.Equal(isOffThread, Leader.Replica!.IsExecutingLargeWork);

        static string WriteOf(int key) => $"HSET k{key} w {new string('-', 2_000)}";
    }

    [Fact]
    public void Short_script_that_queries_after_many_writes_is_a_large_command()
    {
        const string Script = "for i = 1, ARGV[1] + 0 do redis.call('HSET', i, 'w', ARGV[2]) end return redis.call('FT.SEARCH', 'i', 'x')";
        string Run(int writes) => new SearchStore(CreateText).Log.Do("EVAL", Script, "0", $"{writes}", Text);

        Assert.Equal(("[0]", TestLog.TooLarge), (Run(30), Run(200)));
    }

    [Fact]
    public void Host_gets_a_gap_between_two_large_entries()
    {
        Submit(CreateText);
        _cluster.Run(50);
        Leader.HoldsLargeWork = true;
        for (var i = 0; i < 2; i++)
        {
            _cluster.Submit(0, static writer => writer.Add("EVAL", "redis.call('SET', KEYS[1], 1)", "1", "k", new string('x', 100_000)));
            _cluster.Run(20);
        }

        Leader.Replica!.OnLargeWorkExecuted();
        Leader.Replica.Flush();
        Assert.Equal((false, true), (Leader.Replica.IsExecutingLargeWork, Leader.Replica.MustFlushAgain));
        Leader.Replica.Flush();
        Assert.True(Leader.Replica.IsExecutingLargeWork);
    }

    [Fact]
    public void Follower_that_fell_behind_during_an_index_step_catches_up_with_a_complete_index()
    {
        var follower = _cluster.Servers[2];
        Submit($"HSET h w {new string('-', 100_000)}");
        _cluster.Run(300);
        follower.HoldsLargeWork = true;
        Submit(CreateText);
        _cluster.Run(300);
        Assert.True(follower.Replica!.IsExecutingLargeWork);
        Submit("HSET later w word");
        _cluster.Run(3_000);
        Assert.True(follower.Replica.State.AppliedIndex < State.AppliedIndex);

        Release(follower);

        Assert.Equal(2, follower.Replica.State.Indexes.Catalog.All[0].Index.Published!.Parts!.Content.Documents.Count);
    }

    [HeavyFact]
    public void Documents_that_expire_together_are_removed_ahead_of_their_indexing_and_leave_no_debt()
    {
        WriteTexts(_cluster, 1_000, expiresAfter: 1_000);
        _cluster.Run(900);

        for (var i = 0; i < 1_000 && State.Count > 0; i++)
        {
            _cluster.Run(1);
            Assert.Equal((0, false), (State.Indexes.Debt.Owed, State.Indexes.HoldsWrites));
        }

        Assert.Equal((0, true), (State.Count, State.Indexes.MemoryBytes > 2 * State.Indexes.ExpectedBytes));
        _cluster.Run(1_000);
        Assert.Equal(State.Indexes.ExpectedBytes, State.Indexes.MemoryBytes);
    }

    [Fact]
    public void Round_takes_what_the_backlog_has_room_for_and_no_key_is_evicted_ahead_of_a_postponed_one()
    {
        var store = new SearchStore([CreateText, "MSET first 1 last 1", .. Documents(100, new string('-', 10_000))]);
        string[] keys = ["first", .. Enumerable.Range(10, 90).Select(static key => $"k{key}"), "last"];
        var evicted = keys.Select(key => (Item: store.Find(key), Database: 0)).ToList();
        var expired = Expire(store, "PEXPIRE {0} 1", 10);
        store.Fill(partBytes: 400_000);

        new RemovalPacer().Trim(store.Log.State, expired, expiredIn: 0, evicted);

        Assert.Equal(10, expired.Count);
        Assert.InRange(evicted.Count, 15, 30);
        Assert.Equal(keys[..evicted.Count], evicted.Select(static key => TestLog.Text(key.Item.Key)));
    }

    /// <summary>The first round follows the writes. Before the second, 100 documents are written without growing.</summary>
    [Theory]
    [InlineData("PEXPIRE {0} 1", 300, 30)]
    [InlineData("HPEXPIRE {0} 1 FIELDS 1 w", 300, 100)]
    public void Round_of_expiry_has_an_allowance_and_covers_what_was_written(string expire, int first, int second)
    {
        var (store, pacer, text) = (new SearchStore(CreateText), new RemovalPacer(), new string('-', 1_000));
        foreach (var write in Documents(400, text)) store.Do(write);
        var expired = Expire(store, expire, 300);
        store.Log.State.Budget = store.Log.State.Budget with { WorkBytes = 70_000 };

        Assert.Equal(first, Round());
        foreach (var write in Documents(400, text).Skip(300)) store.Do(write);
        Assert.InRange(Round(), second, second + 5);

        int Round()
        {
            List<Item> items = [.. expired];
            pacer.Trim(store.Log.State, items, expiredIn: 0, evicted: []);
            return items.Count;
        }
    }

    [Fact]
    public void Large_value_evicts_documents_without_waiting_for_their_index()
    {
        var (cluster, state) = FullCache(600);
        var max = state.MemoryBytes;
        var large = cluster.Submit(0, writer => writer.Add("SETRANGE", "large", $"{max / 2}", "x"));
        while (large.Status is null) cluster.Run(1);
        var small = cluster.Submit(0, static writer => writer.Add("SET", "small", "1"));

        for (var i = 0; i < 50; i++)
        {
            cluster.Run(1);
            Assert.False(state.Indexes.HoldsWrites);
        }

        var index = state.Indexes.Catalog.All[0].Index;
        Assert.Equal((ReplyStatus.Committed, true, true), (small.Status, index.HasHidden, index.Published is not null));
        Assert.InRange(state.MemoryBytes - state.Indexes.MemoryBytes + state.Indexes.ExpectedBytes, 0.95 * max, 1.01 * max);
    }

    [Fact]
    public void Expired_documents_make_room_for_long_and_short_writes_before_any_key_is_evicted()
    {
        var (cluster, state) = FullCache(1_000, expiresAfter: 1_000);
        var first = cluster.Submit(0, static writer => writer.Add("SETRANGE", "first", "1000000", "x"));
        while (first.Status is null) cluster.Run(1);
        foreach (var key in Enumerable.Range(0, 40)) cluster.Submit(0, writer => writer.Add("SET", $"s{key}", Value(50_000)));

        var reply = cluster.Submit(0, static writer => writer.Add("SET", "long", Value(300_000)));
        while (reply.Status is null) cluster.Run(1);

        Assert.Equal((ReplyStatus.Committed, 0), (reply.Status, state.EvictedCount));

        static string Value(int bytes) => new('v', bytes);
    }

    [Fact]
    public void Build_finishes_while_every_entry_keeps_another_index_busy()
    {
        var store = new SearchStore("FT.CREATE busy PREFIX 1 b SCHEMA w TEXT");
        for (var key = 0; key < 100; key++) store.Do(["HSET", $"k{key}", "w", Words]);
        store.Do("FT.CREATE i PREFIX 1 k SCHEMA w TEXT");
        var index = store.Log.State.Indexes.Catalog.Find("i"u8)!.Index;
        Assert.False(index.IsBuilt);

        for (var key = 0; key < 1_000 && !index.IsBuilt; key++) store.Do(["HSET", $"b{key}", "w", Words]);

        Assert.True(index.IsBuilt);
    }

    private static IEnumerable<string> Documents(int count, string text) =>
        Enumerable.Range(0, count).Select(key => $"HSET k{key} w {text} x 1");

    /// <summary>Runs a command for the first documents, lets its time pass, and returns what is due.</summary>
    private static List<Item> Expire(SearchStore store, string command, int count)
    {
        for (var key = 0; key < count; key++) store.Do(command.Replace("{0}", $"k{key}", StringComparison.Ordinal));
        store.Log.Timestamp += 10;
        store.Do("DEL none");
        var expired = new List<Item>();
        store.Log.State.CollectExpired(store.Log.Timestamp, count, expired);
        Assert.Equal(count, expired.Count);
        return expired;
    }

    /// <summary>Submits an index and its documents, which all expire at the same time.</summary>
    private static void WriteTexts(TestCluster cluster, int count, int? expiresAfter)
    {
        var expiry = cluster.Clock.UnixMilliseconds + expiresAfter;
        cluster.Submit(0, static writer => writer.Add(SearchStore.Split(CreateText)));
        cluster.Latency = TimeSpan.FromMilliseconds(1);
        cluster.Submit(0, writer => Array.ForEach([.. Enumerable.Range(0, count)], key =>
        {
            writer.Add("HSET", $"k{key}", "w", Words);
            if (expiry is not null) writer.Add("PEXPIREAT", $"k{key}", $"{expiry}");
        }));
    }

    /// <summary>Returns a cache whose limit is the size of its indexed documents, one second after they were submitted.</summary>
    private static (TestCluster Cluster, KeyValueState State) FullCache(int documents, int? expiresAfter = null)
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { EvictionLagBytes = 100_000 });
        var state = cluster.Servers[0].Replica!.State;
        WriteTexts(cluster, documents, expiresAfter);
        cluster.Run(900);
        cluster.Submit(0, writer => writer.Add("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", $"{state.MemoryBytes}"));
        cluster.Run(100);
        return (cluster, state);
    }

    private void Submit(string line) => _cluster.Submit(0, writer => writer.Add(SearchStore.Split(line)));

    private void Release(TestServer server)
    {
        server.HoldsLargeWork = false;
        server.Replica!.OnLargeWorkExecuted();
        _cluster.Run(300);
    }
}
