using AkkaKv.Core.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests how the memory of indexes is estimated and limited (rule R34).</summary>
[Trait("Speed", "Slow")]
public sealed class IndexMemoryTests
{
    private const string Create = "FT.CREATE i PREFIX 1 k SCHEMA w TEXT t TAG n NUMERIC";
    private const string Count = "FT.SEARCH i * LIMIT 0 0";

    [Theory]
    [InlineData(10)]
    [InlineData(2_000)]
    public void Index_memory_of_removed_documents_is_expected_to_be_free_at_once(int words)
    {
        var store = new SearchStore("FT.CREATE i PREFIX 1 k SCHEMA w TEXT", "FT.CREATE j PREFIX 1 k SCHEMA w TAG SEPARATOR ` `");
        for (var key = 0; key < 40; key++) store.Do(["HSET", $"k{key}", "w", SearchStore.Words(key * words, words)]);
        store.Do("HSET other w word");
        store.Settle();
        var (indexes, keys) = (store.Log.State.Indexes, Enumerable.Range(0, 20).Select(static key => $"k{2 * key}").ToList());
        var (before, estimate) = (indexes.MemoryBytes, keys.Sum(BytesOf));
        Assert.Equal((before, 0), (indexes.ExpectedBytes, BytesOf("other")));

        indexes.Pace = IndexPace.Default with { EntryWork = 0 };
        store.Do(["DEL", .. keys]);
        var expected = indexes.ExpectedBytes;
        Assert.Equal(before, indexes.MemoryBytes);
        Assert.InRange(before - expected, estimate - 100, estimate + 100);

        indexes.Pace = IndexPace.Default;
        store.Settle();
        Assert.Equal(indexes.MemoryBytes, indexes.ExpectedBytes);
        Assert.InRange(expected, indexes.MemoryBytes * 0.9, indexes.MemoryBytes * 1.1);

        long BytesOf(string key) => indexes.BytesOf(store.Find(key));
    }

    [Fact]
    public void Evicted_documents_are_hidden_at_once_and_purged_while_writes_and_queries_go_on()
    {
        var (store, indexes) = Texts(40, words: 1_000);
        store.Evict(Keys(38));
        store.Do("HSET k3 w `w5 new` t again n 3");
        var restarted = new SearchStore(store.Log.Copy());
        restarted.Settle();
        string[] queries = ["FT.SEARCH i w5", "FT.SEARCH i `\"w5 w6\"` NOCONTENT", "FT.SEARCH i -@n:[3,3] NOCONTENT", "FT.TAGVALS i t"];

        var steps = 0;
        for (; indexes.Catalog.All[0].Index.HasHidden; steps++)
        {
            Assert.False(store.IsOffThread("SET other 1"));
            Assert.Equal(queries.Select(restarted.Read), queries.Select(store.Read));
            Assert.True(indexes.Step(mayBuild: true));
        }

        Assert.InRange(steps, 40, 200);
        Assert.Equal("k3 k38 k39", string.Join(' ', store.Keys("w5").Split(' ').Order()));
        Assert.Equal(restarted.Read("FT.INFO i"), store.Read("FT.INFO i"));
        Assert.Equal(restarted.Log.State.MemoryBytes, store.Log.State.MemoryBytes);
    }

    [Fact]
    public void Query_in_the_log_purges_hidden_documents_off_the_thread_and_replies_as_without_them()
    {
        const string Query = "FT.SEARCH i w5 WITHSCORES NOCONTENT";
        var (store, _) = Texts(80, words: 1_000);
        store.Evict(Keys(70));
        var restarted = new SearchStore(store.Log.Copy());

        Assert.True(store.IsOffThread("EVAL return 0"));
        Assert.Equal(restarted.Do(Query), store.Do(Query));
        Assert.Equal((false, "[10]"), (store.IsOffThread("EVAL return 0"), store.Read(Count)));
    }

    /// <summary>No step runs, as on a server that is never idle.</summary>
    [Fact]
    public void Purging_keeps_up_with_a_cache_that_evicts_as_much_as_is_written()
    {
        var (store, indexes) = Texts(20, words: 500);
        for (var key = 0; key < 100; key++)
        {
            store.Evict([$"k{key}"]);
            store.Do(["HSET", $"k{key + 20}", "w", SearchStore.Words(0, 500)]);
            Assert.Equal("[20]", store.Read(Count));
        }

        Assert.InRange(indexes.MemoryBytes, indexes.ExpectedBytes, 1.2 * indexes.ExpectedBytes);
    }

    /// <summary>The leader's server chooses the rounds by its own backlog, so another server can get more than it has room for.</summary>
    [Fact]
    public void Writes_wait_only_for_the_hidden_documents_that_exceed_the_share()
    {
        var (store, indexes) = Texts(100, words: 1_000);
        var heap = store.Fill(partBytes: 300_000);
        store.Evict(Keys(90));
        Assert.Equal((true, true), (heap.LeftOf(HeapShare.Indexing) < 0, store.IsOffThread("SET other 1")));

        store.EndOffThread();

        Assert.Equal((false, "[10]"), (store.IsOffThread("SET other 1"), store.Read(Count)));
        Assert.InRange(heap.UsedOf(HeapShare.Indexing), 250_000, 400_000);
        store.Settle();
        Assert.Equal(indexes.Workspace.PooledBytes, heap.UsedOf(HeapShare.Indexing));
    }

    [Fact]
    public void Store_at_its_ceiling_keeps_and_rebuilds_its_indexes_and_answers_queries_in_the_log()
    {
        var (store, _) = Texts(100, words: 300, Create.Replace(" i ", " j ", StringComparison.Ordinal));
        var heap = store.Fill(partBytes: 200_000);
        var excess = heap.Limit.HardBytes + (heap.Limit.CommandBytes / 2) - store.Log.State.MemoryBytes;
        store.Do($"SETRANGE ballast {excess - 5_000} x");
        store.Do("HSET k1 n 7");
        var restarted = new SearchStore(store.Log.Copy());

        Assert.All([store, restarted], one =>
        {
            one.Use(heap);
            if (one == store) Assert.Equal("[100]", one.Read(Count));
            one.Settle();
            Assert.Equal(("[100]", "[100]"), (one.Read(Count), one.Read("FT.SEARCH j * LIMIT 0 0")));
            Assert.Contains("total_results, 100", one.Do(Count));
        });
    }

    [Fact]
    public void Index_that_is_created_on_a_full_store_waits_for_room_with_a_batch_that_fits_its_share()
    {
        var store = new SearchStore();
        foreach (var key in Enumerable.Range(0, 300)) store.Do(["HSET", $"k{key}", "w", SearchStore.Words(key * 300, 300)]);
        var (heap, indexes) = (store.Use(new HeapTable(7_200_000, maxMemory: 1_500_000)), store.Log.State.Indexes);
        store.Do(Create);

        while (indexes.Step(mayBuild: true)) Assert.InRange(store.Use(heap).LeftOf(HeapShare.Indexing), 0, long.MaxValue);

        Assert.True(indexes.LacksMemory);
        Assert.InRange(store.Log.State.MemoryBytes - heap.Limit.DataBytes, 0, heap.LimitOf(HeapShare.Indexing));
    }

    [HeavyTheory]
    [InlineData("i", "j")]
    [InlineData("j", "i")]
    public void Index_that_waits_for_room_does_not_displace_a_built_one_at_a_restart(string built, string waiting)
    {
        var store = new SearchStore($"FT.CREATE {built} SCHEMA w TEXT");
        foreach (var key in Enumerable.Range(0, 1000)) store.Do(["HSET", $"k{key}", "w", SearchStore.Words(key * 300, 300)]);
        store.Settle();
        var heap = store.Use(new HeapTable(heapBytes: 1 << 30, maxMemory: store.Log.State.MemoryBytes + 100_000));
        store.Do($"FT.CREATE {waiting} SCHEMA w TEXT");
        store.Settle();
        Assert.True(store.Log.State.Indexes.LacksMemory);

        store.Log.Reload();
        store.Use(heap);
        store.Settle();

        var served = store.Log.State.Indexes.Catalog.All.Where(static listed => listed.Index.IsBuilt);
        Assert.Equal(built, TestLog.Text(Assert.Single(served).Name));
    }

    /// <summary>Ten indexes make each write much larger than it is. A value that no index covers takes their room as well.</summary>
    [Theory]
    [InlineData("k")]
    [InlineData("other")]
    public void Data_and_indexes_never_pass_the_total(string prefix)
    {
        var others = Enumerable.Range(0, 9).Select(static i => Create.Replace(" i ", $" i{i} ", StringComparison.Ordinal));
        var (store, indexes) = Texts(30, words: 500, [.. others]);
        var heap = store.Fill(partBytes: 100_000);

        for (var key = 0; key < 100 && indexes.Catalog.All.All(static listed => listed.Index.IsBuilt); key++)
        {
            store.Do(["HSET", $"{prefix}:{key}", "w", SearchStore.Words(1_000 * key, 1_000).PadRight(20_000)]);
            Assert.InRange(store.Log.State.MemoryBytes, 0, heap.Limit.TotalBytes);
        }

        Assert.InRange(indexes.Catalog.All.Count(static listed => listed.Index.IsBuilt), 1, 9);
    }

    [Fact]
    public void Long_text_is_indexed_in_parts_that_fit_the_share()
    {
        const string Query = "FT.SEARCH i `w39999|w5|w45000` WITHSCORES NOCONTENT SCORER TFIDF";
        var (whole, parts) = (Texts(3, words: 10).Store, Texts(3, words: 10).Store);
        var heap = parts.Use(new HeapTable(36_000_000, maxMemory: 1));
        foreach (var first in new[] { 0, 20_000 })
        {
            foreach (var store in new[] { whole, parts })
                store.Log.Do("HSET", "k", "w", $"w39999 {SearchStore.Words(first, 40_000)} w5 w5");

            // Both versions of the text are read in one piece, and come on top.
            do Assert.InRange(heap.UsedOf(HeapShare.Indexing), 0, heap.LimitOf(HeapShare.Indexing) + 600_000);
            while (parts.Log.State.Indexes.Step(mayBuild: true, isOffThread: true));

            whole.Settle();
            Assert.Equal((whole.Read(Query), whole.Read("FT.INFO i")), (parts.Read(Query), parts.Read("FT.INFO i")));
        }
    }

    /// <summary>Each block of postings repeats its tag, which the estimate of level 6 leaves out.</summary>
    [Theory]
    [InlineData(FeatureLevel.V6, "{")]
    [InlineData(FeatureLevel.V7, "-OOM the index 'i' does not fit")]
    public void Query_in_the_log_counts_the_repetitions_of_long_terms(int level, string reply)
    {
        var store = new SearchStore(TestLog.AtLevel(level));
        store.Do($"FT.CREATE i SCHEMA {string.Join(' ', Enumerable.Range(0, 20).Select(static i => $"t AS t{i} TAG"))}");
        foreach (var key in Keys(100)) store.Do($"HSET {key} t {new string('x', 1_000)}");
        var state = store.Log.State;
        state.Indexes.MemoryLimits = IndexMemoryLimits.Unlimited with { Ceiling = state.DataBytes - 10_000 };
        store.Settle();

        Assert.StartsWith(reply, store.Do(Count).Replace('[', '{'));
    }

    private static IEnumerable<string> Keys(int count) => Enumerable.Range(0, count).Select(static key => $"k{key}");

    private static (SearchStore Store, IndexMaintainer Indexes) Texts(int count, int words, params string[] first)
    {
        var store = new SearchStore([Create, .. first]);
        for (var key = 0; key < count; key++)
            store.Do(["HSET", $"k{key}", "w", SearchStore.Words(0, words), "t", $"t{key}", "n", $"{key}"]);
        store.Settle();
        return (store, store.Log.State.Indexes);
    }
}
