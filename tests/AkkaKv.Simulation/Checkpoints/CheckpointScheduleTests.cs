using System.Text.RegularExpressions;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>Tests that checkpoints, cleaning, imports and repairs keep every key under crashes and concurrent writes (rule R37).</summary>
public sealed class CheckpointScheduleTests
{
    private const int Rounds = 60;
    private const int UsualSeeds = 4;
    private const int SeedsPerMutant = 15;

    public static TheoryData<string> Mutants => [.. CheckpointMutant.All.Concat(TieringMutants.All).Select(static mutant => mutant.Name)];

    [Fact]
    public void Every_start_loads_the_state_of_its_checkpoint()
    {
        var events = new SortedSet<string>();
        string[] work = ["checkpoint", "second checkpoint", "import"];
        var expected = work.SelectMany(static name => (string[])[name, $"crash in {name}", $"full disk in {name}", "repair"]).ToList();
        foreach (var seed in LongRun.Seeds(1, UsualSeeds, 600, () => events.IsSupersetOf(expected)))
        {
            var schedule = new CheckpointSchedule((int)seed);

            var failure = Record.Exception(() => schedule.Run(Rounds));

            Assert.True(failure is null, $"seed {seed}: {failure}");
            events.UnionWith(schedule.Events);
        }

        Assert.Empty(expected.Except(events));
    }

    [Fact]
    public void Cold_values_change_no_reply_and_leave_no_file_behind()
    {
        var events = new SortedSet<string>();
        for (var seed = 1; seed <= LongRun.Count(5, 100); seed++)
        {
            var schedule = new CheckpointSchedule(seed, hasTiering: true);

            if (Record.Exception(() => schedule.Run(Rounds)) is { } failure) Assert.Fail($"seed {seed}: {failure}");

            events.UnionWith([.. schedule.Events, .. schedule.Tiering!.Events]);
        }

        string[] expected = ["on", "off", "drop", "promotion", "view", "damage", "crash in checkpoint", "full disk in checkpoint"];
        Assert.Empty(expected.Concat(["all preloaded", "some preloaded", "returned file"]).Except(events));
    }

    [HeavyTheory]
    [MemberData(nameof(Mutants))]
    public void Mutant_is_caught_by_one_of_these_schedules(string name)
    {
        var mutant = CheckpointMutant.All.Concat(TieringMutants.All).Single(mutant => mutant.Name == name);
        var (others, hasTiering) = (new List<string>(), TieringMutants.All.Contains(mutant));
        foreach (var seed in Enumerable.Range(1, SeedsPerMutant).Prepend(mutant.FirstSeed).Distinct())
        {
            if (Record.Exception(() => new CheckpointSchedule(seed, mutant, hasTiering).Run(Rounds)) is not { } failure) continue;
            if (Regex.IsMatch(failure.Message, mutant.Violation))
            {
                // The product must pass the same schedule. The tests above run the first ones.
                if (seed > UsualSeeds) new CheckpointSchedule(seed, hasTiering: hasTiering).Run(Rounds);
                return;
            }
            others.Add(failure.Message);
        }

        Assert.Fail($"No schedule reports '{mutant.Violation}', but: {string.Join('\n', others.Take(5))}");
    }
}
