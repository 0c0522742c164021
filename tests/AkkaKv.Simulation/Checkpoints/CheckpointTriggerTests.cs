using AkkaKv.Core;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.Scenarios;
using AkkaKv.Simulation.Tiering;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>Tests when a quiet server returns the space of deleted data, and what a backup keeps from being cleaned.</summary>
public sealed class CheckpointTriggerTests
{
    private const int Keys = 200, ValueBytes = 3_000;

    private readonly ScenarioDriver _driver =
        new(Mutant.None, LivenessSchedule.PlanFor(servers: 1) with { EntriesPerSnapshot = 2 * Keys });

    public CheckpointTriggerTests()
    {
        Server.Tiering.FixedMode = TieringMode.DropsAll;
        _driver.Begin(0);
        for (var key = 0; key < Keys; key++) _driver.Execute(0, "SET", $"key{key}", new string('v', ValueBytes));
        _driver.Run(1_000);
    }

    private SimulatedServer Server => _driver.Servers[0];

    private long FileBytes => Server.Disk.Names.Where(static name => name.StartsWith("data-", StringComparison.Ordinal))
        .Sum(name => Server.Disk.Content(name).Length);

    [Fact]
    public void Deleted_data_stays_for_an_hour_after_the_last_large_deletion()
    {
        var before = FileBytes;
        Delete(static key => key % 5 != 0);
        Skip(CheckpointTriggers.DeletedDataTime * 0.9);
        Delete(static key => key % 10 != 0);
        Skip(CheckpointTriggers.DeletedDataTime * 0.9);
        Assert.Equal(before, FileBytes);

        Skip(CheckpointTriggers.DeletedDataTime * 0.2);

        Assert.InRange(FileBytes, 1, 3 * Keys / 10 * ValueBytes);
    }

    [Fact]
    public void Files_that_a_backup_keeps_are_not_copied()
    {
        var (before, backup) = (FileBytes, Server.Replica!.State.OpenView());
        Delete(static key => key % 10 != 0);

        Skip(CheckpointTriggers.DeletedDataTime * 1.1);
        Assert.Equal(before, FileBytes);
        backup.Dispose();
        Skip(CheckpointTriggers.DeletedDataTime * 1.1);

        Assert.InRange(FileBytes, 1, 3 * Keys / 10 * ValueBytes);
    }

    private void Delete(Func<int, bool> isDeleted)
    {
        var keys = Enumerable.Range(0, Keys).Where(isDeleted).Select(static key => $"key{key}");
        Assert.Equal(ReplyStatus.Committed, _driver.Execute(0, ["DEL", .. keys]));
        _driver.Run(500);
    }

    private void Skip(TimeSpan time) => _driver.Run(time.TotalMilliseconds);
}
