using AkkaKv.Core.State;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Reads the current snapshot from the disk, and compares its data files with the keys in memory (rule R31). A file may otherwise go unread
/// until a restart needs it. What is damaged is marked, so that the next checkpoint writes it again from memory.
/// </summary>
/// <param name="onDamage">Gets each finding, on the thread of the pass.</param>
internal sealed class Scrubber(ReplicaStorage storage, Action<DamagedDataException> onDamage)
{
    /// <summary>Makes one pass, on any thread.</summary>
    /// <param name="state">Returns the current state. It is asked for each file, so that a replaced state is not kept alive.</param>
    /// <returns>False if the manifest is damaged, so that its data files were not read.</returns>
    public bool Run(Func<KeyValueState> state, IoThrottle throttle, CancellationToken cancellation = default)
    {
        if (CheckManifest(throttle, cancellation) is not { } files) return false;
        var directory = storage.Snapshots.DataFiles;
        foreach (var file in files)
        {
            using var hold = new DataFileHold(directory);
            if (!hold.TryAdd(file.Id)) continue;
            try
            {
                using var reader = new DataFileReader(directory.Files, file);
                reader.DropCache();
                reader.ReadAll(FileComparison.CreateDecoder(state(), file), _ =>
                {
                    cancellation.ThrowIfCancellationRequested();
                    throttle.Pause();
                });
            }
            catch (Exception failure) when (AsDamage(failure) is { } damage)
            {
                directory.MarkDamaged(file.Id);
                onDamage(damage);
            }
        }

        return true;
    }

    /// <summary>A file that cannot be read must not stop the server, whose memory may have the only intact copy.</summary>
    public static DamagedDataException? AsDamage(Exception failure) =>
        failure is StorageFailureException call ? new DamagedDataException(call.File, 0, call.Message) : failure as DamagedDataException;

    /// <summary>The manifest is closed before its files are read, because an open one keeps the log after it on disk.</summary>
    private IReadOnlyList<DataFile>? CheckManifest(IoThrottle throttle, CancellationToken cancellation)
    {
        try
        {
            using var manifest = storage.OpenSnapshot();
            manifest?.VerifyOnDisk(throttle, verifier: null, cancellation);
            return manifest?.DataFiles ?? [];
        }
        catch (Exception failure) when (AsDamage(failure) is { } damage)
        {
            storage.Snapshots.MarkDamaged(damage);
            onDamage(damage);
            return null;
        }
    }
}
