using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Rule R14: when keys expire, for clients of all servers.</summary>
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

        // Removing them takes many entries; the first of them ends the time of all.
        cluster.Latency = TimeSpan.FromMilliseconds(5);
        cluster.Run(220);
        Assert.InRange(cluster.Servers[2].Replica!.State.Count, 1, Keys);
        for (var slot = 0; slot < 3; slot++)
        {
            for (var i = 0; i < Keys; i += 7) Assert.Equal("(none)", cluster.LocalGet(slot, $"k{i}"));
        }

        cluster.Run(1000);
        Assert.All(cluster.Servers, static server => Assert.Equal(0, server.Replica!.State.Count));
    }

    /// <summary>What a client of any server sees of a key that lives for three seconds, whoever leads meanwhile.</summary>
    [Theory]
    [InlineData(24)]
    [InlineData(-24)]
    public void A_leader_whose_clock_is_a_day_off_changes_no_lifetime(int hours)
    {
        var cluster = TestCluster.Running();
        cluster.Servers[1].Clock.Ahead = TimeSpan.FromHours(hours);
        cluster.Put(0, "other", "v");
        var before = Live(cluster, "before", seconds: 3);
        cluster.Run(1000);
        cluster.Servers[0].Kill();
        cluster.Servers[1].Lead();
        cluster.Run(600);
        var during = Live(cluster, "during", seconds: 3);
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
    public void A_cluster_that_starts_anew_goes_by_the_clocks_that_agree(int hours)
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
    public void A_server_says_once_that_its_clock_is_off_and_once_that_it_is_right()
    {
        var cluster = TestCluster.Running();
        cluster.Run(3000);
        cluster.Servers[0].Clock.Ahead = TimeSpan.FromDays(1);
        cluster.Run(10_000);
        var off = Assert.Single(cluster.Servers[0].Notices.OfType<Notice.ClockSkewed>());
        Assert.InRange(off.Ahead.TotalSeconds, 86_399, 86_401);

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
    public void A_server_that_stood_still_knows_the_time_and_finds_no_fault_with_its_clock(int seconds)
    {
        var cluster = TestCluster.Running();
        var frozen = cluster.Servers[2];
        var waiting = new List<(ReplicaId From, Outgoing Mail)>();
        cluster.Loses = (from, mail) =>
        {
            if (mail.To == frozen.Id && mail.Message is Message.Heartbeat) waiting.Add((from, mail));
            return mail.To == frozen.Id || from == frozen.Id;
        };
        cluster.Run(3000);
        cluster.Loses = (from, mail) => mail.To == frozen.Id || from == frozen.Id;
        cluster.Run((seconds * 1000) - 3000);

        foreach (var (from, mail) in waiting)
        {
            frozen.Step(from, mail);
            Assert.InRange((frozen.Replica!.UnixMicroseconds / 1000) - cluster.Clock.UnixMilliseconds, -200, 10);
        }

        cluster.Run(3000); // Until it is connected again.
        cluster.Heal();
        cluster.Run(3000);
        Assert.NotEmpty(waiting);
        Assert.Empty(frozen.Notices.OfType<Notice.ClockSkewed>());
    }

    /// <summary>Writes a key, and returns how many of the running servers still have it, which must agree.</summary>
    private static Func<int> Live(TestCluster cluster, string key, int seconds)
    {
        var reply = cluster.Submit(2, writer => writer.Add("SET", key, "v", "EX", $"{seconds}"));
        cluster.Run(20);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
        return () =>
        {
            var answers = cluster.Servers.Where(static server => server.IsRunning)
                .Select(server => cluster.Get(server.Id.Slot, key)).ToList();
            cluster.Run(10);
            return Assert.Single(answers.Select(static read => read.Value).Distinct()) == "v" ? 1 : 0;
        };
    }
}
