using AkkaKv.Core.Operations;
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
        var expiry = $"{_cluster.Clock.UnixMilliseconds + 200}";
        WriteTexts(300, (writer, key) => writer.Add("PEXPIREAT", key, expiry));

        Assert.InRange(LargestRoundOfRemovals(), 10, 100);
        Assert.Equal(0, State.Count);
    }

    [Fact]
    public void Documents_beyond_a_lowered_limit_are_evicted_in_short_rounds()
    {
        WriteTexts(600, static (_, _) => { });
        _cluster.Run(1_000);
        var max = State.MemoryBytes / 2;

        Submit($"CONFIG SET maxmemory-policy allkeys-lru maxmemory {max}");

        Assert.InRange(LargestRoundOfRemovals(), 10, 100);
        Assert.InRange(State.MemoryBytes, max / 2, max);
    }

    [Fact]
    public void Keys_without_an_index_are_not_evicted_ahead_of_postponed_documents()
    {
        var (store, pacer) = (new SearchStore(CreateText, "MSET first 1 last 1"), new RemovalPacer());
        string[] keys = ["first", .. Enumerable.Range(0, 50).Select(static key => $"k{key}"), "last"];
        foreach (var key in keys[1..^1]) store.Do($"HSET {key} w word");
        var evicted = keys.Select(key => (Item: store.Log.State.Find(TestLog.Bytes(key))!, Database: 0)).ToList();
        pacer.Trim(store.Log.State, expired: [], expiredIn: 0, evicted: []);

        pacer.Trim(store.Log.State, expired: [], expiredIn: 0, evicted);

        Assert.Equal(keys[..17], evicted.Select(static key => TestLog.Text(key.Item.Key)));
    }

    [Fact]
    public void Rounds_of_expiry_grow_while_the_index_keeps_up_and_cover_new_documents_and_other_keys()
    {
        var (store, pacer) = (new SearchStore(CreateText, "SET other 1"), new RemovalPacer());
        string[] keys = [.. Enumerable.Range(0, 300).Select(static key => $"k{key}"), "other"];
        foreach (var key in keys[..^1]) store.Do($"HSET {key} w word");
        int Round(int _)
        {
            var items = keys.Select(key => store.Log.State.Find(TestLog.Bytes(key))!).ToList();
            pacer.Trim(store.Log.State, items, expiredIn: 0, evicted: []);
            return items.Count;
        }

        Assert.Equal([301, 17, 33, 65], Enumerable.Range(0, 4).Select(Round));
    }

    private void Submit(string line) => _cluster.Submit(0, writer => writer.Add(SearchStore.Split(line)));

    private void WriteTexts(int count, Action<OperationWriter, string> afterEach)
    {
        var words = string.Join(' ', Enumerable.Range(0, 1_000).Select(static word => $"w{word}"));
        Submit(CreateText);
        _cluster.Latency = TimeSpan.FromMilliseconds(1);
        _cluster.Submit(0, writer => Array.ForEach([.. Enumerable.Range(0, count)], key =>
        {
            writer.Add("HSET", $"k{key}", "w", words);
            afterEach(writer, $"k{key}");
        }));
    }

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
