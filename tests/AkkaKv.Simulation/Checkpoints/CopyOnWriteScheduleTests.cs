using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.World;
using AkkaKv.Storage;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>Tests clusters whose full disks fail the writes and syncs of the log itself (rules R13 and R19).</summary>
public sealed class CopyOnWriteScheduleTests
{
    private const int SeedsMax = 200;

    [Theory]
    [InlineData(CopyOnWrite.FailsWrite)]
    [InlineData(CopyOnWrite.FailsSync)]
    public void Servers_keep_what_they_acknowledge_and_resume(CopyOnWrite mode)
    {
        var failedCopies = 0;
        foreach (var seed in LongRun.Seeds(1, 3, SeedsMax, () => failedCopies >= 20))
        {
            var cluster = Create(seed, mode, static disk => disk);

            var failure = Schedules.Run(cluster);

            Assert.True(failure is null, $"seed {seed}: {failure}");
            failedCopies += cluster.Servers.Sum(static server => server.Disk.FailedCopies);
        }

        Assert.True(failedCopies >= 20, $"Too little coverage: {failedCopies} calls have failed");
    }

    [Fact]
    public void Mutant_that_repeats_a_failed_sync_without_the_write_is_caught()
    {
        var mutant = new Mutant("a failed sync is repeated", @"storage:|I2: .* recovered|r\d refuses undamaged files");

        Assert.Contains(
            Enumerable.Sequence(1UL, (ulong)SeedsMax, 1UL),
            seed => Schedules.Run(Create(seed, CopyOnWrite.FailsSync, static disk => new RepeatedSyncDisk(disk))) is { } failure
                && mutant.IsCaughtBy(failure));
    }

    private static SimulatedCluster Create(ulong seed, CopyOnWrite mode, Func<SimulatedFileSystem, IFileSystem> wrap) => new(
        seed,
        Mutant.None with
        {
            Disk = disk =>
            {
                disk.CopyOnWrite = mode;
                return wrap(disk);
            },
        },
        change: static plan => plan with { Faults = Faults.FullDisk | Faults.PowerLoss, MillisecondsBetweenFaults = 80 });

    private sealed class RepeatedSyncDisk(SimulatedFileSystem disk) : DiskDecorator(disk)
    {
        public override IFile Open(string name)
        {
            var file = base.Open(name);
            return new FileDecorator(file, () =>
            {
                try
                {
                    file.Sync();
                }
                catch (StorageFailureException failure) when (failure.IsDiskFull)
                {
                    file.Sync();
                }
            });
        }
    }
}
