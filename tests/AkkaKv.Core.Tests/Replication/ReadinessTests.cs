namespace AkkaKv.Core.Tests.Replication;

public sealed class ReadinessTests
{
    [Fact]
    public void New_cluster_is_ready_before_the_retry_interval()
    {
        var cluster = new TestCluster { Latency = TimeSpan.FromMilliseconds(1) };
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[0].Lead();
        cluster.Run((int)cluster.Settings(new ReplicaId(0)).RetryInterval.TotalMilliseconds - 50);
        Assert.All(cluster.Servers, static server => Assert.True(server.Replica!.Status.Ready));
    }

    [Fact]
    public void Isolated_leader_is_not_ready()
    {
        var cluster = TestCluster.Running();
        cluster.Run(300);
        Assert.True(cluster.Servers[0].Replica!.Status.Ready);

        cluster.Isolate(0);
        cluster.Run(600);
        Assert.False(cluster.Servers[0].Replica!.Status.Ready);

        cluster.Heal();
        cluster.Run(600);
        Assert.True(cluster.Servers[0].Replica!.Status.Ready);
    }

    [Fact]
    public void Write_at_an_isolated_leader_fails_as_not_executed()
    {
        var cluster = TestCluster.Running();
        cluster.Put(0, "key", "before");
        cluster.Run(300);
        cluster.Isolate(0);
        for (var i = 0; cluster.Servers[0].Replica!.Status.Ready; i++)
        {
            Assert.InRange(i, 0, 600);
            cluster.Run(1);
        }

        var alone = cluster.Put(0, "key", "alone");
        cluster.Run(6_000);
        Assert.Equal(ReplyStatus.NoReplicas, alone.Status);

        cluster.Heal();
        cluster.Run(3_000);
        var after = cluster.Put(0, "key", "after");
        cluster.Run(1_000);
        Assert.Equal(ReplyStatus.Committed, after.Status);
    }

    /// <summary>The new leader makes contact at once, but must wait for the old leases to expire.</summary>
    [Fact]
    public void No_server_is_ready_before_the_new_leader_commits()
    {
        var cluster = TestCluster.Running();
        cluster.Run(300);
        cluster.Servers[0].Kill();
        cluster.Servers[1].Lead();
        var heard = 0;
        while (!cluster.Servers[1..].Any(static server => server.Replica!.Status is { Ready: true, Leader.Ordinal: 1 }))
        {
            Assert.InRange(heard, 0, 1_000);
            cluster.Run(1);
            if (cluster.Servers[2].Replica!.Status.Leader?.Ordinal == 1) heard++;
        }

        Assert.True(heard > 100, $"ready after {heard} ms under the new leader");
        Assert.NotEqual(LogIndex.Zero, cluster.Servers[1].Leader!.CommitIndex);
    }

    /// <summary>The status is read right after the pause, before the replica has processed anything.</summary>
    [Fact]
    public void Paused_server_is_not_ready()
    {
        var cluster = TestCluster.Running();
        cluster.Run(300);

        cluster.Clock.Now += TimeSpan.FromSeconds(3);

        Assert.All(cluster.Servers, static server => Assert.False(server.Replica!.Status.Ready));
    }
}
