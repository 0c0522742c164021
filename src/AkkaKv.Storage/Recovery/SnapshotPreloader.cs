using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Storage.Recovery;

/// <summary>
/// Loads the newest snapshot in parallel with log recovery. Only the end of the log shows which snapshot is current, but it is nearly
/// always the newest. Errors are ignored here: if the snapshot is needed, it is read again and they are reported then.
/// </summary>
internal sealed class SnapshotPreloader
{
    private readonly Task<LoadedSnapshot?> _task;

    /// <param name="snapshots">The snapshot files.</param>
    /// <param name="index">See <see cref="SnapshotDirectory.Newest"/>.</param>
    /// <param name="load">Reads and verifies the whole state. Runs on a dedicated thread.</param>
    public SnapshotPreloader(SnapshotDirectory snapshots, LogIndex index, Func<SnapshotFileReader, KeyValueState> load) =>
        _task = Task.Factory.StartNew(
            () => Load(snapshots, index, load), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>
    /// Waits for the load to finish. Returns the result if it is the snapshot at <paramref name="current"/>, otherwise null.
    /// </summary>
    public LoadedSnapshot? Take(LogPosition current)
    {
        var loaded = _task.GetAwaiter().GetResult();
        if (loaded?.Position == current) return loaded;
        loaded?.State.Residency?.Dispose();
        return null;
    }

    private static LoadedSnapshot? Load(SnapshotDirectory snapshots, LogIndex index, Func<SnapshotFileReader, KeyValueState> load)
    {
        try
        {
            using var reader = snapshots.Open(index);
            return new LoadedSnapshot(reader.Position, load(reader));
        }
        catch (Exception exception) when (exception is DamagedDataException or SnapshotDamagedException or StorageFailureException)
        {
            return null;
        }
    }

    /// <summary>A snapshot that has been fully read and verified.</summary>
    internal sealed record LoadedSnapshot(LogPosition Position, KeyValueState State);
}
