using System.Text;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Sharding;

/// <summary>Hash slots, plans, and rule S2.</summary>
public sealed class ShardDirectoryTests
{
    /// <summary>The expected slots are the replies of Redis to CLUSTER KEYSLOT.</summary>
    [Theory]
    [InlineData("", 0)]
    [InlineData("123456789", 12739)]
    [InlineData("foo", 12182)]
    [InlineData("x{foo}y{bar}", 12182)]
    [InlineData("foo{}{bar}", 8363)]
    [InlineData("foo{{bar}}zap", 4015)]
    [InlineData("{foo", 13308)]
    public void Key_has_the_slot_that_redis_gives_it(string key, int slot) => Assert.Equal(slot, HashSlot.Of(TestLog.Bytes(key)));

    [Fact]
    public void Every_slot_has_a_tag() =>
        Assert.All(SlotSet.All, slot => Assert.Equal(slot, HashSlot.Of(Encoding.ASCII.GetBytes($"key{{{HashSlot.TagFor(slot)}}}"))));

    [Theory]
    [InlineData("", "")]
    [InlineData("5,63-64,0-2,3,128-191,16383", "0-3,5,63-64,128-191,16383")]
    [InlineData("0-16383,7", "0-16383")]
    [InlineData("16384", null)]
    [InlineData("5-4", null)]
    [InlineData("1,", null)]
    [InlineData("-1", null)]
    [InlineData("1-2-3", null)]
    public void Slot_list_is_parsed(string text, string? expected) => Assert.Equal(expected, SlotSet.Parse(text)?.ToString());

    [Fact]
    public void Balancing_moves_only_the_slots_that_a_new_shard_needs()
    {
        var plan = MovePlan.Initial;
        for (var shards = 2; shards <= 64; shards++)
        {
            var goal = plan.Balance([.. Enumerable.Range(0, shards)]);

            Assert.All(Enumerable.Range(0, shards), shard => Assert.InRange(goal.SlotsOf(shard).Count - (HashSlot.Count / shards), 0, 1));
            Assert.Equal(goal.SlotsOf(shards - 1), SlotSet.Of(SlotSet.All.Where(slot => goal[slot] != plan.Goal[slot])));
            plan = plan with { Goal = goal };
        }
    }

    [Fact]
    public void Merge_takes_the_newer_parts_but_never_changes_the_own_slots()
    {
        var old = TestShards.Directory(3);
        var newer = old.With(1, old.Shards[1] with { Version = 9 }) with
        {
            Slots = old.Slots.Assign(SlotSet.Of([1]), new SlotOwner(1, 1)).Assign(SlotSet.Of([2]), new SlotOwner(2, 1)),
        };

        var (learned, reminded) = (old.Merge(newer, self: 2), newer.Merge(old, self: 2));

        Assert.Equal((9, 1, 0), (learned.Shards[1].Version, learned.Slots[1].Shard, learned.Slots[2].Shard));
        Assert.Equal(ShardEncoder.Encode(newer), ShardEncoder.Encode(reminded));
        Assert.Equal(SlotSet.All, old.Merge(newer, self: 0).Slots.SlotsOf(0));
    }

    [Fact]
    public void Damaged_state_is_rejected_or_usable()
    {
        var bytes = ShardEncoder.Encode(new ShardState(1, TestShards.Directory(3))
        {
            Outgoing = new OutgoingMove(7, 2, SlotSet.Of([1]), MovePhase.Released) { ReleasedAt = 5, Generation = 3 },
            Incoming = new IncomingMove(0, 9, SlotSet.Of([4, 5]), IsSealed: true),
            Problem = "none",
        });
        Assert.Equal(bytes, ShardEncoder.Encode(ShardDecoder.DecodeState(bytes)!));
        for (var offset = 0; offset < bytes.Length; offset++)
        {
            Assert.Null(ShardDecoder.DecodeState(bytes.AsSpan(0, offset)));
            for (var bit = 0; bit < 8; bit++)
            {
                byte[] damaged = [.. bytes[..offset], (byte)(bytes[offset] ^ (1 << bit)), .. bytes[(offset + 1)..]];
                if (ShardDecoder.DecodeState(damaged) is { } state)
                    Assert.StartsWith("MOVED 9 ", state.MovedError(9), StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public void Only_an_empty_store_joins_and_only_shard_0_plans()
    {
        using var shards = new TestDeployment(2);
        var store = TestLog.AtLevel(FeatureLevel.Current);
        shards.Do<ShardAdd>(0, ShardEncoder.Encode(TestShards.Listing(2)));
        string[] join = ["SHARD", "JOIN", "2", TestLog.Text(ShardEncoder.Encode(shards.Shard(0).Directory))];
        store.Do("SET", "key", "1");

        Assert.StartsWith("-NOTEMPTY", store.Do(join), StringComparison.Ordinal);
        Assert.StartsWith("-ERR this store is already shard 1", shards[1].Do(join), StringComparison.Ordinal);
        Assert.StartsWith("-ERR only shard 0, at shard0:7001", shards.Do<ShardRebalance>(1), StringComparison.Ordinal);
        Assert.StartsWith("-ERR shard 0 cannot be removed", shards.Do<ShardRemove>(0, 0), StringComparison.Ordinal);
        Assert.StartsWith("-ERR shard 2 does not exist, has not joined", shards.Do<ShardMove>(0, 5, 2), StringComparison.Ordinal);
        Assert.Equal("OK", shards.Do<ShardRemove>(0, 2));
        Assert.Equal([0, 1], shards.Shard(0).Directory.Members);
    }
}
