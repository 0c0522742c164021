using System.Runtime.CompilerServices;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Sharding;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests that a search index reads a bounded number of cold documents at a time (rules R34 and R38).</summary>
public sealed class ColdDocumentTests
{
    private const int MemoryMax = 4_000_000, CommandBytes = 1_000_000, Count = 100;

    private static readonly MemoryLimits Tiered =
        new(new ServerLimits(MemoryMax, 0, 0, new HeapLimit(MemoryMax, CommandBytes), 1L << 40), EvictionPolicy.NoEviction, 0, 0, 0);

    private static readonly string[] Keys = [.. Enumerable.Range(0, Count).Select(static key => $"{{a}}{key}:")];
    private static readonly string Text = new('v', 200_000);

    private readonly ColdDisk _disk = new();
    private TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    private long Documents => _log.State.TableOf(0)!.Count;

    [Fact]
    public void The_estimate_of_indexing_work_keeps_no_value_of_a_deleted_document()
    {
        Fill();
        var stub = Assert.IsType<ColdItem>(_log.State.Peek("{a}0:"u8, 0, ItemAccess.View));

        Assert.True(new LargeDocumentWrites(new LoadBudget()).TryAdd(_log.State.TableOf(0)!, stub, item: null, worstWeight: 1));

        Assert.Equal(0, _disk.Values.Reads);
    }

    [Fact]
    public void The_estimate_of_indexing_work_keeps_no_keys_once_they_are_too_many_to_compare()
    {
        Fill();
        var stubs = Array.ConvertAll(Keys, key => _log.State.Peek(TestLog.Bytes(key), 0, ItemAccess.View));
        var (table, loads) = (_log.State.TableOf(0)!, new LoadBudget());
        loads.BeginEntry(_log.State.AppliedIndex, new MemoryUse(_log.State, Tiered), new Databases(ClusterId.None), _log.State.Features);
        foreach (var stub in stubs) loads.CountKept(stub, holders: 1);
        var writes = new LargeDocumentWrites(loads);
        var before = GC.GetAllocatedBytesForCurrentThread();

        foreach (var stub in stubs) writes.TryAdd(table, stub, item: null, worstWeight: 1);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Count * sizeof(long));
        Assert.Equal(Count, writes.Measure(_log.State.AppliedIndex, isLarge: true));
    }

    [Theory]
    [InlineData("DEL #", 0)]
    [InlineData("COPY source # DB 0 REPLACE", 1)]
    public void An_entry_ends_when_the_documents_that_it_has_replaced_fill_its_memory(string command, int database)
    {
        Fill();
        _log.Do("SET", "source", "1");
        _log.Do("MOVE", "source", "1");

        _log.RunEvenIfLarge(writer =>
        {
            foreach (var request in Keys.Select(key => command.Replace("#", key).Split(' ')))
                writer.Write(TestCommands.FindFor(request), RandomCommands.ArgumentsOf(request), Limits.ValueBytesMax, database);
        });

        Assert.InRange(Keys.Count(key => _log.State.Peek(TestLog.Bytes(key), 0, ItemAccess.View)?.Type != ItemType.Hash), 1, 3);
    }

    [Theory]
    [InlineData("FT.DROPINDEX|index0|DD", 0)]
    [InlineData("EVAL|for i = 0, 99 do redis.call('DEL', '{a}' .. i .. ':') end|0", 12)]
    public void A_mass_deletion_reads_no_more_documents_than_the_index_can_keep(string command, int readsMax)
    {
        Fill();
        LimitIndexes();

        _log.RunEvenIfLarge(writer => writer.Add(command.Split('|')));

        Assert.Equal(0, Documents);
        Assert.InRange(_disk.Values.Reads, 0, readsMax);
    }

    [Fact]
    public void Indexes_with_one_document_each_keep_no_more_than_a_single_index()
    {
        foreach (var key in Keys) _log.Do($"FT.CREATE {key} PREFIX 1 {key} SCHEMA tag TAG".Split(' '));
        Fill(indexes: 0);
        LimitIndexes();
        Assert.True(_log.State.Indexes.IsBuilt);
        var workingBytes = 0L;
        _log.State.Observers.OnCommand = (_, _, _) => workingBytes = _log.State.Indexes.WorkingBytes;

        Assert.Equal($"{Count}", _log.Do(["DEL", .. Keys]));

        Assert.InRange(workingBytes, CommandBytes, 3 * CommandBytes);
    }

    [Fact]
    public void A_document_counts_for_each_of_its_indexes()
    {
        Fill(indexes: 3);

        _log.Run(static writer => Array.ForEach(Keys, key => writer.Add("DEL", key)));

        Assert.Equal(Count - 1, Documents);
    }

    [Fact]
    public void An_entry_on_the_replicas_thread_does_not_build_the_index_that_it_has_discarded()
    {
        Fill(indexes: 3);
        LimitIndexes();

        Assert.Equal("5", _log.Do(["DEL", .. Keys[..5]]));

        Assert.False(_log.State.Indexes.IsBuilt);
        Assert.Equal(0, _disk.BlockingReads);
    }

    [Fact]
    public void Deletions_that_are_rolled_back_leave_no_debt()
    {
        Fill();

        Assert.Equal(TestLog.TooLarge, _log.Do(["EVAL", "redis.call('DEL', unpack(KEYS)) while true do end", "60", .. Keys[..60]]));

        Assert.Equal(0, _log.State.Indexes.Debt.Owed);
    }

    [Fact]
    public void A_query_pays_for_all_of_an_old_document_whose_successor_can_become_cold()
    {
        Fill();
        var heap = new HeapTable();
        _log.State.Indexes.Readers.CountIn(heap);
        using var query = IndexSnapshot.Open(_log.State, "index0"u8);

        _log.Do("HSET", Keys[0], "tag", "y");

        Assert.InRange(heap.UsedOf(HeapShare.OldVersions), Text.Length, 2 * Text.Length);
    }

    [Fact]
    public void The_documents_of_an_ended_query_are_freed_at_once()
    {
        Fill();
        var versions = new WithdrawnVersions(_log.State.TableOf(0)!);
        versions.Add(_log.State.Indexes.Catalog.All[0].Index.Published!);
        var document = Keep();

        versions.ReleaseOldest();
        GC.Collect();

        Assert.False(document.IsAlive);
        Assert.Equal(0, versions.Bytes);

        [MethodImpl(MethodImplOptions.NoInlining)]
        WeakReference Keep()
        {
            var loaded = (CollectionItem)ColdItem.LoadAndPin(_log.State.Peek("{a}0:"u8, 0, ItemAccess.View)!);
            versions.OnChanging(loaded, loaded);
            return new WeakReference(loaded);
        }
    }

    [Fact]
    public void Dropping_an_unbuilt_index_pays_for_reading_its_documents()
    {
        Fill();
        _log.Do("FT.CREATE unbuilt SCHEMA tag TAG".Split(' '));

        Assert.Equal(TestLog.TooLarge, _log.Do("FT.DROPINDEX", "unbuilt", "DD"));
        Assert.Equal((Count, 0), (Documents, _disk.Values.Reads));
        Assert.Equal("OK", _log.RunEvenIfLarge(static writer => writer.Add("FT.DROPINDEX", "unbuilt", "DD"), workBytes: 1 << 28));
        Assert.Equal(0, Documents);
    }

    [Fact]
    public void A_step_of_a_build_reads_few_documents()
    {
        Fill();
        _log.State.Indexes.Reset();

        for (var reads = 0L; _log.State.Indexes.Step(mayBuild: true); reads = _disk.Values.Reads)
            Assert.InRange(_disk.Values.Reads - reads, 0, 6);

        Assert.Equal(Count, _disk.Values.Reads);
    }

    [Fact]
    public void A_slot_is_purged_in_parts_that_the_index_can_keep()
    {
        using var deployment = new TestDeployment(shards: 2);
        _log = deployment[0];
        Fill();
        deployment.Do<ShardMove>(0, "8192-16383", 1);
        deployment.RunUntil(() => !deployment.Shard(0).Leftover.IsEmpty);

        deployment.Do<ShardPurge>(0, 0);

        Assert.InRange(Count - Documents, 1, 8);
        deployment.Settle();
        Assert.Equal(0, Documents);
        Assert.Equal(Count, deployment[1].State.Count);
    }

    private void LimitIndexes()
    {
        _log.State.Indexes.MemoryLimits = new IndexMemoryLimits(CommandBytes, CommandBytes);
        _log.State.Indexes.Workspace.BytesMax = CommandBytes;
    }

    private void Fill(int indexes = 1)
    {
        for (var index = 0; index < indexes; index++) Assert.Equal("OK", _log.Do("FT.CREATE", $"index{index}", "SCHEMA", "tag", "TAG"));
        foreach (var key in Keys) _log.Do("HSET", key, "text", Text, "tag", "x");
        _log.Disk = _disk;
        _log.RunInternal(static writer => SetMemoryLimits.Write(writer, Tiered));
    }
}
