using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests what clients see when the wall clocks of all servers are wrong, and are then corrected (rule R14).</summary>
[Trait("Speed", "Slow")]
public sealed class WrongClockTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Theory]
    [InlineData(1, 86_400)]
    [InlineData(3, 86_400)]
    [InlineData(3, 2)]
    public void Jump_that_is_undone_within_a_minute_has_no_effect(int servers, int seconds)
    {
        var cluster = TestCluster.Running(servers);
        cluster.Submit(0, static writer => writer.Add("SET", "key", "v", "EX", "3600"));

        SetClocks(cluster, TimeSpan.FromSeconds(seconds), forMilliseconds: 60_000);
        Assert.InRange(AheadOfTrueTime(cluster), -10, 10);
        SetClocks(cluster, TimeSpan.Zero, forMilliseconds: 10_000);

        Assert.InRange(AheadOfTrueTime(cluster), -10, 10);
        Assert.Equal(("v", 0), (cluster.LocalGet(0, "key"), cluster.Servers[0].Replica!.State.Parts.ClockLead.Value));
        Assert.All(cluster.Servers, static server => Assert.True(Assert.Single(server.Notices.OfType<Notice.ClockSkewed>()).IsRecentStep));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(-2)]
    public void Each_jump_has_its_own_minute(int firstSeconds)
    {
        var (cluster, first) = (TestCluster.Running(1), TimeSpan.FromSeconds(firstSeconds));

        SetClocks(cluster, first, forMilliseconds: 55_000);
        SetClocks(cluster, first + Day, forMilliseconds: 30_000);
        SetClocks(cluster, first, forMilliseconds: 70_000);

        Assert.InRange(AheadOfTrueTime(cluster), -2_010, 2_010);
    }

    [Fact]
    public void One_wrong_clock_does_not_expire_keys_at_a_restart_while_the_time_has_a_lead()
    {
        var cluster = TestCluster.Running();
        cluster.Submit(0, static writer => writer.Add("SET", "key", "v", "EX", "3600"));
        SetClocks(cluster, TimeSpan.FromMinutes(-5), forMilliseconds: 1_000);

        Array.ForEach(cluster.Servers, static server => server.Kill());
        cluster.Servers[2].Clock.Ahead = 400 * Day;
        Array.ForEach(cluster.Servers, static server => server.Start());
        cluster.Servers[2].Lead();
        cluster.Run(5_000);

        Assert.Equal("v", cluster.LocalGet(0, "key"));
    }

    [Fact]
    public void Jump_that_lasts_is_followed_and_its_correction_is_reported_without_blaming_a_clock()
    {
        var cluster = TestCluster.Running();
        SetClocks(cluster, Day, forMilliseconds: 70_000);
        Assert.InRange(AheadOfTrueTime(cluster), 86_399_000, 86_401_000);
        Array.ForEach(cluster.Servers, static server => server.Notices.Clear());

        SetClocks(cluster, TimeSpan.Zero, forMilliseconds: 5_000);

        Assert.All(cluster.Servers, static server => Assert.InRange(server.Replica!.Status.ClockLead.TotalSeconds, 86_399, 86_401));
        Assert.All(cluster.Servers, static server => Assert.Empty(server.Notices.OfType<Notice.ClockSkewed>()));
    }

    [Fact]
    public void Logged_lead_follows_the_clocks_of_the_majority_back_to_zero()
    {
        var cluster = TestCluster.Running();
        cluster.Servers[1].Clock.Ahead = -Day;
        Assert.Equal(0, LeadOfWrite(afterMilliseconds: 500));

        SetClocks(cluster, TimeSpan.FromSeconds(-1.2), forMilliseconds: 0);
        Assert.InRange(LeadOfWrite(afterMilliseconds: 500), 1_100, 1_300);
        Assert.Equal(0, LeadOfWrite(afterMilliseconds: 75_000));

        long LeadOfWrite(int afterMilliseconds)
        {
            cluster.Run(afterMilliseconds);
            var reply = cluster.Put(1, "key", "v");
            cluster.Run(20);
            Assert.Equal(ReplyStatus.Committed, reply.Status);
            return cluster.Servers[1].Replica!.State.Parts.ClockLead.Value;
        }
    }

    private static void SetClocks(TestCluster cluster, TimeSpan ahead, int forMilliseconds)
    {
        foreach (var server in cluster.Servers) server.Clock.Ahead = ahead;
        cluster.Run(forMilliseconds);
    }

    private static long AheadOfTrueTime(TestCluster cluster) =>
        (cluster.Servers[0].Replica!.UnixMicroseconds / 1000) - cluster.Clock.UnixMilliseconds;
}
