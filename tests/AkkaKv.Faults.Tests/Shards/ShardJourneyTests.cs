using AkkaKv.Faults.Tests.Clients;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Shards;

[Collection(nameof(Alone))]
public sealed class ShardJourneyTests(ITestOutputHelper output)
{
    [HeavyFact]
    public async Task Store_grows_to_three_shards_and_shrinks_to_two_while_leaders_are_killed()
    {
        using var journey = new ShardJourney(new ShardJourneyOptions(ShardJourney.KeysMin) { Pace = Pace.OfTests }, output.WriteLine);
        await journey.RunAsync();
    }
}
