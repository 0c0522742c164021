namespace AkkaKv.Simulation;

/// <summary>Whatever a minority of the servers and the singleton do, the healthy majority keeps committing writes (I12, I13).</summary>
public sealed class AvailabilityTests
{
    [Theory]
    [InlineData(3, 16, 150)]
    [InlineData(5, 6, 50)]
    public void Healthy_majority_commits_writes_within_a_bound(int servers, int usual, int inLongRun)
    {
        var schedules = LongRun.Count(usual, inLongRun);
        var (preVotes, handOvers) = (0, 0);
        Schedules.AssertAllPass(1, schedules, new() { Servers = servers, SickMinority = true }, cluster =>
        {
            preVotes += cluster.Availability!.Takeovers.PreVotes;
            handOvers += cluster.Availability.Takeovers.HandOvers;
        });

        Assert.True(preVotes > schedules && handOvers > schedules / 2, $"Only {preVotes} pre-votes and {handOvers} hand-overs");
    }
}
