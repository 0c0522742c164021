using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Archives;

[Collection(nameof(Alone))]
public sealed class ArchiveJourneyTests(ITestOutputHelper output)
{
    [HeavyFact]
    public async Task Recovery_points_match_the_clients_record_and_a_lost_site_loses_seconds()
    {
        using var journey = new ArchiveJourney(release: null, output.WriteLine);
        await journey.RunAsync();
    }
}
