using AkkaKv.Core;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;

namespace AkkaKv.Simulation;

/// <summary>Tests the checkers themselves: with any one rule broken, the ordinary schedules must find a violation.</summary>
public sealed class MutantTests
{
    public static TheoryData<string> MutantsWithSeed =>
        [.. MutantCatalog.All.Where(static mutant => mutant.CatchingSeed is not null).Select(static mutant => mutant.Name)];

    [Theory]
    [MemberData(nameof(MutantsWithSeed))]
    public void Mutant_is_caught_by_its_recorded_seed(string name)
    {
        var mutant = MutantCatalog.All.Single(mutant => mutant.Name == name);

        var failure = Schedules.Run(Schedules.Create(mutant.CatchingSeed!.Value, mutant: mutant));

        Assert.NotNull(failure);
        Assert.True(failure is SafetyViolationException or InvariantException, failure.ToString());
    }

    [Fact]
    public void Every_mutant_has_a_seed_or_a_scenario_that_catches_it() =>
        Assert.All(MutantCatalog.All, static mutant =>
            Assert.True(mutant.CatchingSeed is not null || ScenarioTests.HasScenario(mutant), mutant.Name));
}
