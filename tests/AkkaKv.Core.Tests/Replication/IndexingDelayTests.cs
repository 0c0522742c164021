using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests that long indexing leaves the replica's thread to heartbeats and reads (rule R34).</summary>
public sealed class IndexingDelayTests
{
    private const string CreateJson = "FT.CREATE i ON JSON SCHEMA $.v[*] AS v NUMERIC";
    private const string CreateText = "FT.CREATE i SCHEMA w TEXT";
    private const string Count = "FT.SEARCH i * LIMIT 0 0";

    private static readonly string Text = new(' ', 2_000);
    private static readonly string Words = string.Join(' ', Enumerable.Range(0, 1_000).Select(static word => $"w{word}"));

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
            Assert.Equal(1, server.Replica!.State.Indexes.Catalog.All[0].Index.Published!.Content.Documents.Count));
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

        Assert.Equal(2, follower.Replica.State.Indexes.Catalog.All[0].Index.Published!.Content.Documents.Count);
    }

    [Fact]
    public void Documents_that_expire_together_are_removed_in_short_rounds()
    {
        WriteTexts(_cluster, 300, expiresAfter: 200);

        Assert.InRange(LargestRoundOfRemovals(), 10, 100);
        Assert.Equal(0, State.Count);
    }

    [Fact]
    public void Documents_beyond_a_lowered_limit_are_evicted_in_short_rounds()
    {
        WriteTexts(_cluster, 600, expiresAfter: null);
        _cluster.Run(1_000);
        var max = State.MemoryBytes / 2;

        Submit($"CONFIG SET maxmemory-policy allkeys-lru maxmemory {max}");

        Assert.InRange(LargestRoundOfRemovals(), 10, 100);
        Assert.InRange(State.MemoryBytes, max / 2, max);
    }

    [Fact]
    public void Postponed_expiry_leaves_eviction_its_share_and_no_key_is_evicted_ahead_of_a_postponed_one()
    {
        var store = new SearchStore([CreateText, "MSET first 1 last 1", .. Documents(50)]);
        string[] keys = ["first", .. Enumerable.Range(20, 30).Select(static key => $"k{key}"), "last"];
        var evicted = keys.Select(key => (Item: Find(store, key), Database: 0)).ToList();
        var expired = Expire(store, "PEXPIRE {0} 1", 20);

        new RemovalPacer(store.Log.State.Indexes).Trim(store.Log.State, expired, expiredIn: 0, evicted);

        Assert.Equal(16, expired.Count);
        Assert.Equal(keys[..17], evicted.Select(static key => TestLog.Text(key.Item.Key)));
    }

    /// <summary>The first round follows the writes. Before each further one, 100 documents are written without growing.</summary>
    [Theory]
    [InlineData("PEXPIRE {0} 1", new[] { 301, 17, 33, 65 })]
    [InlineData("HPEXPIRE {0} 1 FIELDS 1 w", new[] { 301, 117, 133, 165 })]
    public void Rounds_of_expiry_grow_while_the_index_keeps_up_and_cover_what_was_written(string expire, int[] rounds)
    {
        var store = new SearchStore(CreateText, "SET other 1");
        var pacer = new RemovalPacer(store.Log.State.Indexes);
        foreach (var write in Documents(400)) store.Do(write);
        var expired = Expire(store, expire, 300);
        int Round(int _)
        {
            List<Item> items = [.. expired, Find(store, "other")];
            pacer.Trim(store.Log.State, items, expiredIn: 0, evicted: []);
            foreach (var write in Documents(400).Skip(300)) store.Do(write);
            return items.Count;
        }

        Assert.Equal(rounds, Enumerable.Range(0, 4).Select(Round));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Short_write_does_not_wait_for_all_the_eviction_that_large_values_cause(int values)
    {
        var (cluster, state) = FullCache(600);
        var max = state.MemoryBytes;
        for (var key = 0; key < values; key++)
        {
            var large = cluster.Submit(0, writer => writer.Add("SETRANGE", $"large{key}", $"{max / 2 / values}", "x"));
            while (large.Status is null) cluster.Run(1);
        }

        var small = cluster.Submit(0, static writer => writer.Add("SET", "small", "1"));
        while (small.Status is null) cluster.Run(1);

        Assert.Equal(ReplyStatus.Committed, small.Status);
        Assert.InRange(state.MemoryBytes, max * 5 / 4, 2 * max);
    }

    [Fact]
    public void Expired_documents_make_room_for_long_and_short_writes_before_any_key_is_evicted()
    {
        var (cluster, state) = FullCache(1_000, expiresAfter: 1_000);
        var first = cluster.Submit(0, static writer => writer.Add("SETRANGE", "first", "1000000", "x"));
        while (first.Status is null) cluster.Run(1);
        foreach (var key in Enumerable.Range(0, 200)) cluster.Submit(0, writer => writer.Add("SET", $"s{key}", Value(50_000)));

        var reply = cluster.Submit(0, static writer => writer.Add("SET", "long", Value(300_000)));
        while (reply.Status is null) cluster.Run(1);

        Assert.Equal((ReplyStatus.Committed, 0), (reply.Status, state.EvictedCount));
        Assert.InRange(state.CountOf(0).Expiring, 300, 1_000);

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

    private static IEnumerable<string> Documents(int count) => Enumerable.Range(0, count).Select(static key => $"HSET k{key} w word x 1");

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

    private static Item Find(SearchStore store, string key) => store.Log.State.Find(TestLog.Bytes(key))!;

    private void Submit(string line) => _cluster.Submit(0, writer => writer.Add(SearchStore.Split(line)));

    /// <summary>Runs for a second, and returns the most keys that disappeared in one step.</summary>
    private long LargestRoundOfRemovals()
    {
        var largest = 0L;
        for (var i = 0; i < 1_000; i++)
        {
            var before = State.Count;
            _cluster.Run(1);
            largest = Math.Max(largest, before - State.Count);
        }

        return largest;
    }

    private void Release(TestServer server)
    {
        server.HoldsLargeWork = false;
        server.Replica!.OnLargeWorkExecuted();
        _cluster.Run(300);
    }
}
