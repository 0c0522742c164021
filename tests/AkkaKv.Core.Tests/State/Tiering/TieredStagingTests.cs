using System.Buffers;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Sharding;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests the memory of restores and slot moves into a store with tiering (rules R26 and R38).</summary>
public sealed class TieredStagingTests
{
    private const int MemoryMax = 1_000_000, CommandBytes = 500_000, Keys = 30, Length = 100_000;

    private static readonly MemoryLimits Tiered =
        new(new ServerLimits(MemoryMax, 0, 0, new HeapLimit(2 * MemoryMax, CommandBytes), 1L << 40), EvictionPolicy.NoEviction, 0, 0, 0);

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly ArrayBufferWriter<byte> _records = new();

    private RecordWriter Writer => field ??= new RecordWriter((record, _) => _records.Write(record));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void One_chunk_makes_a_bounded_amount_of_cold_data_resident(bool isPatch)
    {
        var disk = _log.Disk = new ColdDisk();
        _log.RunInternal(static writer => SetMemoryLimits.Write(writer, Tiered));
        for (var key = 0; key < Keys; key++) Writer.Write(0, ItemOf(key, Length));
        for (var key = 0; key < Keys; key++)
        {
            if (isPatch) Writer.BeginPatch(0, ItemOf(key, 0), ItemDiff.Between(ItemOf(key, Length), ItemOf(key, Length + 1))!.Value.Edits);
            else Add("APPEND", $"{key}", "x");
            while (Writer.HasFragments) Writer.WriteFragment();
        }

        var bytesMax = CommandBytes + Tiered.Servers.Heap.LoadReserveBytes;
        var restore = Stage(afterChunk: () => Assert.InRange(disk.ResidentAfterEntry - _log.State.ResidentBytes, 0, bytesMax));

        Assert.Equal($"{Keys}", _log.Do(restore.Commit));
        Assert.All(Enumerable.Range(0, Keys), key => Assert.Equal($"{Length + 1}", _log.Do("STRLEN", $"{key}")));

        static StringItem ItemOf(int key, int length) => new(TestLog.Bytes($"{key}"), new byte[length], new LogIndex(1), Item.NoExpiry);
    }

    [Fact]
    public void Staged_values_that_can_be_cold_change_neither_the_margin_nor_the_excess_of_always_resident_data()
    {
        _log.Do("HSETEX", "resident", "EX", "99999", "FIELDS", "1", "field", new string('v', 600_000));
        var before = new MemoryUse(_log.State, Tiered).AlwaysResidentExcess;
        for (var key = 0; key < Keys; key++) Add("SETRANGE", $"{key}", $"{MemoryMax}", "x");

        Stage();

        Assert.InRange(new MemoryUse(_log.State, Tiered).AlwaysResidentExcess, Math.Max(1, before), before);
        Assert.True(StagingLimits.IsFull(_log.State, new MemoryUse(_log.State, Tiered)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Live_values_that_can_be_cold_do_not_use_up_the_margin_of_always_resident_data(bool isResident)
    {
        const int max = 12_000_000;
        var limits = Tiered with { Servers = new(max / 3 * 4, 0, 0, new HeapLimit(2 * max, CommandBytes), 1L << 40) };
        foreach (var key in (string[])["first", "second", "third"])
        {
            _log.Do("HSET", key, "field", new string('v', max / 16));
            if (isResident) _log.Do("HEXPIRE", key, "99999", "FIELDS", "1", "field");
        }

        Stage();

        var use = new MemoryUse(_log.State, limits with { LocalBytes = max - new MemoryUse(_log.State, limits).AlwaysResident.Bytes });

        Assert.Equal((isResident, isResident), (StagingLimits.IsFull(_log.State, use), StagingLimits.RefusesWrites(_log.State, use)));
    }

    /// <summary>Indexes stand for the large collections, which halve the limit. A cache would evict what exceeds it.</summary>
    [Theory]
    [InlineData(EvictionPolicy.NoEviction, 152, false)]
    [InlineData(EvictionPolicy.NoEviction, 154, true)]
    [InlineData(EvictionPolicy.AllKeysLru, 152, false)]
    [InlineData(EvictionPolicy.AllKeysLru, 154, true)]
    public void A_restore_may_exceed_the_limit_of_always_resident_data_by_a_sixteenth(EvictionPolicy policy, int megabytes, bool isFull)
    {
        var heap = new HeapTable(432 << 20, 288 << 20).Limit;
        var limits = new MemoryLimits(ServerLimits.Of(heap.DataBytes, 144 << 20, heap, 1L << 40), policy, 0, 0, megabytes << 20);
        Stage();

        var use = new MemoryUse(_log.State, limits);

        Assert.Equal((144 << 20, isFull), (use.AlwaysResident.Max, StagingLimits.IsFull(_log.State, use)));
    }

    [Fact]
    public void A_shard_with_far_more_data_than_memory_has_room_for_a_move()
    {
        using var deployment = new TestDeployment(shards: 2);
        deployment.Do<ShardMove>(0, "8192-16383", 1);
        deployment.Settle();
        for (var key = 0; key < Keys; key++) deployment.Route($"SETRANGE {{a}}{key} {MemoryMax} x");
        deployment[1].RunInternal(static writer => SetMemoryLimits.Write(writer, Tiered));

        deployment.Do<ShardMove>(0, "0-8191", 1);
        deployment.RunUntil(() => deployment.Shard(1).Incoming is not null);

        var use = new MemoryUse(deployment[1].State, Tiered);
        Assert.True(use is { Bytes: > Keys * MemoryMax, AlwaysResident.MovedBytesMax: < MemoryMax / 4 });
        Assert.False(StagingLimits.IsFull(deployment[1].State, use));
    }

    [Fact]
    public void A_move_ends_although_a_staged_value_is_damaged_and_the_target_lists_it_for_repair()
    {
        using var deployment = new TestDeployment(shards: 2);
        var disk = deployment[1].Disk = new ColdDisk { IsBroken = true };
        deployment.Route("SETRANGE key 1000 x");

        deployment.Do<ShardMove>(0, "0-16383", 1);
        deployment.Settle();

        Assert.Contains(disk.Values.Damage.Take()!, item => deployment[1].State.Residency!.Find(item)?.Database == 0);
        disk.IsBroken = false;
        Assert.Equal("1001", deployment.Route("STRLEN key"));
    }

    private void Add(params string[] command) => Writer.Write(0, RandomCommands.Find(command)!, RandomCommands.ArgumentsOf(command));

    private TestRestore Stage(Action? afterChunk = null)
    {
        var restore = new TestRestore(1, ["REPLACE"], _records.WrittenSpan.ToArray());
        _log.Do(restore.Begin);
        for (var offset = 0; offset < restore.Records.Length; afterChunk?.Invoke())
            offset = int.Parse(_log.Do(restore.Append(offset, Length)));
        return restore;
    }
}
