using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class ClusterTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public void Uninitialized_servers_bootstrap_a_cluster_and_replicate_writes(int servers)
    {
        var cluster = TestCluster.Running(servers);
        var reply = cluster.Put(servers - 1, "color", "blue");
        cluster.Run(100);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
        foreach (var server in cluster.Servers)
        {
            Assert.Equal(StoreMode.Voter, server.Storage.Mode);
            Assert.Equal("blue", cluster.LocalGet(server.Id.Ordinal, "color"));
        }
    }

    [Fact]
    public void Bootstrap_waits_until_every_server_has_replied()
    {
        var cluster = new TestCluster();
        cluster.Servers[0].Start();
        cluster.Servers[1].Start();
        cluster.Servers[0].Lead();
        cluster.Run(3000);
        Assert.All(cluster.Servers, static server => Assert.Equal(StoreMode.Blank, server.Storage.Mode));

        cluster.Servers[2].Start();
        cluster.Run(1000);
        Assert.Equal(LeaderPhase.Leading, cluster.Servers[0].Leader!.Phase);
    }

    [Fact]
    public void Interrupted_bootstrap_is_finished_by_another_leader()
    {
        var cluster = new TestCluster();
        foreach (var server in cluster.Servers) server.Start();
        cluster.Drops = static (_, outgoing) => outgoing.Message is Message.Promote && outgoing.To.Ordinal != 0;
        cluster.Servers[0].Lead();
        cluster.Run(50);
        Assert.Equal(StoreMode.Voter, cluster.Servers[0].Storage.Mode);
        Assert.Equal(StoreMode.Blank, cluster.Servers[1].Storage.Mode);

        cluster.Servers[0].Kill();
        cluster.Servers[0].Start();
        cluster.Heal();
        cluster.Servers[1].Lead();
        cluster.Run(1000);
        Assert.Equal(LeaderPhase.Leading, cluster.Servers[1].Leader!.Phase);
        Assert.All(cluster.Servers, static server => Assert.Equal(StoreMode.Voter, server.Storage.Mode));
    }

    [Fact]
    public void Failover_keeps_acknowledged_writes_and_executes_a_pending_write_once()
    {
        var cluster = TestCluster.Running();
        var before = cluster.Submit(1, static writer => writer.IncrementBy("n"u8, 1));
        cluster.Run(100);
        Assert.Equal(1, before.Integer);

        cluster.Servers[0].Kill();
        var during = cluster.Submit(1, static writer => writer.IncrementBy("n"u8, 1));
        cluster.Run(50);
        Assert.Null(during.Status);
        cluster.Servers[1].Lead();
        cluster.Run(700);

        Assert.Equal(2, during.Integer);
        var after = cluster.Get(2, "n");
        cluster.Run(100);
        Assert.Equal("2", after.Value);
    }

    [Fact]
    public void Uncommitted_write_of_a_dead_leader_is_completed_once_by_the_next_leader()
    {
        var cluster = TestCluster.Running();
        var first = cluster.Submit(1, static writer => writer.IncrementBy("n"u8, 1));
        cluster.Run(50);
        Assert.Equal(1, first.Integer);

        // Every replica gets the entry, but the leader receives no acknowledgement.
        cluster.Drops = static (_, outgoing) => outgoing.Message is Message.Acknowledged or Message.HeartbeatAcknowledged;
        var second = cluster.Submit(1, static writer => writer.IncrementBy("n"u8, 1));
        cluster.Run(10);
        Assert.Null(second.Status);
        cluster.Servers[0].Kill();
        cluster.Heal();
        cluster.Servers[2].Lead();
        cluster.Run(1000);
        Assert.Equal(2, second.Integer);

        var third = cluster.Submit(2, static writer => writer.IncrementBy("n"u8, 1));
        cluster.Run(100);
        Assert.Equal(3, third.Integer);
    }

    [Fact]
    public void New_leader_waits_for_the_lease_of_a_dead_server_to_expire()
    {
        var cluster = TestCluster.Running();
        cluster.Run(500);
        cluster.Servers[0].Kill();
        cluster.Servers[1].Lead();
        var reply = cluster.Put(1, "k", "v");
        cluster.Run(300);
        Assert.Null(reply.Status);
        cluster.Run(400);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
    }

    [Fact]
    public void Deposed_leader_yields_to_its_rival_and_returns_when_the_rival_dies()
    {
        var cluster = TestCluster.Running();
        cluster.Servers[1].Lead();
        cluster.Run(5000);
        Assert.Equal(LeaderPhase.Leading, cluster.Servers[1].Leader!.Phase);
        Assert.NotEqual(LeaderPhase.Leading, cluster.Servers[0].Leader!.Phase);

        cluster.Servers[1].Kill();
        cluster.Run(5000);
        Assert.Equal(LeaderPhase.Leading, cluster.Servers[0].Leader!.Phase);
    }

    [Fact]
    public void Unreachable_follower_delays_writes_only_until_its_lease_expires()
    {
        var cluster = TestCluster.Running();
        cluster.Isolate(2);
        var reply = cluster.Put(1, "k", "v");
        cluster.Run(200);
        Assert.Null(reply.Status);
        Assert.Equal("(none)", cluster.LocalGet(2, "k"));
        cluster.Run(400);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
        Assert.Null(cluster.LocalGet(2, "k"));

        cluster.Heal();
        cluster.Run(3000);
        Assert.Equal("v", cluster.LocalGet(2, "k"));
    }

    [Fact]
    public void Slow_disk_loses_its_lease_and_stops_delaying_writes()
    {
        var cluster = TestCluster.Running();
        cluster.Servers[2].DiskHangs = true;
        var reply = cluster.Put(1, "k", "v");
        cluster.Run(40);
        Assert.Null(reply.Status);
        cluster.Run(40);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
        Assert.Null(cluster.LocalGet(2, "k"));
        Assert.Contains(cluster.Servers[0].Notices, static notice => notice is Notice.HolderSuspended { Replica.Ordinal: 2 });

        cluster.Servers[2].DiskHangs = false;
        cluster.Run(4000);
        Assert.Equal("v", cluster.LocalGet(2, "k"));
    }

    [Fact]
    public void Slow_disk_delays_no_write_with_count_received()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { CountReceived = true });
        cluster.Servers[2].DiskHangs = true;
        var reply = cluster.Put(1, "k", "v");
        cluster.Run(5);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
        Assert.Equal("v", cluster.LocalGet(2, "k"));
    }

    [Fact]
    public void Killing_all_servers_loses_no_acknowledged_write()
    {
        var cluster = TestCluster.Running();
        var reply = cluster.Put(2, "k", "v");
        cluster.Run(100);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
        foreach (var server in cluster.Servers) server.Kill();
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[2].Lead();
        cluster.Run(1000);
        for (var ordinal = 0; ordinal < 3; ordinal++) Assert.Equal("v", cluster.LocalGet(ordinal, "k"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_server_that_missed_entries_catches_up_from_the_log_or_from_a_snapshot(bool snapshot)
    {
        var cluster = TestCluster.Running();
        cluster.Servers[2].Kill();
        for (var i = 0; i < 20; i++) cluster.Put(1, $"k{i}", new string('x', 10_000));
        cluster.Run(1000);
        if (snapshot)
        {
            // A new leader has no old entries in memory, and the snapshots remove them from disk.
            foreach (var ordinal in (int[])[0, 1])
            {
                cluster.Servers[ordinal].TakeSnapshot();
                cluster.Servers[ordinal].Kill();
                cluster.Servers[ordinal].Start();
            }
        }

        cluster.Servers[1].Lead();
        cluster.Run(1000);
        cluster.Servers[2].Start();
        cluster.Run(2000);
        Assert.Equal(snapshot, cluster.Servers[2].Notices.Exists(static notice => notice is Notice.SnapshotInstalled));
        Assert.Equal(new string('x', 10_000), cluster.LocalGet(2, "k19"));

        var reply = cluster.Put(2, "own", "v");
        cluster.Run(300);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
    }

    [Fact]
    public void Wiped_storage_is_seeded_and_votes_only_in_a_new_epoch()
    {
        var cluster = TestCluster.Running();
        cluster.Put(1, "k", "v");
        cluster.Run(100);
        cluster.Servers[2].Kill();
        cluster.Servers[2].Storage.Wipe(cluster.NewStoreId());
        cluster.Run(1000);
        var epoch = cluster.Servers[0].Leader!.Epoch;
        cluster.Servers[2].Start();
        cluster.Run(3000);

        Assert.True(epoch < cluster.Servers[0].Leader!.Epoch);
        Assert.Equal(StoreMode.Voter, cluster.Servers[2].Storage.Mode);
        Assert.Equal("v", cluster.LocalGet(2, "k"));
        Assert.Equal(cluster.Servers[2].Storage.Promised, cluster.Servers[0].Leader!.Epoch);
    }

    [Fact]
    public void Wiped_storage_is_not_seeded_while_another_server_is_down()
    {
        var cluster = TestCluster.Running();
        cluster.Servers[1].Kill();
        cluster.Servers[2].Kill();
        cluster.Servers[2].Storage.Wipe(cluster.NewStoreId());
        cluster.Servers[2].Start();
        cluster.Run(5000);
        Assert.Equal(StoreMode.Blank, cluster.Servers[2].Storage.Mode);
        cluster.Servers[1].Start();
        cluster.Run(5000);
        Assert.Equal(StoreMode.Voter, cluster.Servers[2].Storage.Mode);
    }

    [Fact]
    public void Singleton_on_wiped_storage_waits_until_a_standby_has_seeded_it()
    {
        var cluster = TestCluster.Running();
        cluster.Servers[0].Kill();
        cluster.Servers[0].Storage.Wipe(cluster.NewStoreId());
        cluster.Servers[0].Start();
        cluster.Servers[0].Lead();
        cluster.Run(1000);
        Assert.Equal(LeaderPhase.Bootstrapping, cluster.Servers[0].Leader!.Phase);
        Assert.Single(cluster.Servers[0].Notices, static notice => notice is Notice.OwnStorageUninitialized);

        cluster.Servers[1].StartStandby();
        cluster.Run(3000);
        Assert.Equal(StoreMode.Voter, cluster.Servers[0].Storage.Mode);
        cluster.Run(5000);
        Assert.Equal(LeaderPhase.Leading, cluster.Servers[0].Leader!.Phase);
    }

    [Fact]
    public void Second_leader_during_bootstrap_is_not_blocked_by_a_stale_inspection_of_its_storage()
    {
        var cluster = new TestCluster
        {
            Drops = static (from, outgoing) => outgoing is { To.Ordinal: 1, Message: Message.Inspected } && from.Ordinal != 1,
        };
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[1].Lead();
        cluster.Run(10);
        cluster.Servers[0].Lead();
        cluster.Run(500);
        cluster.Heal();
        cluster.Run(500);
        Assert.DoesNotContain(cluster.Servers[1].Notices, static notice => notice is Notice.OwnStorageUninitialized);
    }

    [Fact]
    public void Server_with_another_configuration_is_refused_with_a_notice()
    {
        var odd = 0UL;
        var cluster = new TestCluster(configure: settings => settings with { Configuration = settings.Self.Ordinal == 2 ? odd : 42 });
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[0].Lead();
        cluster.Run(1000);
        Assert.All(cluster.Servers, static server => Assert.Equal(StoreMode.Blank, server.Storage.Mode));
        Assert.Contains(cluster.Servers[0].Notices, static notice => notice is Notice.ConfigurationRefused { Other.Ordinal: 2 });
        Assert.Contains(cluster.Servers[2].Notices, static notice => notice is Notice.ConfigurationRefused { Other.Ordinal: 0 });
    }

    [Fact]
    public void Timed_out_requests_report_whether_they_may_have_been_executed()
    {
        var cluster = TestCluster.Running();
        cluster.Run(100);
        cluster.Put(1, "warm", "up");
        cluster.Run(100);
        cluster.Drops = static (from, outgoing) => from.Ordinal == 1 && outgoing.Message is Message.Forward;
        var sent = cluster.Put(1, "k", "v");
        cluster.Run(50);
        cluster.Servers[0].Kill();

        // Server 3 keeps asking for votes, but receives none.
        cluster.Drops = static (from, outgoing) => from.Ordinal == 1 && outgoing.Message is Message.Inspected;
        cluster.Servers[2].StartStandby();
        cluster.Run(500);
        var unsent = cluster.Put(1, "k", "v");
        var read = cluster.Get(1, "k");
        cluster.Run(6000);
        Assert.Equal(ReplyStatus.Uncertain, sent.Status);
        Assert.Equal(ReplyStatus.TryAgain, unsent.Status);
        Assert.Equal(ReplyStatus.TryAgain, read.Refusal);

        cluster.Servers[2].Kill();
        var alone = cluster.Put(1, "k", "v");
        cluster.Run(6000);
        Assert.Equal(ReplyStatus.NoReplicas, alone.Status);
    }

    [Fact]
    public void Uninitialized_server_replies_loading()
    {
        var cluster = new TestCluster();
        cluster.Servers[0].Start();
        Assert.Equal(ReplyStatus.Loading, cluster.Put(0, "k", "v").Status);
        Assert.Equal(ReplyStatus.Loading, cluster.Get(0, "k").Refusal);
    }

    [Fact]
    public void Read_index_mode_confirms_every_read_with_the_leader()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { Reads = ReadMode.ReadIndex });
        cluster.Put(1, "k", "v");
        cluster.Run(100);
        Assert.Null(cluster.LocalGet(0, "k"));
        var reads = Enumerable.Range(0, 3).Select(ordinal => cluster.Get(ordinal, "k")).ToArray();
        cluster.Run(5);
        Assert.All(reads, static read => Assert.Equal("v", read.Value));

        // An isolated leader confirms no read.
        cluster.Isolate(0);
        cluster.Servers[1].Lead();
        cluster.Run(1000);
        var stale = cluster.Get(0, "k");
        cluster.Put(1, "k", "w");
        cluster.Run(1000);
        Assert.Null(stale.Value);
        cluster.Heal();
        cluster.Run(3000);
        Assert.Equal("w", stale.Value);
    }

    [Fact]
    public void Key_expires_on_all_servers()
    {
        var cluster = TestCluster.Running();
        cluster.Submit(1, static writer => writer.Add("SET", "k", "v", "PX", "100"));
        cluster.Run(50);
        Assert.Equal("v", cluster.LocalGet(2, "k"));
        cluster.Run(100);
        for (var ordinal = 0; ordinal < 3; ordinal++) Assert.Equal("(none)", cluster.LocalGet(ordinal, "k"));
    }
}
