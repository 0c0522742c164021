using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Transfer;

/// <summary>
/// Makes a backup of an earlier point in time from a stopped server's data directory: it loads the snapshot or an earlier backup, and
/// replays the log from there. The directory is not modified. The directory of a shard yields a backup of that shard alone.
/// </summary>
/// <param name="storage">The stopped server's storage.</param>
internal sealed class PointInTimeBackup(OfflineStorage storage)
{
    /// <param name="directory">The server's data directory.</param>
    /// <param name="backup">The backup to start from; null for the server's snapshot.</param>
    /// <param name="until">A <see cref="RecoveryPoint"/>; null for the whole log.</param>
    /// <param name="target">The backup to write.</param>
    /// <param name="output">Receives the summary.</param>
    /// <exception cref="IOException">The file cannot be written, or the log does not cover the recovery point.</exception>
    /// <exception cref="StorageRefusedException">The directory is in use, or is not a data directory.</exception>
    /// <exception cref="DamagedDataException">The directory's data is damaged.</exception>
    public static void Run(string directory, BackupLocation? backup, string? until, BackupLocation target, TextWriter output)
    {
        var end = RecoveryPoint.Parse(until) with { Text = until }; // A mistyped option is reported before the log is read.
        if (!Directory.Exists(directory))
            throw new StorageRefusedException($"{directory} is not a directory");
        using var storage = OfflineStorage.Open(LocalFiles.In(directory));
        try
        {
            new PointInTimeBackup(storage).Write(directory, backup, end, target, output);
        }
        catch (ColdValueException failure)
        {
            throw OfflineValues.Translate(failure);
        }
    }

    /// <summary>Does the work of <see cref="Run"/> on the open storage.</summary>
    public void Write(string directory, BackupLocation? backup, RecoveryPoint end, BackupLocation target, TextWriter output)
    {
        var state = LoadBase(directory, backup);
        if (end.IsForeignTo(state))
            throw new IOException($"--until: {end.Text} is the id of a change in another cluster than that of {directory}.");
        if (!end.Reaches(state.AppliedIndex, state.Timestamp) || end.IsInsideLastEntryOf(state))
        {
            throw new IOException(
                $"--until is before {backup?.Path ?? "the server's snapshot"}, which ends with "
                + $"{Describe(state.AppliedIndex, state.Timestamp)}. "
                + "Start from an earlier backup (--from), or try another server, whose snapshot may be older.");
        }

        var (view, next) = new OfflineReplay(state, storage.Values, output).ApplyUntil(storage.ReadAfter(state.AppliedIndex), end);
        using (view)
        {
            if (next is null && state.AppliedIndex < storage.Snapshot.Index)
            {
                throw new IOException(
                    $"The log does not reach back to the backup, which ends with entry {state.AppliedIndex}: it begins at {storage.First}. "
                    + "Try another server. The log-retention setting controls how much of the log is retained.");
            }

            if (view.Position.Index == LogIndex.Zero)
                throw new IOException($"{directory} held no data yet at that time.");
            var (written, _) = target.Write(sink => WriteSnapshot(view, sink), check: null);
            var scope = written.HasAllSlots ? "all data" : $"the data of shard {view.Shard!.Id} alone ({written.Slots.Count} slots)";
            output.WriteLine(
                $"{target.TargetName}: {scope} as of {Describe(view.Position.Index, view.Timestamp)}, read back and verified.");
        }

        output.WriteLine(
            next is null ? "This is the server's last entry." : $"Excluded: {Describe(next.Index, next.Timestamp)} and all later ones.");
        end.ReportExcludedChange(state, next, output);
    }

    public static string Describe(LogIndex index, long timestamp) => $"entry {index} of {TextFormat.Time(timestamp)}";

    private KeyValueState LoadBase(string directory, BackupLocation? backup)
    {
        if (backup is null)
            return storage.LoadSnapshot();

        // The first part is loaded at once, because most backups have no other, and a pipe can be read only once.
        var parts = Load(0);
        var own = parts.FindIndex(state => state.Cluster == storage.Identity.ClusterId);
        return own switch
        {
            < 0 => throw new IOException($"{backup} and {directory} belong to different clusters."),
            0 => parts[0],
            _ => Load(own)[own],
        };

        List<KeyValueState> Load(int wanted) => [.. BackupFile.ReadPart(backup, wanted, OfflineReplay.CreateReader(storage.Values)).Parts];
    }

    public static void WriteSnapshot(PointInTimeView view, BackupFile.ChunkSink sink)
    {
        var writer = new SnapshotWriter(view);
        var chunk = new System.Buffers.ArrayBufferWriter<byte>();
        while (writer.WriteNext(chunk))
        {
            sink(chunk.WrittenSpan);
            chunk.ResetWrittenCount();
        }

        sink(chunk.WrittenSpan);
    }
}
