using System.Collections.Concurrent;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests rule R34: when an index is built and updated, and what queries see meanwhile.</summary>
[Trait("Speed", "Slow")]
public sealed class IndexMaintenanceTests
{
    private const string Create = "FT.CREATE i SCHEMA t TAG n NUMERIC w TEXT";
    private const string Count = "FT.SEARCH i * LIMIT 0 0";

    [Fact]
    public void No_query_is_answered_from_a_part_of_the_existing_keys()
    {
        var store = Filled(10_000);
        store.Do(Create);
        var steps = 0;
        for (; store.Read(Count) == SearchStore.Behind; steps++)
        {
            Assert.Contains("indexing, 1", store.Read("FT.INFO i"));
            store.Do($"DEL k{steps}");
            store.Log.State.Indexes.Step(mayBuild: true);
        }

        Assert.InRange(steps, 20, 500);
        Assert.Equal($"[{10_000 - steps}]", store.Read(Count));

        // In the log, the build ends only when the leader says so.
        Assert.StartsWith("-ERR the index 'i' is being built", store.Do(Count));
        Assert.Contains("indexing, 1", store.Read("FT.INFO i"));
        store.Settle();
        Assert.Contains($"total_results, {10_000 - steps}", store.Do(Count));
        Assert.Contains("indexing, 0", store.Read("FT.INFO i"));
    }

    [Fact]
    public void Announcement_of_a_superseded_build_is_ignored()
    {
        var store = Filled(10_000);
        store.Do(Create);
        var first = store.Log.State.Indexes.Catalog.All[0];
        store.Do("FT.ALTER i SCHEMA ADD u TAG");
        store.Log.RunInternal(writer => IndexState.Write(writer, new(first.Name, first.BuildingSince, long.MaxValue)));

        Assert.StartsWith("-ERR the index 'i' is being built", store.Do(Count));
    }

    [Fact]
    public void Announcements_of_many_indexes_leave_room_for_writes()
    {
        var store = new SearchStore([.. Enumerable.Range(0, 200).Select(static i => $"FT.CREATE i{i} PREFIX 1 k{i}: SCHEMA t TAG")]);
        var before = store.Log.State.WorkDone;
        store.Settle();

        Assert.InRange(store.Log.State.WorkDone - before, 200, Limits.EntryWorkBytesMax / 4);
    }

    [Fact]
    public void Restarted_replica_builds_nothing_during_replay_and_runs_scripts_on_another_thread()
    {
        var store = Filled(10_000, Create);
        store.Log.Reload();
        store.Log.State.ReplayedUpTo = LogIndex.End;

        Assert.False(store.IsOffThread("DEL k1"));
        store.Do("DEL k1");
        Assert.Equal(0, store.Log.State.Indexes.Catalog.All[0].Index.Progress);
        Assert.True(store.IsOffThread("EVAL return 0"));
        Assert.Contains("total_results, 9999", store.Do(Count));
        Assert.False(store.IsOffThread("EVAL return 0"));
    }

    [Fact]
    public void Long_document_is_indexed_in_steps_while_queries_and_entries_wait()
    {
        var store = new SearchStore(Create);
        store.Log.Do("HSET", "k", "w", string.Join(' ', Enumerable.Range(0, 50_000).Select(static i => $"w{i}")));

        Assert.Equal(SearchStore.Behind, store.Read(Count));
        Assert.True(store.IsOffThread("SET other 1"));
        store.Settle();
        Assert.Equal("k", store.Keys("w0 w49999"));

        // Its words are not looked at again for a change of another field.
        store.Do("HSET k n 1");
        Assert.Equal("k", store.Keys("w7 @n:[1]"));
        store.Log.Do("HSET", "k", "t", new string('x', DocumentValues.BytesMax));
        store.Settle();
        Assert.Contains("may have at most 4194304 bytes", store.Read("FT.INFO i"));
        Assert.Contains("num_docs, 0, max_doc_id, 0, num_terms, 0, num_records, 0", store.Read("FT.INFO i"));
    }

    [Fact]
    public void Script_pays_for_the_documents_that_its_queries_have_to_index()
    {
        const string Script =
            "for i = 1, 99 do redis.call('HSET', 'k', 'w', ('x'):rep(2e4 + i)) if ARGV[1] then redis.call('FT.INFO', 'i') end end";
        var store = new SearchStore(Create);

        Assert.Equal("nil", store.Log.Do("EVAL", Script, "1", "k"));
        Assert.Equal(TestLog.TooLarge, store.Log.Do("EVAL", Script, "1", "k", "queries"));
    }

    [Fact]
    public void Script_pays_for_the_small_indexes_that_it_builds()
    {
        const string Script = "for i = 1, ARGV[1] do redis.call('FT.CREATE', i, 'SCHEMA', 'n', 'TAG') redis.call('FT.INFO', i) end";
        var write = $"HSET k w {new string('x', 40_000)}";
        var store = new SearchStore(write);

        Assert.Equal(TestLog.TooLarge, store.Log.Do("EVAL", Script, "0", "100"));
        Assert.Equal("nil", store.Log.Do("EVAL", Script, "0", "3"));
        Assert.Equal("nil", new SearchStore(write).Do(["EVAL", Script, "0", "10"]));
    }

    [Fact]
    public void Script_pays_for_each_field_that_indexes_the_same_value()
    {
        const string Script = "redis.call('HSET', 'k', 'w', ARGV[1]) redis.call('FT.INFO', 'i')";
        var store = new SearchStore($"FT.CREATE i SCHEMA {string.Join(' ', Enumerable.Range(0, 100).Select(i => $"w AS w{i} TEXT"))}");

        Assert.Equal(TestLog.TooLarge, store.Log.Do("EVAL", Script, "1", "k", new string('x', 40_000)));
    }

    [Fact]
    public void Many_indexes_on_one_prefix_are_updated_on_another_thread_and_share_the_room_for_backlogs()
    {
        var store = new SearchStore([.. Enumerable.Range(0, 33).Select(static i => $"FT.CREATE i{i} PREFIX 2 k k SCHEMA t TAG")]);
        var (indexes, keys) = (store.Log.State.Indexes, Enumerable.Range(0, 20).Select(static i => $"k{i}").ToList());
        foreach (var key in keys) store.Do($"HSET {key} w {new string('x', 100_000)}");
        Assert.True(store.IsOffThread("DEL k1"));

        (indexes.MemoryLimits, indexes.Workspace.BytesMax) = (new IndexMemoryLimits(New: 0, All: 1_000_000), 32_000_000);
        indexes.Pace = IndexPace.Default with { InlineTableBytes = 0 };
        store.Log.State.ReplayedUpTo = LogIndex.End; // Otherwise the same entry builds the discarded indexes again.
        store.Do(["DEL", .. keys[1..]]);
        Assert.Contains(indexes.Catalog.All, static listed => !listed.Index.IsBuilt);

        store.Do("FT.DROPINDEX i0");
        store.Settle();
        Assert.False(store.IsOffThread("DEL k1"));
    }

    [Fact]
    public void Script_that_queries_more_indexes_than_fit_builds_one_after_another()
    {
        var store = new SearchStore([.. Enumerable.Range(0, 10).Select(static i => $"FT.CREATE i{i} SCHEMA t TAG")]);
        var (indexes, empty) = (store.Log.State.Indexes, store.Log.State.Indexes.MemoryBytes);
        for (var i = 0; i < 100; i++) store.Do($"HSET k{i} t tag{i}");
        store.Settle();
        indexes.MemoryLimits = new IndexMemoryLimits(New: 0, All: empty + ((indexes.MemoryBytes - empty) / 4));
        indexes.Pace = IndexPace.Default with { InlineTableBytes = 0 };
        store.Do("DEL k0");

        var total = store.Log.Do(
            "EVAL", "local n = 0 for i = 0, 9 do n = n + redis.call('FT.SEARCH', 'i' .. i, '*', 'LIMIT', 0, 0)[1] end return n", "0");

        Assert.Equal("990", total);
        Assert.InRange(indexes.MemoryBytes, empty + 1, indexes.MemoryLimits.All);
    }

    /// <summary>Fifty fields make the index a hundred times as large as the data.</summary>
    [Fact]
    public void Query_in_the_log_builds_no_more_than_the_ceiling_and_replies_alike_on_a_server_that_has_the_index()
    {
        const int Heap = 8_000_000;
        var fields = Enumerable.Range(0, 50).Select(static i => $"t AS f{i} VECTOR FLAT 6 TYPE INT8 DIM 512 DISTANCE_METRIC L2");
        var stores = new[] { Heap, long.MaxValue }.Select(room =>
        {
            var store = new SearchStore($"FT.CREATE i SCHEMA {string.Join(' ', fields)}");
            store.Log.State.Indexes.MemoryLimits = new IndexMemoryLimits(room, room) { Rebuilt = room / 4 * 3, Ceiling = Heap };
            store.Settle();
            for (var i = 0; i < 400; i++) store.Do($"HSET k{i} t {new string('x', 512)}");
            return store;
        }).ToList();

        Assert.All(stores, store => Assert.StartsWith("-OOM the index 'i' does not fit", store.Do(Count)));
        Assert.InRange(stores[0].Log.State.Indexes.MemoryBytes, 0, stores[1].Log.State.Indexes.MemoryBytes * 2 / 3);
        Assert.Equal(stores[0].Log.State.WorkDone, stores[1].Log.State.WorkDone);

        foreach (var store in stores) store.Do(["DEL", .. Enumerable.Range(10, 390).Select(static i => $"k{i}")]);
        Assert.All(stores, store => Assert.Contains("total_results, 10", store.Do(Count)));
    }

    [Fact]
    public void Lost_index_is_listed_as_being_built_and_can_be_dropped_with_its_documents()
    {
        var store = Filled(10_000, Create, "HSET invalid n word");
        store.Log.State.Indexes.MemoryLimits = new IndexMemoryLimits(New: 0, All: 0);
        store.Do("DEL k1");
        store.Settle();

        Assert.StartsWith("-ERR the index 'i' is being built", store.Do(Count));
        Assert.Equal("OK", store.Do("FT.DROPINDEX i DD"));
        Assert.Equal(1, store.Log.State.Count);
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(100, true)]
    public void Script_pays_for_writes_that_many_indexes_cover(int indexes, bool isTooLarge)
    {
        var store = new SearchStore([.. Enumerable.Range(0, indexes).Select(static i => $"FT.CREATE i{i} SCHEMA t TAG")]);

        var reply = store.Log.Do("EVAL", "for i = 1, 2000 do redis.call('HSET', 'k', 't', i) end", "1", "k");

        Assert.Equal(isTooLarge ? TestLog.TooLarge : "nil", reply);
    }

    [Fact]
    public void Writes_do_not_wait_for_a_long_backlog_and_queries_in_the_log_pay_for_it_until_it_is_settled()
    {
        var store = new SearchStore(Create);
        store.Log.Do("HSET", "k", "w", string.Join(' ', Enumerable.Range(0, 1_000).Select(static i => $"w{i}")).PadRight(500_000));
        store.Settle();
        store.Log.State.Indexes.Pace = IndexPace.Default with { EntryWork = 1_000 };
        store.Log.Do("EVAL", "for i = 1, 20 do redis.call('COPY', 'k', 'k' .. i) end", "0");
        Assert.True(store.IsOffThread("SET other 1"));

        store.EndOffThread();
        Assert.False(store.IsOffThread("SET other 1"));

        // A write that adds to the backlog is waited for again.
        store.Do("HSET k1 n 1");
        Assert.True(store.IsOffThread("SET other 1"));
        store.EndOffThread();
        Assert.Equal((false, true), (store.IsOffThread("SET other 1"), store.IsOffThread("EVAL return 0")));
        Assert.Equal((false, SearchStore.Behind), (store.Log.State.Indexes.HasSettled, store.Read(Count)));
        var restarted = new SearchStore(store.Log.Copy());
        Assert.All([store, restarted], one => Assert.Equal(TestLog.TooLarge, one.Log.Do("EVAL", "redis.call('FT.INFO', 'i')", "1", "k")));

        store.Settle();
        Assert.Equal("21", store.Log.Do("EVAL", "return redis.call('FT.SEARCH', 'i', 'w7', 'LIMIT', 0, 0)[1]", "1", "k"));
        Assert.False(store.IsOffThread("EVAL return 0"));
    }

    [Fact]
    public void Indexes_that_one_entry_queries_must_fit_together()
    {
        const string Script =
            "local function ok(i) return redis.pcall('FT.SEARCH', i, '*').err and 0 or 1 end return {ok(ARGV[1]), ok('i')}";
        var store = Filled(200, Create, Create.Replace(" i ", " j ", StringComparison.Ordinal));
        var state = store.Log.State;
        state.Indexes.MemoryLimits = IndexMemoryLimits.Unlimited with { Ceiling = state.DataBytes - (state.Indexes.MemoryBytes / 4) };
        store.Settle();

        Assert.Equal(("[1, 0]", "[1, 1]"), (store.Log.Do("EVAL", Script, "1", "k", "j"), store.Log.Do("EVAL", Script, "1", "k", "i")));
    }

    [Fact]
    public void Short_definition_cannot_expand_to_large_regular_expressions()
    {
        var store = new SearchStore("FT.CREATE i ON JSON SCHEMA `$[?(@ =~ 'a{3000}')]` AS t TAG");

        Assert.Contains("too large; use smaller counts", store.Do("FT.ALTER i SCHEMA ADD `$[?(@ =~ 'b{3000}')]` AS u TAG"));
    }

    [Fact]
    public void Index_counts_as_memory_and_gives_way_before_the_heap_is_exhausted()
    {
        var store = Filled(10_000);
        var (indexes, before) = (store.Log.State.Indexes, store.Log.State.MemoryBytes);
        indexes.MemoryLimits = new IndexMemoryLimits(New: 100_000, All: 2_000_000);
        store.Do(Create);
        store.Settle();
        Assert.InRange(indexes.MemoryBytes, 100_000, 2_000_000);
        Assert.Contains("OOM failure", store.Read("FT.INFO i"));

        indexes.MemoryLimits = IndexMemoryLimits.Unlimited;
        store.Settle();
        Assert.InRange(store.Log.State.MemoryBytes - before, 500_000, 1_000_000);

        indexes.MemoryLimits = new IndexMemoryLimits(New: 0, All: 0);
        store.Do("DEL k1");
        store.Settle();
        Assert.Equal((true, SearchStore.Behind), (indexes.MemoryBytes < 5_000, store.Read(Count)));

        store.Do("FT.DROPINDEX i");
        Assert.Equal((0, null), (indexes.MemoryBytes, store.Log.State.TableOf(0)!.Observer));
    }

    [Theory]
    [InlineData("FT.DROPINDEX i DD")]
    [InlineData("FLUSHALL")]
    [InlineData("SWAPDB 0 1")]
    [InlineData("FT.ALTER i SCHEMA ADD u TAG")]
    public void Running_query_outlives_its_index(string command)
    {
        var store = Filled(20, Create);
        var (table, expected) = (store.Log.State.TableOf(0)!, store.Read("FT.SEARCH i * LIMIT 0 20"));
        var query = store.Begin(SearchStore.Split("FT.SEARCH i * LIMIT 0 20"));
        store.Do(command);
        store.Do("HSET k1 n 99");
        store.Do("EVAL `redis.call('SELECT', 1) redis.call('HSET', 'k1', 'n', 99)` 1 k1");

        Assert.Equal(expected, query());
        store.Do("FLUSHALL");
        store.Settle();
        Assert.Null(table.Observer);
    }

    /// <summary>Each write moves an amount between two documents, one of them large, so a torn reply has another sum.</summary>
    [Fact]
    public async Task Queries_on_another_thread_see_one_instant()
    {
        const int Accounts = 200;
        var store = Filled(Accounts, Create);
        for (var i = 0; i < Accounts; i += 2) store.Do($"HSET k{i} long {new string('x', 5_000)}");
        var request = SearchStore.Split($"FT.SEARCH i `@n:[-inf inf]` RETURN 1 n LIMIT 0 {Accounts} SORTBY n");
        using var queries = new BlockingCollection<Func<string>>(boundedCapacity: 2);
        var reader = Task.Run(() => queries.GetConsumingEnumerable().Select(static query => query()).ToList());
        var random = new Random(1);
        for (var begun = 0; begun < 300 && !reader.IsCompleted;)
        {
            string[] transfer = [$"HINCRBY k{random.Next(Accounts)} n 7", $"HINCRBY k{random.Next(Accounts)} n -7"];
            store.Log.Run(writer => writer.Transaction([], transfer));
            if (queries.Count < 2 && queries.TryAdd(store.Begin(request))) begun++;
        }

        queries.CompleteAdding();
        Assert.All(await reader, static reply =>
        {
            var numbers = reply.Split("[n, ").Skip(1).Select(static rest => int.Parse(rest.Split(']')[0])).ToList();
            Assert.Equal(numbers.Order(), numbers);
            Assert.Equal((Accounts, Accounts * (Accounts - 1) / 2), (numbers.Count, numbers.Sum()));
        });
    }

    [Fact]
    public async Task Queries_and_writes_share_the_regular_expression_of_a_path()
    {
        var (store, tag) = (new SearchStore("FT.CREATE i ON JSON SCHEMA `$[?(@ =~ '^(x|y)*z$')]` AS t TAG"), new string('x', 500) + "z");
        store.Do($"JSON.SET k $ [\"{tag}\"]");
        var queries = Enumerable.Range(0, 200).Select(_ => store.Begin(SearchStore.Split("FT.SEARCH i * RETURN 1 t"))).ToList();
        var reader = Task.Run(() => queries.ConvertAll(static query => query()));
        while (!reader.IsCompleted) store.Do($"JSON.SET k $ [\"{tag}\"]");

        Assert.All(await reader, reply => Assert.Equal($"[1, k, [t, {tag}]]", reply));
        Assert.Equal("k", store.Keys("@t:{x*}"));
    }

    private static SearchStore Filled(int keys, params string[] first)
    {
        var store = new SearchStore(first);
        foreach (var batch in Enumerable.Range(0, keys).Chunk(500))
            store.Log.Run(writer => Array.ForEach(batch, i => writer.Add("HSET", $"k{i}", "t", $"t{i % 7}", "n", $"{i}", "w", "a word")));
        return store;
    }
}
