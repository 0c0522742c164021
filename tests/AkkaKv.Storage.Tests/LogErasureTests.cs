using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Tests;

public sealed class LogErasureTests
{
    private const int Entries = 12;

    /// <summary>Every payload counts upwards, so it has this run of bytes.</summary>
    private static readonly byte[] Payload = [1, 2, 3, 4, 5, 6, 7, 8];

    [Fact]
    public void No_file_keeps_an_old_entry_and_a_crash_at_any_call_loses_nothing()
    {
        for (var (call, hasCrashed) = (1, true); hasCrashed; call++)
        {
            var disk = new SimulatedFileSystem((ulong)call);
            var storage = OpenWithOldSegments(disk);
            var calls = 0;
            disk.Inject = _ => ++calls == call ? new FileFault(FaultKind.CrashAfter) : default;

            var failure = Record.Exception(() => Erase(storage));

            Assert.True(failure is null or SimulatedCrashException, $"{failure}");
            (hasCrashed, disk.Inject) = (failure is not null, null);
            disk.LosePower(PowerLoss.KeepsSome);
            if (!hasCrashed) Assert.DoesNotContain(disk.Names, name => disk.Content(name).AsSpan().IndexOf(Payload) >= 0);
            using var again = Records.Open(disk);
            Assert.Equal((Entries, Records.Epoch(2)), (again.Log.Last.Value, again.Log.Promised));
        }
    }

    private static ReplicaStorage OpenWithOldSegments(SimulatedFileSystem disk)
    {
        var storage = ReplicaStorage.Open(disk, Records.Options with { RetainedSegments = 1 });
        for (var last = Entries / 2; last <= Entries; last += Entries / 2)
        {
            storage.WriteAll(Records.Appends(1, storage.Log.Last.Value + 1, last, 6_000));
            storage.WriteAll(Records.Promise(2));
            storage.TakeSnapshot(last - 1);
        }

        Assert.Contains(disk.Names, FileNames.IsSpare);
        return storage;
    }

    private static void Erase(ReplicaStorage storage)
    {
        var erasure = storage.LogErasure = new LogErasure(storage.Log, new LogIndex(Entries));
        Assert.False(erasure.TryBeginSegment());
        storage.CleanUp();
        Assert.True(erasure.TryBeginSegment());
        storage.CleanUp();
        Assert.False(erasure.IsComplete);
        storage.TakeSnapshot(erasure.SnapshotNeeded.Value);
        Assert.True(erasure.IsComplete);
    }
}
