using AkkaKv.Core;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;

namespace AkkaKv.Simulation;

/// <summary>Tests the checkers themselves: with any one rule broken, the ordinary schedules must find a violation.</summary>
public sealed class MutantTests
{
    public static TheoryData<string> MutantsOfRandomSchedules =>
    [
        .. from mutant in MutantCatalog.All
           where !ScenarioTests.HasScenario(mutant) || (LongRun.IsOn && mutant.Name == StandbyMutants.NoVotes)
           select mutant.Name,
    ];

    [Theory]
    [MemberData(nameof(MutantsOfRandomSchedules))]
    public void Mutant_is_caught_by_a_random_schedule(string name)
    {
        var mutant = MutantCatalog.All.Single(mutant => mutant.Name == name);

        var (_, failure) = Schedules.FindCatchingSeed(mutant, mutant.FirstSeed);

        Assert.NotNull(failure);
        Assert.True(failure is SafetyViolationException or InvariantException, failure.ToString());
    }
}
