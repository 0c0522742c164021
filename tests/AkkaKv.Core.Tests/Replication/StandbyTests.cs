using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Standby leaders (R29) and the hand-over to the singleton (R30). Server 1 starts as the leader under the singleton.</summary>
public sealed class StandbyTests
{
    private readonly TestCluster _cluster = TestCluster.Running();

    public StandbyTests()
    {
        foreach (var server in _cluster.Servers[1..]) server.StartStandby();
        _cluster.Run(100);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Oldest_standby_replaces_a_vanished_leader_within_the_lease_wait(int oldest)
    {
        _cluster.Servers[oldest].Leader!.OnRank(1);
        _cluster.Servers[3 - oldest].Leader!.OnRank(2);
        _cluster.Isolate(0);
        var reply = _cluster.Put(2, "k", "v");
        _cluster.Run(505);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
        Assert.Equal(oldest, LeaderOf(2));
    }

    [Fact]
    public void Leader_that_sends_but_receives_nothing_is_replaced()
    {
        _cluster.Drops = static (from, outgoing) => from.Ordinal != 0 && outgoing.To.Ordinal == 0;
        var reply = _cluster.Put(2, "k", "v");
        _cluster.Run(1_050);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
    }

    [Fact]
    public void Server_that_is_cut_off_from_the_leader_changes_no_epoch_and_is_diagnosed()
    {
        var epoch = _cluster.Servers[0].Leader!.Epoch;
        _cluster.Drops = static (from, outgoing) => from.Ordinal + outgoing.To.Ordinal == 1;
        _cluster.Run(10_000);
        Assert.Equal(PeerCondition.CutOff, _cluster.Servers[2].Replica!.Status.Peers[1].Condition);

        _cluster.Isolate(1);
        _cluster.Run(2_000);
        Assert.Equal(PeerCondition.Unreachable, _cluster.Servers[2].Replica!.Status.Peers[1].Condition);

        _cluster.Heal();
        _cluster.Run(3_000);
        Assert.All(_cluster.Servers, server => Assert.Equal(epoch, server.Storage.Promised));
    }

    [Fact]
    public void Candidate_whose_disk_hangs_on_its_promise_does_not_hold_up_the_next_and_is_diagnosed()
    {
        _cluster.Servers[1].DiskHangs = true;
        _cluster.Servers[0].StandDown();
        var reply = _cluster.Put(2, "k", "v");
        _cluster.Run(505);
        Assert.Equal(ReplyStatus.Committed, reply.Status);

        _cluster.Run(500);
        Assert.Equal(2, LeaderOf(2));
        Assert.Equal(PeerCondition.DiskStalled, _cluster.Servers[2].Replica!.Status.Peers[1].Condition);
    }

    [Fact]
    public void Stalled_disks_of_a_majority_cause_no_takeover()
    {
        var epoch = _cluster.Servers[0].Leader!.Epoch;
        _cluster.Servers[1].DiskHangs = _cluster.Servers[2].DiskHangs = true;
        var reply = _cluster.Put(0, "k", "v");
        _cluster.Run(3_000);
        _cluster.Servers[1].DiskHangs = _cluster.Servers[2].DiskHangs = false;
        _cluster.Run(1_000);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
        Assert.All(_cluster.Servers, server => Assert.Equal(epoch, server.Storage.Promised));
    }

    [Fact]
    public void Leader_whose_disk_hangs_makes_way_and_returns_when_the_disk_recovers()
    {
        _cluster.Servers[0].DiskHangs = true;
        _cluster.Put(1, "k", "v");
        _cluster.Run(20_000);
        Assert.Equal(1, LeaderOf(2));

        _cluster.Servers[0].DiskHangs = false;
        _cluster.Run(8_000);
        Assert.Equal(0, LeaderOf(2));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(30)]
    public void Standby_hands_over_with_a_long_lease(int seconds)
    {
        var cluster = TestCluster.Running(configure: settings => settings with { Lease = TimeSpan.FromSeconds(seconds) });
        cluster.Servers[0].Leader!.OnSingleton(isHere: false);
        cluster.Servers[1].StartStandby();
        cluster.Servers[1].Leader!.OnSingleton(isHere: true);

        cluster.Run((seconds + 5) * 1_000);

        Assert.Equal(LeaderPhase.Leading, cluster.Servers[1].Leader!.Phase);
    }

    [Fact]
    public void Standby_hands_over_without_a_lease_wait_and_later_after_each_failure()
    {
        var waits = new List<int>();
        for (var round = 0; round < 3; round++)
        {
            _cluster.Isolate(0);
            _cluster.Run(3_000);
            Assert.True(_cluster.Servers[2].Replica!.Status.IsLeaderStandby);

            _cluster.Heal();
            var waited = 0;
            for (; LeaderOf(2) != 0 && waited < 60_000; waited += 20)
            {
                var reply = _cluster.Put(2, "k", "v");
                _cluster.Run(20);
                if (waited > 1_000) Assert.Equal(ReplyStatus.Committed, reply.Status);
            }

            waits.Add(waited / 1_000);
        }

        Assert.Collection(
            waits, static wait => Assert.InRange(wait, 3, 4), static wait => Assert.InRange(wait, 6, 7),
            static wait => Assert.InRange(wait, 12, 13));
    }

    [Fact]
    public void Singleton_beside_a_dead_server_waits_longer_for_the_leadership()
    {
        _cluster.Servers[0].Kill();
        _cluster.Run(1_000);
        _cluster.Servers[2].Leader!.OnSingleton(isHere: true);
        _cluster.Run(14_000);
        Assert.Equal(1, LeaderOf(2));

        _cluster.Run(2_000);
        Assert.Equal(2, LeaderOf(2));
    }

    [Fact]
    public void Second_singleton_does_not_displace_the_first()
    {
        var epoch = _cluster.Servers[0].Leader!.Epoch;
        _cluster.Servers[1].Leader!.OnSingleton(isHere: true);
        _cluster.Run(30_000);

        Assert.Equal(epoch, _cluster.Servers[2].Storage.Promised);
    }

    private int? LeaderOf(int ordinal) => _cluster.Servers[ordinal].Replica!.Status.Leader?.Ordinal;
}
