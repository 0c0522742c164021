namespace AkkaKv.Simulation;

/// <summary>Servers come and go under faults. No write is lost or doubled, no read is stale, and every change completes.</summary>
public sealed class MembershipScheduleTests
{
    [HeavyTheory]
    [InlineData(1, 12, 80)]
    [InlineData(3, 20, 160)]
    public void No_schedule_with_changing_servers_violates_an_invariant(int founders, int usual, int inLongRun)
    {
        var schedules = LongRun.Count(usual, inLongRun);
        var (versions, withoutFounders) = (0L, 0);
        Schedules.AssertAllPass(1, schedules, new() { Founders = founders }, cluster =>
        {
            versions += cluster.Roster.Version;
            withoutFounders += cluster.Roster.Members.All(member => member.Id > founders) ? 1 : 0;
        });

        Assert.True(versions > 4 * schedules, $"Too little coverage: only {versions} rosters were committed");
        Assert.True(withoutFounders > schedules / 10, $"Too little coverage: only {withoutFounders} clusters replaced all their founders");
    }
}
