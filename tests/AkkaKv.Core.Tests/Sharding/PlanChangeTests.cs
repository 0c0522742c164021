using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Sharding;

/// <summary>Moves that are cancelled, or whose target does not reply. The tag <c>{a}</c> has the slot that the tests move.</summary>
[Trait("Speed", "Slow")]
public sealed class PlanChangeTests : IDisposable
{
    private const int Slot = 15495;

    private readonly TestDeployment _shards = new(3, new MoveLimits { ChunkBytes = 100 });

    public PlanChangeTests() => _shards.Route($"SET {{a}} {new string('x', 10_000)}");

    public void Dispose() => _shards.Dispose();

    [Theory]
    [InlineData("append", false)]
    [InlineData("own", true)]
    public void Move_to_a_silent_target_holds_up_no_other_and_ends_when_that_returns(string lastStep, bool isReleased)
    {
        var isSilent = false;
        _shards.Delivers = call => call.Shard != 1 || !(isSilent |= TestDeployment.NameOf(call) == lastStep);
        _shards.Do<ShardMove>(0, Slot, 1);
        _shards.RunUntil(() => !_shards.Shard(0).Deferred.IsEmpty);
        Assert.NotEqual(false, _shards[0].State.Tracker?.IsClosed);

        _shards.Reload(0);
        _shards.Do<ShardMove>(0, 0, 2);
        _shards.RunUntil(() => _shards.Shard(2).Owned.Contains(0));
        _shards.Do<ShardStop>(0);
        _shards.Delivers = static _ => true;
        _shards.Settle();

        Assert.Equal("10000", _shards[isReleased ? 1 : 0].Do("STRLEN", "{a}"));
        Assert.Null(_shards[1].State.Staging.Area);
    }

    [Theory]
    [InlineData("append", true)]
    [InlineData("release", false)]
    public void Target_drops_the_copy_of_a_silent_source_unless_it_is_sealed(string lastStep, bool isDropped)
    {
        _shards.Do<ShardMove>(0, Slot, 1);
        _shards.Settle();
        var isSilent = false;
        _shards.Delivers = call => !(isSilent |= TestDeployment.NameOf(call) == lastStep) || TestDeployment.NameOf(call) == "discard";
        _shards.Do<ShardMove>(0, Slot, 2);
        _shards.RunUntil(() => isSilent);

        var end = _shards[2].Timestamp + 12_000;
        _shards.RunUntil(() => _shards[2].Timestamp > end);

        Assert.Equal(isDropped, _shards[2].State.Staging.Area is null);
        _shards.Delivers = static _ => true;
        _shards.Settle();
        Assert.Equal("10000", _shards[2].Do("STRLEN", "{a}"));
    }

    [Fact]
    public void Copy_ends_as_soon_as_the_plan_has_changed()
    {
        _shards.Do<ShardMove>(0, Slot, 1);
        _shards.RunUntil(() => _shards.Calls.Contains("append"));

        _shards.Do<ShardMove>(0, Slot, 0);
        _shards.Settle();

        Assert.DoesNotContain("freeze", _shards.Calls);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Removal_is_cancelled_by_a_stop_or_by_a_move_to_the_shard(bool stops)
    {
        _shards.Do<ShardMove>(0, Slot, 1);
        _shards.Settle();
        _shards.Do<ShardRemove>(0, 1);

        Assert.Equal("OK", stops ? _shards.Do<ShardStop>(0) : _shards.Do<ShardMove>(0, Slot, 1));
        _shards.Settle();

        Assert.Equal((false, "10000"), (_shards.Shard(1).Listing.IsRemoved, _shards[1].Do("STRLEN", "{a}")));
    }

    [Fact]
    public void Slots_stay_if_their_target_has_left_before_it_learned_that_its_removal_was_cancelled()
    {
        _shards.Do<ShardRemove>(0, 1);
        _shards.RunUntil(() => _shards.Shard(1).Directory.Plan.Draining.Contains(1));
        _shards.Do<ShardLeave>(1);

        Assert.Equal("OK", _shards.Do<ShardMove>(0, Slot, 1));
        _shards.Settle();

        Assert.Equal(HashSlot.Count, _shards.Shard(0).Owned.Count);
    }

    [Theory]
    [InlineData(1, 5, "elsewhere", true)] // The same cluster, whose servers have changed.
    [InlineData(7, 5, "peer1", true)] // Recovered at its address.
    [InlineData(7, 5, "elsewhere", false)] // A recovered copy.
    [InlineData(7, 0, "peer1", false)] // Replaced by a store at the same address.
    public void Store_with_another_cluster_id_is_recognized_only_if_it_is_newer_and_at_a_listed_address(
        int cluster, long version, string host, bool expected)
    {
        var (directory, listed) = (TestShards.Directory(2), TestShards.Listing(1));
        var own = new ShardListing(TestShards.Listing(cluster).Cluster, [listed.Primary with { PeerHost = host }]) { Version = version };

        Assert.Equal(expected, new ShardState(1, directory.With(1, own)).IsRecognizedBy(directory, own.Cluster));
    }

    [Fact]
    public void Last_shard_becomes_a_plain_store_once_cluster_mode_is_off_and_founds_another_deployment_later()
    {
        var (deployment, before) = (_shards.Shard(0).Directory.Deployment, _shards.Shard(1).Directory);
        _shards.Do<ShardRemove>(0, 1);
        _shards.Settle();
        Assert.StartsWith("-TRYAGAIN", _shards.Do<ShardDissolve>(0), StringComparison.Ordinal);
        _shards.Do<ShardRemove>(0, 2);
        _shards.RunUntil(() => _shards.Shard(0).Directory.Members.Count() == 1);

        _shards.IsClusterModeOff = true;
        _shards.RunUntil(() => _shards[0].State.Shard is null);
        _shards.Reload(0);

        Assert.Equal(("OK", "0"), (_shards[0].Do("SWAPDB", "0", "1"), _shards[0].Do("EXISTS", "{a}")));
        _shards.Do<ShardCreate>(0, ShardEncoder.Encode(TestShards.Listing(0)));
        Assert.NotEqual(deployment, _shards.Shard(0).Directory.Deployment);
        Assert.Equal("-ERR this shard belongs to another deployment", _shards.Do<ShardLearn>(0, ShardEncoder.Encode(before)));
    }

    [Fact]
    public void Detached_shard_serves_all_slots_without_the_keys_that_it_has_released()
    {
        _shards.Route("SET b stays");
        _shards.Delivers = static call => TestDeployment.NameOf(call) != "purge";
        _shards.Do<ShardMove>(0, Slot, 1);
        _shards.RunUntil(() => _shards.Shard(1).Owned.Contains(Slot));

        _shards[0].State.Detach();
        _shards[0].Reload();

        Assert.Equal("[nil, stays]", _shards[0].Do("MGET", "{a}", "b"));
    }
}
