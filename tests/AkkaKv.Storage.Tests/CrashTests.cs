using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Tests;

/// <summary>Injects a crash or an error at every file system call in turn, then reopens the storage.</summary>
public sealed class CrashTests
{
    /// <summary>
    /// From this seed on, entries are large enough that a few steps fill a segment and truncations span several segments.
    /// </summary>
    private const int FirstLargeSeed = 7;

    /// <summary>From this seed on, the log continues in old segments. Odd seeds have a page cache.</summary>
    private const int FirstReusingSeed = 10;
    private const int LastSeed = 13;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, LastSeed)];

    [Fact]
    public void Workloads_reuse_segments()
    {
        for (var seed = FirstReusingSeed; seed <= LastSeed; seed++)
        {
            var disk = CreateDisk(seed, call: 0);
            CreateWorkload(disk, seed).Run(Steps(seed));
            Assert.True(disk.ReusedSegments > 1, $"Too little coverage: seed {seed} reuses {disk.ReusedSegments} segments");
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Durable_state_is_recovered_after_a_crash_at_any_call(int seed)
    {
        foreach (var kind in new[] { FaultKind.CrashBefore, FaultKind.CrashAfter })
        {
            foreach (var loss in new PowerLoss?[] { null, PowerLoss.LosesAll, PowerLoss.KeepsAll, PowerLoss.KeepsSome })
                InjectAtEveryCall(seed, new FileFault(kind), loss);
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Durable_state_is_recovered_after_an_error_in_any_call(int seed)
    {
        foreach (var error in new[] { SimulatedFileSystem.NoSpace, SimulatedFileSystem.IoError })
        {
            foreach (var kind in new[] { FaultKind.Error, FaultKind.ShortWrite })
            {
                foreach (var loss in new PowerLoss?[] { null, PowerLoss.LosesAll, PowerLoss.KeepsSome })
                    InjectAtEveryCall(seed, new FileFault(kind, error), loss);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_second_crash_during_recovery_changes_nothing(int seed)
    {
        var calls = CountCalls(seed);
        for (var first = calls / 3; first <= calls; first += 7)
        {
            for (var second = 1; second <= 30; second++)
            {
                var disk = CreateDisk(seed, first);
                var work = CreateWorkload(disk, seed);
                disk.Inject = operation => operation.Number == first ? new FileFault(FaultKind.CrashBefore) : default;
                RunUntilFault(() => work.Run(Steps(seed)));
                disk.LosePower(PowerLoss.KeepsSome);
                var start = disk.Operations;
                disk.Inject = operation => operation.Number == start + second ? new FileFault(FaultKind.CrashAfter) : default;
                RunUntilFault(() => Records.Open(disk).Dispose());
                disk.Inject = null;
                disk.LosePower(PowerLoss.KeepsSome);
                work.Check($"seed {seed}, crashes at {first} and {second}");
            }
        }
    }

    [Fact]
    public void Unsynced_rename_of_a_killed_process_is_synced_at_startup()
    {
        var disk = new SimulatedFileSystem();
        var isRenamed = false;
        disk.Inject = operation =>
        {
            isRenamed |= operation.Call == FileCall.Rename && operation.Name.StartsWith(FileNames.Identity, StringComparison.Ordinal);
            return isRenamed && operation.Call == FileCall.SyncDirectory ? new FileFault(FaultKind.CrashBefore) : default;
        };
        RunUntilFault(() => Records.Open(disk).Dispose());
        disk.Inject = null;
        disk.Kill();

        using (var storage = Records.Open(disk)) storage.WriteAll(Records.Promise(1));
        disk.LosePower(PowerLoss.LosesAll);

        using var again = Records.Open(disk);
        Assert.Equal(Records.Epoch(1), again.Log.Promised);
    }

    /// <summary>A segment holds two entries, so the new entry 4 starts a segment that supersedes the one with entries 5 and 6.</summary>
    /// <param name="isRenamedByRecovery">Whether the process dies before it renames the new segment.</param>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Superseded_segment_is_not_deleted_before_the_rename_of_its_successor_is_durable(bool isRenamedByRecovery)
    {
        for (var seed = 1UL; seed <= 20; seed++)
        {
            var disk = new SimulatedFileSystem(seed);
            var storage = Records.Open(disk);
            for (var index = 1; index <= 6; index++) storage.WriteAll(Records.Append(1, index, 6_000));
            storage.WriteAll(Records.Truncate(4));
            disk.Inject = operation => isRenamedByRecovery && operation is { Call: FileCall.Rename, Name: FileNames.NextSegment }
                ? new FileFault(FaultKind.CrashBefore)
                : operation.Call == FileCall.Delete ? new FileFault(FaultKind.CrashAfter) : default;
            Assert.Throws<SimulatedCrashException>(() => storage.WriteAll(Records.Append(2, 4)));
            if (isRenamedByRecovery)
            {
                disk.Kill();
                disk.Inject = operation => operation.Call == FileCall.Delete ? new FileFault(FaultKind.CrashAfter) : default;
                Assert.Throws<SimulatedCrashException>(() => Records.Open(disk));
            }

            disk.Inject = null;
            disk.LosePower(PowerLoss.KeepsSome);
            using var again = Records.Open(disk);
            Assert.Equal(3, again.Log.Last.Value);
        }
    }

    private static void InjectAtEveryCall(int seed, FileFault fault, PowerLoss? loss)
    {
        var calls = CountCalls(seed);
        for (var call = 1L; call <= calls; call++)
        {
            var disk = CreateDisk(seed, call);
            var work = CreateWorkload(disk, seed);
            disk.Inject = operation => operation.Number == call ? fault : default;
            RunUntilFault(() => work.Run(Steps(seed)));
            disk.Inject = null;
            if (loss is null) disk.Kill();
            else disk.LosePower(loss.Value);
            work.Check($"seed {seed}, {fault} at call {call}, {loss}");
            work.Run(steps: 5);

            // New durable data must not depend on names or bytes that the dead process left unsynced.
            disk.LosePower(PowerLoss.LosesAll);
            work.Check($"seed {seed}, {fault} at call {call}, {loss}, loss of power after it");
        }
    }

    private static SimulatedFileSystem CreateDisk(int seed, long call) =>
        new((ulong)(seed * 1000) + (ulong)call) { PageBytes = seed >= FirstReusingSeed && seed % 2 == 1 ? 4096 : 1 };

    private static StorageWorkload CreateWorkload(SimulatedFileSystem disk, int seed) =>
        new(disk, (ulong)seed, seed < FirstLargeSeed ? 450 : 4_000) { ReusesSegments = seed >= FirstReusingSeed };

    private static int Steps(int seed) => seed is < FirstLargeSeed or >= FirstReusingSeed ? 25 : 12;

    private static long CountCalls(int seed)
    {
        var disk = CreateDisk(seed, call: 0);
        CreateWorkload(disk, seed).Run(Steps(seed));
        return disk.Operations;
    }

    private static void RunUntilFault(Action work)
    {
        try
        {
            work();
        }
        catch (SimulatedCrashException)
        {
        }
        catch (StorageFailureException)
        {
        }
        catch (StorageRefusedException refused) when (refused.Message.Contains("is full", StringComparison.Ordinal))
        {
        }
        catch (DamagedDataException damaged) when (damaged.Message.Contains("failed with an I/O error", StringComparison.Ordinal))
        {
        }
    }
}
