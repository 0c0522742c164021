using AkkaKv.Core;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;
using Xunit.Abstractions;

namespace AkkaKv.Simulation;

/// <summary>Tests the checkers themselves: with any one rule broken, the ordinary schedules must find the expected violation.</summary>
public sealed class MutantTests(ITestOutputHelper output)
{
    public static TheoryData<string> MutantsOfRandomSchedules =>
    [
        .. from mutant in MutantCatalog.All
           where !ScenarioTests.HasScenario(mutant) || mutant.Name == StandbyMutants.NoVotes
           select mutant.Name,
    ];

    [HeavyTheory]
    [MemberData(nameof(MutantsOfRandomSchedules))]
    public void Mutant_is_caught_by_a_random_schedule_that_the_product_passes(string name)
    {
        var mutant = MutantCatalog.All.Single(mutant => mutant.Name == name);
        Assert.True(mutant.Violation is not null, "A mutant without a scenario must name its violation");

        var (seed, report) = MutantSearch.Run(mutant, mutant.FirstSeed);

        Assert.True(seed is not null, report);
        output.WriteLine(report);
        var product = Mutant.None with { AdjustPlan = mutant.AdjustPlan };
        var failure = Schedules.Run(Schedules.Create(seed.Value, new() { Mutant = product }));
        Assert.True(failure is null, $"seed {seed} also fails without the bug: {failure}");
    }

    [Fact]
    public void Only_the_expected_violation_catches_a_mutant()
    {
        var mutant = new Mutant("any", "I6|stale read");

        Assert.True(mutant.IsCaughtBy(new SafetyViolationException("stale read at 5")));
        Assert.False(mutant.IsCaughtBy(new SafetyViolationException("liveness: no stale read")));
        Assert.False(mutant.IsCaughtBy(new InvariantException("Fits(plan)")));
        Assert.False(mutant.IsCaughtBy(new InvalidOperationException("I6")));
    }
}
