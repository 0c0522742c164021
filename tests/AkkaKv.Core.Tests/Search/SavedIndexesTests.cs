using AkkaKv.Core.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests when indexes are saved, loaded and deleted, and what that may cost (rule R34).</summary>
[Trait("Speed", "Slow")]
public sealed class SavedIndexesTests
{
    private const string Schema = "SCHEMA w TEXT n NUMERIC";
    private const string Count = "FT.SEARCH i * LIMIT 0 0";

    [Theory]
    [InlineData("HSET k# n -1")]
    [InlineData("HSET new# n 1")]
    [InlineData("DEL k#")]
    public void Index_is_saved_again_when_an_eighth_has_changed_even_across_a_restart(string command)
    {
        var server = Saved(keys: 1_000);
        Assert.False(server.Saves());
        Run(server.Store, "HINCRBY k0 n #", from: 0, count: 1_000);
        Run(server.Store, command, from: 0, count: 90);
        Assert.False(server.Saves());

        server = server.Restarted();
        Assert.True(server.Load());
        server.Store.Settle();
        Assert.False(server.Saves());

        Run(server.Store, command, from: 90, count: 70);
        Assert.Equal((true, false), (server.Saves(), server.Saves()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Constant_changes_cost_a_bounded_share_of_the_time_and_of_the_disk(int millisecondsPerPiece)
    {
        var (server, busy) = (Saved(keys: 500), 0L);
        var start = server.Now;
        server.Files.OnWriting = () => (server.Now, busy) = (server.Now + millisecondsPerPiece, busy + millisecondsPerPiece);
        for (var i = 0; server.Files.Saves < 11; i++)
        {
            Run(server.Store, $"HSET k# n {i}", from: 0, count: 100);
            server.Now += 5 + (200 * millisecondsPerPiece);
            server.Step();
        }

        Assert.InRange(busy, 0, (server.Now - start) / 18);
        Assert.InRange(10 * server.Files.Contents.Values.Single().Length, 0, (server.Now - start) * SavedIndexes.BytesPerMillisecond);
    }

    /// <summary>The other database has documents with the same keys, versions and sizes.</summary>
    [Theory]
    [InlineData("HSET k0 n 7", 1)]
    [InlineData("SWAPDB 0 1", 100)]
    public void Cold_documents_are_saved_and_matched_without_reading_them(string change, int changed)
    {
        const string Fill = "for i = 0, 99 do for db = 0, 1 do redis.call('SELECT', db) "
            + "redis.call('HSET', 'k' .. i, 'n', db, 'w', 'word w' .. i, 'more', string.rep('x', 200)) end end";
        var (server, disk) = (new SavingServer(new SearchStore($"FT.CREATE i {Schema}")), new ColdDisk());
        server.Store.Log.Do("EVAL", Fill, "0");
        server.Store.Settle();
        server.Store.Log.Disk = disk;
        server.Store.Do("DEL missing");
        Assert.True(server.Saves());
        Assert.Equal(0, disk.Values.Reads);
        server.Store.Do(change);

        (server, disk) = (server.Restarted(), new ColdDisk());
        disk.DropAll(server.Store.Log.State);
        Assert.True(server.Load());
        server.Store.Settle();

        Assert.Equal(changed, disk.Values.Reads);
        server.AssertEqualsBuilt();
    }

    [Fact]
    public void Replayed_query_does_not_take_a_document_for_its_later_value_of_the_same_entry()
    {
        const string Script = "redis.call('HSET', 'k1', 'n', 7) local count = redis.call('FT.SEARCH', 'i', '@n:[7 7]', 'LIMIT', 0, 0)[1] "
            + "redis.call('HSET', 'k1', 'n', 8) return count";
        var server = new SavingServer(new SearchStore($"FT.CREATE i {Schema}"));
        Run(server.Store, $"HSET k# n 1 w `word w#` more {new string('x', 200)}", from: 0, count: 100);
        var replaying = server.Restarted();
        server.Store.Log.Disk = new ColdDisk();
        Assert.Equal("1", server.Store.Log.Do("EVAL", Script, "0"));
        server.Store.Settle();
        Assert.True(server.Saves());

        Assert.True(replaying.Load());

        Assert.Equal("1", replaying.Store.Log.Do("EVAL", Script, "0"));
        Assert.Equal(server.Store.Log.State.AppliedIndex, replaying.Store.Log.State.AppliedIndex);
    }

    [Theory]
    [InlineData("FT.DROPINDEX i")]
    [InlineData("FLUSHALL")]
    [InlineData("SWAPDB 0 1")]
    public void Index_that_is_gone_or_small_has_no_file(string command)
    {
        var server = Saved(keys: 100);
        server.Files.Contents["unfinished"] = [1];
        server.Store.Do(command);
        server = server.Restarted();
        server.Store.Settle();

        Assert.False(server.Saves());
        Assert.Empty(server.Files.Contents);
    }

    [Fact]
    public void Files_give_way_to_the_data_on_a_full_disk()
    {
        var server = Saved(keys: 100);
        var length = server.Files.Contents.Values.Single().Length;
        server.Step(usableDiskBytes: -1);
        server.Now += SavedIndexes.RetryMilliseconds;
        server.Step(usableDiskBytes: length);

        Assert.Empty(server.Files.Contents);
        Assert.Contains("disk is nearly full", Assert.Single(server.Lines));
        Assert.True(server.Saves());
    }

    [Fact]
    public void File_is_valid_for_one_build_and_one_definition()
    {
        var server = Saved(keys: 100);
        var (oldName, oldFile) = server.Files.Contents.Single();
        server.Store.Do("FT.ALTER i SCHEMA ADD w AS t TAG");
        server.Store.Settle();
        Assert.True(server.Saves());
        var name = server.Files.Contents.Keys.Single();
        Assert.NotEqual(oldName, name);
        Assert.True(server.Restarted().Load());

        AssertDiscards(server.Restarted(build: 2));
        server.Files.Contents[name] = oldFile;
        AssertDiscards(server.Restarted());
    }

    [Fact]
    public void Any_damaged_or_missing_byte_discards_the_file()
    {
        var server = Saved(keys: 20);
        var (name, file) = server.Files.Contents.Single();
        for (var at = 0; at < file.Length; at++)
        {
            foreach (var damaged in new[] { file[..at], [.. file[..at], (byte)(file[at] ^ 0x40), .. file[(at + 1)..]] })
            {
                var input = new BlockStream(new MemoryStream(damaged), IndexFile.SeedOf(server.Index, build: 1), static _ => { });
                Assert.Null(IndexFile.Read(input, server.Index));
                server.Files.Contents[name] = damaged;
                if (at % 200 == 0) AssertDiscards(server.Restarted());
            }
        }
    }

    [Fact]
    public void Loaded_indexes_share_one_scan_with_those_that_have_no_file()
    {
        var server = Saved(keys: 100);
        server.Store.Do($"FT.CREATE j {Schema}");
        server.Store.Do($"FT.CREATE small PREFIX 1 k77 {Schema}");
        server.Store.Settle();
        Assert.Equal((true, false), (server.Saves(), server.Saves()));
        server = server.Restarted();
        server.Indexes.Pace = IndexPace.Default with { StepWork = 100 };

        Assert.True(server.Load());
        server.Indexes.Step(mayBuild: true);

        Assert.Equal((3, 2), (server.Index.Scan!.Members.Count(), server.Index.Scan.Members.Count(static index => index.UsesFile)));
        server.AssertEqualsBuilt();
    }

    [Fact]
    public void File_counts_as_memory_before_it_is_read_but_causes_no_eviction()
    {
        var first = Saved(keys: 1_000);
        Run(first.Store, "HINCRBY k# n 1", from: 0, count: 300);
        var (server, bytes) = (first.Restarted(), first.Indexes.MemoryBytes);

        server.Offer();
        Assert.InRange(server.Indexes.MemoryBytes, bytes, 1.5 * bytes);
        Assert.True(server.Load());

        do Assert.InRange(server.Indexes.ExpectedBytes, 0, 1.05 * bytes);
        while (server.Indexes.Step(mayBuild: true));
    }

    [Fact]
    public void A_few_long_documents_count_by_their_size()
    {
        var (first, words) = (Saved(keys: 1_000), string.Join(' ', Enumerable.Range(0, 1_000).Select(static i => $"w#x{i}")));
        Run(first.Store, $"HSET long# n 0 w `{words}`", from: 0, count: 20);
        Assert.True(first.Saves());
        Run(first.Store, "HINCRBY long# n 1", from: 0, count: 20);
        var (server, bytes) = (first.Restarted(), first.Indexes.MemoryBytes);

        Assert.True(server.Load());

        do Assert.InRange(server.Indexes.ExpectedBytes, 0, 1.05 * bytes);
        while (server.Indexes.Step(mayBuild: true));
        Run(server.Store, "DEL long#", from: 0, count: 20);
        Assert.True(server.Saves());
    }

    /// <summary>The second room suffices for the file, but not for both versions of its documents.</summary>
    [Theory]
    [InlineData(101, false, false)]
    [InlineData(150, true, false)]
    [InlineData(150, true, true)]
    public void Index_is_built_if_only_that_has_room(int percent, bool isLoaded, bool isQueriedInLog)
    {
        var first = Saved(keys: 3_000);
        Run(first.Store, "HINCRBY k# n 1", from: 0, count: 3_000);
        var (server, room) = (first.Restarted(), first.Indexes.MemoryBytes * percent / 100);
        (server.Indexes.MemoryLimits, server.Indexes.Workspace.BytesMax) = (new IndexMemoryLimits(room, room), 200_000);

        Assert.Equal(isLoaded, server.Load());
        if (isQueriedInLog) Assert.Equal(first.Store.Do(Count), server.Store.Do(Count));
        while (server.Indexes.Step(mayBuild: true))
            Assert.True(server.Indexes.MemoryBytes < 1.1 * room && !server.Index.IsLost);

        server.AssertEqualsBuilt();
        Assert.Equal(3_000, server.Index.Content.LastId);
    }

    [Fact]
    public void Query_in_the_log_does_not_count_the_removed_documents_of_a_file_against_the_ceiling()
    {
        var first = Saved(keys: 1_000);
        Run(first.Store, "DEL k#", from: 0, count: 400);
        first.Indexes.MemoryLimits = IndexMemoryLimits.Unlimited with { Ceiling = first.Store.Log.State.DataBytes + 1_000 };
        first.Store.Settle();
        var server = first.Restarted();

        Assert.True(server.Load());

        Assert.All([first, server], static one => Assert.Contains("total_results, 600", one.Store.Do(Count)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Build_waits_for_a_file_until_the_log_needs_the_index_or_the_reader_fails(bool isQueriedInLog)
    {
        var server = Saved(keys: 100).Restarted();
        server.Offer();
        Assert.False(server.Indexes.Step(mayBuild: true));

        if (isQueriedInLog) Assert.Contains("total_results, 100", server.Store.Do(Count));
        else SavedIndexes.Abandon(server.Store.Log.State);

        server.AssertEqualsBuilt();
        Assert.False(server.Step());
    }

    [Fact]
    public void Save_gives_up_before_old_versions_fill_their_share_and_is_repeated_later()
    {
        var (store, key, peak) = (Saved(keys: 5_000).Store, 0, 0L);
        var heap = store.Fill(partBytes: 400_000);
        var server = new SavingServer(store, heap: heap);
        server.Files.OnWriting = () =>
        {
            Run(store, "HINCRBY k# n 1", from: key += 50, count: 50);
            peak = Math.Max(peak, heap.UsedOf(HeapShare.OldVersions));
        };

        Assert.True(server.Saves());
        store.Settle();
        Assert.InRange(peak, 600_000, 1_200_000);
        Assert.Equal((0, 0), (server.Files.Contents.Count, heap.UsedOf(HeapShare.OldVersions)));

        server.Files.OnWriting = null;
        Assert.True(server.Saves());
        Assert.Single(server.Files.Contents);
    }

    private static void AssertDiscards(SavingServer server)
    {
        Assert.False(server.Load());
        Assert.Contains("is damaged", Assert.Single(server.Lines));
        Assert.Empty(server.Files.Contents);
        server.AssertEqualsBuilt();
    }

    private static SavingServer Saved(int keys)
    {
        var server = new SavingServer(new SearchStore($"FT.CREATE i {Schema}"));
        Run(server.Store, "HSET k# n # w `word w#`", from: 0, keys);
        Assert.True(server.Saves());
        return server;
    }

    /// <summary>Runs a command for some numbers, each in place of <c>#</c>.</summary>
    private static void Run(SearchStore store, string command, int from, int count)
    {
        for (var i = from; i < from + count; i++) store.Do(command.Replace("#", $"{i}", StringComparison.Ordinal));
        store.Settle();
    }
}
