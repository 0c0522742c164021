using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.Scenarios;

namespace AkkaKv.Simulation.Tiering;

/// <summary>Runs the <see cref="LivenessSchedule"/>, and checks when a server with tiering takes checkpoints.</summary>
public sealed class LivenessTests
{
    private const int Seeds = 9;

    [HeavyFact]
    public void Deletions_are_applied_and_free_the_disks_whatever_has_happened_before()
    {
        var events = new SortedSet<string>();
        for (var seed = 1UL; seed <= (ulong)LongRun.Count(Seeds, 300); seed++)
        {
            var schedule = new LivenessSchedule(seed, Mutant.None);
            if (Record.Exception(schedule.Run) is { } failure) Assert.Fail($"Seed {seed}: {failure}");
            events.UnionWith(schedule.Events);
        }

        string[] expected = ["backup ended", "EVAL Committed", "EXPIRE Committed", "LPOP Committed", "LPOP DiskFull"];
        Assert.Empty(expected.Except(events));
        Assert.DoesNotContain("EXPIRE DiskFull", events);
    }

    [HeavyFact]
    public void Deletions_are_applied_when_no_checkpoint_fits()
    {
        new LivenessSchedule(seed: 1, Mutant.None).RunWithoutSpace();

        var mutant = With(new MutantRules { HoldsDeletionsBack = true });
        AssertWaitsForEver(new LivenessSchedule(seed: 1, mutant).RunWithoutSpace, "Checkpoint");
    }

    [HeavyFact]
    public void Mutant_that_waits_for_a_stalled_backup_is_caught() =>
        AssertWaitsForEver(new LivenessSchedule(seed: 6, With(new MutantRules { WaitsForReaders = true })).Run, "DiskSpace");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Changes_of_data_that_fits_into_memory_cause_no_checkpoint(bool isMutant)
    {
        const int Keys = 35;
        var plan = LivenessSchedule.PlanFor(servers: 1) with { EntriesPerSnapshot = int.MaxValue };
        var driver = new ScenarioDriver(With(new MutantRules { CheckpointsDataThatFits = isMutant }), plan);
        driver.Servers[0].Tiering.FixedMode = TieringMode.KeepsBusy;
        driver.Begin(0);
        driver.Run(2_000);
        var before = driver.Cluster.Snapshots;

        for (var write = 0; write < 10 * Keys; write++) driver.Execute(0, "SETBIT", $"seen{write % Keys}", $"{80_000 - write}", "1");
        driver.Run(1_000);

        Assert.Equal(isMutant, driver.Cluster.Snapshots > before);
    }

    private static void AssertWaitsForEver(Action run, string wait)
    {
        var message = Assert.Throws<SafetyViolationException>(run).Message;
        Assert.True(message.StartsWith("R38: a deletion", StringComparison.Ordinal) && message.Contains(wait), message);
    }

    private static Mutant With(MutantRules rules) => new("liveness") { Rules = (_, _) => rules };
}
