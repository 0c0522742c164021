using AkkaKv.Faults.Tests.Clients;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Membership;

/// <summary>Tests rules M1 to M10 with real servers.</summary>
[Collection(nameof(Alone))]
public sealed class MembershipJourneyTests(ITestOutputHelper output)
{
    [HeavyTheory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Cluster_grows_to_five_and_ends_on_three_new_servers_without_losing_or_doubling_a_write(bool killsLeader) =>
        MembershipJourney.RunAsync(killsLeader, release: null, Pace.OfTests, output.WriteLine);
}
