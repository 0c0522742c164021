using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Tests;

/// <summary>Tests the log on a disk that needs free space to overwrite a segment (rules R13 and R19).</summary>
public sealed class CopyOnWriteTests
{
    private readonly SimulatedFileSystem _disk = new();

    [Theory]
    [InlineData(CopyOnWrite.FailsWrite)]
    [InlineData(CopyOnWrite.FailsSync)]
    public void Log_takes_its_space_from_the_reserve(CopyOnWrite mode)
    {
        using var storage = Records.Open(_disk);
        storage.CleanUp();
        Fill(mode);

        storage.WriteAll(Records.Append(1, 1, 5_000));

        Assert.Equal(1, _disk.FailedCopies);
        Assert.Equal([1], EntriesAfterPowerLoss());
    }

    [Theory]
    [InlineData(CopyOnWrite.FailsWrite)]
    [InlineData(CopyOnWrite.FailsSync)]
    public void Log_waits_without_a_reserve_and_leaves_nothing_of_the_failed_batch(CopyOnWrite mode)
    {
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Append(1, 1));
        Fill(mode);

        Assert.Equal(0, storage.Log.Write([Records.Append(1, 2, 5_000)]));
        storage.Log.MarkDurable();
        Assert.False(storage.Log.TryCheckpoint(Records.At(1, 1)));
        Assert.Equal(1, storage.Log.Last.Value);
        _disk.CapacityBytes = long.MaxValue;
        storage.WriteAll(Records.Append(2, 2));

        // The header, the start and two entries take one block each.
        Assert.False(_disk.Content(FileNames.Segment(new LogIndex(1))).AsSpan(4 * 512).ContainsAnyExcept((byte)0));
        Assert.Equal([1, 2], EntriesAfterPowerLoss());
    }

    [Fact]
    public void Server_starts_on_a_full_disk()
    {
        using (var storage = Records.Open(_disk))
        {
            storage.WriteAll(Records.Append(1, 1));
            storage.CleanUp();
            _disk.SyncDirectory();
        }

        Fill(CopyOnWrite.FailsWrite);

        Assert.Equal([1], EntriesAfterPowerLoss());
        Assert.NotEqual(0, _disk.FailedCopies);
    }

    /// <summary>The space runs out at each call in turn, also in every step of a rotation, and returns a few calls later.</summary>
    [Theory]
    [InlineData(FileCall.Write)]
    [InlineData(FileCall.Sync)]
    [InlineData(FileCall.Rename)]
    public void Log_resumes_wherever_the_space_has_run_out(FileCall failing)
    {
        const int Entries = 5;
        for (var (first, hasFailed) = (0, true); hasFailed; first++)
        {
            var disk = new SimulatedFileSystem();
            using var storage = Records.Open(disk);
            var calls = 0;
            disk.Inject = operation => operation.Call == failing && calls++ - first is >= 0 and < 5
                ? new FileFault(FaultKind.ShortWrite, SimulatedFileSystem.NoSpace)
                : default;

            for (var attempts = 0; storage.Log.Last.Value < Entries; attempts++)
            {
                Assert.InRange(attempts, 0, 2 * Entries);
                storage.Log.Write([Records.Append(1, storage.Log.Last.Value + 1, 6_000)]);
            }

            (hasFailed, disk.Inject) = (calls > first, null);
            disk.LosePower(PowerLoss.LosesAll);
            using var again = Records.Open(disk);
            Assert.Equal(Entries, again.Entries.Count());
        }
    }

    private void Fill(CopyOnWrite mode) => (_disk.CopyOnWrite, _disk.CapacityBytes) = (mode, _disk.UsedBytes);

    private long[] EntriesAfterPowerLoss()
    {
        _disk.LosePower(PowerLoss.LosesAll);
        using var storage = Records.Open(_disk);
        return [.. storage.Entries.Select(static entry => entry.Index.Value)];
    }
}
