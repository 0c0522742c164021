using AkkaKv.Core.State;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation;

/// <summary>Tests JSON documents, filters and sketches under all faults. <see cref="Shards.DeploymentScheduleTests"/> moves them.</summary>
public sealed class ModuleTypeScheduleTests
{
    [Fact]
    public void Registers_in_documents_filters_and_sketches_are_linearizable_in_every_schedule()
    {
        var (operations, snapshots, largeValues) = (0, 0, new List<Item>());

        Schedules.AssertAllPass(from: 960_001, LongRun.Count(12, 100), new ScheduleOptions { ModuleTypes = true }, cluster =>
        {
            (operations, snapshots) = (operations + cluster.Operations, snapshots + cluster.Snapshots);
            cluster.Checks.Reference.State!.Scan(0, int.MaxValue, largeValues);
        });

        var types = largeValues.Where(static item => item.ElementCount > 2).Select(static item => item.Type).ToHashSet();
        Assert.Superset(
            new HashSet<ItemType> { ItemType.Json, ItemType.BloomFilter, ItemType.CuckooFilter, ItemType.CountMinSketch, ItemType.TopK },
            types);
        Assert.Contains(ItemType.Suggestions, types);
        Assert.True(operations > 1500 && snapshots > 30, $"Too little coverage: {operations} operations, {snapshots} snapshots");
    }

    [Fact]
    public void Restores_of_documents_filters_and_sketches_are_atomic_in_every_schedule()
    {
        var committed = 0;
        for (var seed = 970_001UL; seed <= 970_000 + (ulong)LongRun.Count(5, 40); seed++)
        {
            var cluster = new SimulatedCluster(seed, change: static plan => plan with { Restores = true, UsesModuleTypes = true });

            var failure = Schedules.Run(cluster);

            Assert.True(failure is null, $"seed {seed}: {failure}");
            committed += cluster.Restorer.Committed;
        }

        Assert.True(committed > 10, $"Too little coverage: {committed} restores");
    }
}
