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
        Release();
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
    public void Documents_that_expire_together_are_removed_in_short_rounds()
    {
        var words = string.Join(' ', Enumerable.Range(0, 1_000).Select(static word => $"w{word}"));
        Submit(CreateText);
        _cluster.Latency = TimeSpan.FromMilliseconds(1);
        var expiry = $"{_cluster.Clock.UnixMilliseconds + 200}";
        _cluster.Submit(0, writer => Array.ForEach([.. Enumerable.Range(0, 300)], key =>
        {
            writer.Add("HSET", $"k{key}", "w", words);
            writer.Add("PEXPIREAT", $"k{key}", expiry);
        }));

        var counts = new List<long>();
        for (var i = 0; i < 1_000; i++)
        {
            _cluster.Run(1);
            counts.Add(State.Count);
        }

        Assert.Equal(0, counts[^1]);
        Assert.InRange(counts.Zip(counts.Skip(1), static (before, after) => before - after).Max(), 10, 100);
    }

    [Fact]
    public void Rounds_of_expiry_grow_while_the_index_keeps_up_and_cover_new_documents_and_other_keys()
    {
        var (store, pacer) = (new SearchStore(CreateText, "SET other 1"), new ExpiryPacer());
        string[] keys = [.. Enumerable.Range(0, 300).Select(static key => $"k{key}"), "other"];
        foreach (var key in keys[..^1]) store.Do($"HSET {key} w word");
        int Round(int _)
        {
            var items = keys.Select(key => store.Log.State.Find(TestLog.Bytes(key))!).ToList();
            pacer.Trim(items, store.Log.State.TableOf(0)!, store.Log.State.Indexes);
            return items.Count;
        }

        Assert.Equal([301, 17, 33, 65], Enumerable.Range(0, 4).Select(Round));
    }

    private void Submit(string line) => _cluster.Submit(0, writer => writer.Add(SearchStore.Split(line)));

    private void Release()
    {
        Leader.HoldsLargeWork = false;
        Leader.Replica!.OnLargeWorkExecuted();
        _cluster.Run(300);
    }
}
