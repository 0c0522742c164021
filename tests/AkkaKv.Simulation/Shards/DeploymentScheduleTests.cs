using AkkaKv.Core;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Shards;

/// <summary>Tests shards and the moves of slots (rules S1 to S8) under all faults.</summary>
public sealed class DeploymentScheduleTests
{
    public static TheoryData<string> Mutants => [.. DeploymentMutant.All.Select(static mutant => mutant.Name)];

    [HeavyFact]
    public void Each_slot_has_one_server_and_keys_survive_moves_in_every_schedule()
    {
        var (coverage, patches) = (default(DeploymentCoverage), new List<ItemType>());
        foreach (var seed in LongRun.Seeds(1, 8, 24, () => IsCovered() && HasPatchesOfEveryType(patches, ofModules: false)))
        {
            var deployment = new SimulatedDeployment(seed);
            if (DeploymentSchedules.Run(deployment) is { } failure)
                Assert.Fail(DeploymentSchedules.Describe(seed, deployment, failure));
            coverage = coverage.Add(deployment);
            patches.AddRange(deployment.Checks.MovedKeys.Patches);
        }

        Assert.True(IsCovered(), $"Too little coverage: {coverage}");
        AssertPatchesOfEveryType(patches, ofModules: false);

        bool IsCovered() => coverage is { Moves: > 40, MovedKeys: > 150, Aborts: > 20, Removals: > 0, SnapshotsOfMoves: > 5, Pauses: > 20 }
            and { DefinitionCopies: >= 50, AcknowledgedDefinitions: >= 10 };
    }

    [HeavyFact]
    public void Documents_filters_and_sketches_survive_moves_in_every_schedule()
    {
        var (coverage, patches) = (default(DeploymentCoverage), new List<ItemType>());

        // Few schedules patch a given type, so more are run until each type has been patched.
        var usualEnd = 6 + (ulong)LongRun.Count(8, 24);
        for (var seed = 6UL; seed < usualEnd || (seed < 60 && !HasPatchesOfEveryType(patches, ofModules: true)); seed++)
        {
            var deployment = new SimulatedDeployment(seed, DeploymentMutant.None with { UsesModuleTypes = true });
            if (DeploymentSchedules.Run(deployment) is { } failure)
                Assert.Fail(DeploymentSchedules.Describe(seed, deployment, failure));
            coverage = coverage.Add(deployment);
            patches.AddRange(deployment.Checks.MovedKeys.Patches);
        }

        AssertPatchesOfEveryType(patches, ofModules: true);
        Assert.True(coverage is { Moves: > 10, MovedKeys: > 40 }, $"Too little coverage: {coverage}");
    }

    [Fact]
    public void Queries_find_every_document_once_in_every_schedule()
    {
        var coverage = default(DeploymentCoverage);
        for (var seed = 2UL; seed < 2 + (ulong)LongRun.Count(2, 24); seed++)
        {
            var deployment = new SimulatedDeployment(seed, DeploymentMutant.None with { UsesSearch = true });
            if (DeploymentSchedules.Run(deployment) is { } failure)
                Assert.Fail(DeploymentSchedules.Describe(seed, deployment, failure));
            coverage = coverage.Add(deployment);
        }

        Assert.True(coverage is { Moves: > 2, MergedQueries: > 100, RepeatedQueries: > 5 }, $"Too little coverage: {coverage}");
    }

    [HeavyTheory]
    [MemberData(nameof(Mutants))]
    public void Mutant_is_caught_and_the_product_passes_its_scenario(string name)
    {
        var mutant = DeploymentMutant.All.Single(mutant => mutant.Name == name);

        var (_, failure) = DeploymentSchedules.FindCatchingSeed(mutant, mutant.FirstSeed);

        Assert.Matches($"^{mutant.Violation}", Assert.IsType<SafetyViolationException>(failure).Message);
        if (mutant.Scenario is not null) RunScenario(1, mutant.Plan, mutant.Scenario);
    }

    [HeavyTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Shard_that_is_lost_at_any_moment_can_be_replaced(bool returnsEmpty)
    {
        for (var seed = 1UL; seed <= (ulong)LongRun.Count(6, 24); seed++)
            RunScenario(seed, LostShardRun.Plan, deployment => LostShardRun.LoseAnyShard(deployment, new Prng(seed), returnsEmpty));
    }

    [Fact]
    public void Only_one_of_two_sealed_copies_of_a_lost_slot_is_kept() =>
        RunScenario(1, LostShardRun.Plan, static deployment => LostShardRun.LoseSourceAfterAnAbort(deployment, isReleased: false));

    [Theory]
    [InlineData("noeviction")]
    [InlineData("allkeys-lru")]
    public void Full_target_keeps_serving_its_clients(string policy) =>
        RunScenario(1, DeploymentPlan.Quiet(stores: 2), deployment => DeploymentScenarios.TargetIsFull(deployment, policy));

    [Fact]
    public void Messages_per_server_do_not_grow_with_the_number_of_shards()
    {
        var (one, four, many) = (MessageCounter.Measure(1), MessageCounter.Measure(4), MessageCounter.Measure(LongRun.Count(16, 64)));

        Assert.Equal((0, 0), (four.Steady.OnLinks, many.Steady.OnLinks));
        Assert.InRange(many.Steady.Mean, 1, one.Steady.Mean * 1.05);
        Assert.InRange(many.Steady.Busiest, 1, one.Steady.Busiest * 1.05);

        // The announcing server calls every shard, but no other shard has more to do in a larger deployment.
        Assert.InRange(many.Failover.Bystander, 1, four.Failover.Bystander);
        Assert.InRange(many.Move.Bystander, 1, four.Move.Bystander);
    }

    [Fact]
    public void The_same_seed_gives_the_same_run()
    {
        var (first, second) = (new SimulatedDeployment(2), new SimulatedDeployment(2, recordsLines: true));
        first.Run();
        second.Run();

        Assert.Equal((first.Trace.Hash, first.Timeline.Steps), (second.Trace.Hash, second.Timeline.Steps));
    }

    private static bool LacksType(List<ItemType> patches, bool ofModules) =>
        Enum.GetValues<ItemType>().Except(patches).Any(type => DataTypeTable.Find(type, Features.Current) is ModuleType == ofModules);

    private static bool HasPatchesOfEveryType(List<ItemType> patches, bool ofModules) =>
        patches.Count > 50 && !LacksType(patches, ofModules);

    private static void AssertPatchesOfEveryType(List<ItemType> patches, bool ofModules) => Assert.True(
        HasPatchesOfEveryType(patches, ofModules),
        $"Too few patches: {string.Join(", ", patches.CountBy(static type => type))}");

    private static void RunScenario(ulong seed, DeploymentPlan plan, Action<SimulatedDeployment> scenario)
    {
        var deployment = new SimulatedDeployment(seed, DeploymentMutant.None with { Plan = plan, Scenario = scenario });
        if (DeploymentSchedules.Run(deployment) is { } failure) Assert.Fail($"seed {seed}: {failure}");
    }
}
