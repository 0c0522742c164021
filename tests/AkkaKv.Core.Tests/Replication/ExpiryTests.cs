using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests that keys expire at the same point for the clients of all servers (rule R14).</summary>
[Trait("Speed", "Slow")]
public sealed class ExpiryTests
{
    [Fact]
    public void No_read_returns_any_of_thousands_of_keys_that_expired_at_once()
    {
        const int Keys = 10_000;
        var cluster = TestCluster.Running();
        var replies = Enumerable.Range(0, 10).Select(part => cluster.Submit(1, writer =>
        {
            for (var i = part; i < Keys; i += 10) writer.Add("SET", $"k{i}", "v", "PX", "300");
        })).ToList();
        cluster.Run(100);
        Assert.All(replies, static reply => Assert.Equal(ReplyStatus.Committed, reply.Status));
        Assert.Equal("v", cluster.LocalGet(2, "k7"));

        // Removing the keys takes many entries, but the timestamp of the first expires them all.
        cluster.Latency = TimeSpan.FromMilliseconds(5);
        cluster.Run(220);
        Assert.InRange(cluster.Servers[2].Replica!.State.Count, 1, Keys);
        for (var ordinal = 0; ordinal < 3; ordinal++)
        {
            for (var i = 0; i < Keys; i += 7) Assert.Equal("(none)", cluster.LocalGet(ordinal, $"k{i}"));
        }

        cluster.Run(1000);
        Assert.All(cluster.Servers, static server => Assert.Equal(0, server.Replica!.State.Count));
    }

    /// <summary>A key with a three-second TTL lives for three seconds at every server, across two failovers.</summary>
    [Theory]
    [InlineData(24)]
    [InlineData(-24)]
    public void Leader_with_a_skewed_clock_does_not_change_key_lifetimes(int hours)
    {
        var cluster = TestCluster.Running();
        cluster.Servers[1].Clock.Ahead = TimeSpan.FromHours(hours);
        cluster.Put(0, "other", "v");
        var before = WriteExpiring(cluster, "before", seconds: 3);
        cluster.Run(1000);
        cluster.Servers[0].Kill();
        cluster.Servers[1].Lead();
        cluster.Run(600);
        var during = WriteExpiring(cluster, "during", seconds: 3);
        cluster.Run(400);
        cluster.Servers[1].Kill();
        cluster.Servers[0].Start();
        cluster.Servers[2].Lead();
        cluster.Run(600);
        Assert.InRange(before() + during(), 2, 2);

        cluster.Run(500);
        Assert.InRange(before(), 0, 0);
        Assert.InRange(during(), 1, 1);
        cluster.Run(1600);
        Assert.InRange(during(), 0, 0);
    }

    [Theory]
    [InlineData(24)]
    [InlineData(-24)]
    public void Restarted_cluster_follows_the_wall_clocks_that_agree(int hours)
    {
        var cluster = TestCluster.Running();
        cluster.Servers[0].Clock.Ahead = TimeSpan.FromHours(hours);
        cluster.Put(0, "k", "v");
        cluster.Run(100);
        foreach (var server in cluster.Servers) server.Kill();
        cluster.Run(60_000);
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[0].Lead();
        cluster.Run(1000);

        foreach (var server in cluster.Servers)
            Assert.InRange((server.Replica!.UnixMicroseconds / 1000) - cluster.Clock.UnixMilliseconds, -10, 10);
    }

    [Fact]
    public void Clock_skew_and_recovery_are_each_reported_once()
    {
        var cluster = TestCluster.Running();
        cluster.Run(3000);
        cluster.Servers[0].Clock.Ahead = TimeSpan.FromDays(1);
        cluster.Run(10_000);
        var skew = Assert.Single(cluster.Servers[0].Notices.OfType<Notice.ClockSkewed>());
        Assert.InRange(skew.Ahead.TotalSeconds, 86_399, 86_401);

        cluster.Servers[0].Clock.Ahead = default;
        cluster.Run(10_000);
        Assert.Single(cluster.Servers[0].Notices.OfType<Notice.ClockSkewed>());
        Assert.Single(cluster.Servers[0].Notices.OfType<Notice.ClockRecovered>());
        Assert.DoesNotContain(cluster.Servers.Skip(1), static server => server.Notices.OfType<Notice.ClockSkewed>().Any());
    }

    [Theory]
    [InlineData(30)]
    [InlineData(90)]
    [InlineData(4000)]
    public void Paused_server_keeps_cluster_time_and_reports_no_skew(int seconds)
    {
        var cluster = TestCluster.Running();
        var frozen = cluster.Servers[2];
        var waiting = new List<(ReplicaId From, Outgoing Outgoing)>();
        cluster.Drops = (from, outgoing) =>
        {
            if (outgoing.To == frozen.Id && outgoing.Message is Message.Heartbeat) waiting.Add((from, outgoing));
            return outgoing.To == frozen.Id || from == frozen.Id;
        };
        cluster.Run(3000);
        cluster.Drops = (from, outgoing) => outgoing.To == frozen.Id || from == frozen.Id;
        cluster.Run((seconds * 1000) - 3000);

        foreach (var (from, outgoing) in waiting)
        {
            frozen.Step(from, outgoing);
            Assert.InRange((frozen.Replica!.UnixMicroseconds / 1000) - cluster.Clock.UnixMilliseconds, -200, 10);
        }

        cluster.Run(3000); // The server stays disconnected for a while.
        cluster.Heal();
        cluster.Run(3000);
        Assert.NotEmpty(waiting);
        Assert.Empty(frozen.Notices.OfType<Notice.ClockSkewed>());
    }

    /// <summary>
    /// Writes a key. The returned function gives 1 if all running servers have it and 0 if none does, and fails otherwise.
    /// </summary>
    private static Func<int> WriteExpiring(TestCluster cluster, string key, int seconds)
    {
        var reply = cluster.Submit(2, writer => writer.Add("SET", key, "v", "EX", $"{seconds}"));
        cluster.Run(20);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
        return () =>
        {
            var answers = cluster.Servers.Where(static server => server.IsRunning)
                .Select(server => cluster.Get(server.Id.Ordinal, key)).ToList();
            cluster.Run(10);
            return Assert.Single(answers.Select(static read => read.Value).Distinct()) == "v" ? 1 : 0;
        };
    }
}
