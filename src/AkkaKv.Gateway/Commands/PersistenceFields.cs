using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Gateway.Health;
using static AkkaKv.Gateway.Commands.InfoCommand;

namespace AkkaKv.Gateway.Commands;

/// <summary>
/// The persistence section of INFO. The log and the snapshot stand for Redis's append-only file and its base, and a checkpoint for a
/// rewrite. Nothing stands for a save, because acknowledged writes are already on disk.
/// </summary>
internal static class PersistenceFields
{
    public static void Write(GatewayContext gateway, StringBuilder text)
    {
        // Read the requests first, so that the other fields are no older than their end.
        var isRequested = gateway.Compactions.IsPending;
        var erasure = gateway.Erasures.IsPending ? ErasureStage.Servers
            : gateway.Search.MustEraseFiles ? ErasureStage.Indexes
            : ErasureStage.None;
        var (status, storage) = (gateway.View.Status, gateway.View.ReadStorage());
        Field(text, "loading", status.Ready && gateway.UsersMonitor.HasCaughtUp ? 0 : 1);
        Field(text, "async_loading", 0);
        var saved = Math.Max(status.Snapshot.Value, gateway.Backups.SavedIndex);
        Field(text, "rdb_changes_since_last_save", Math.Max(0, gateway.View.State.AppliedIndex.Value - saved)); // In log entries.
        Field(text, "rdb_bgsave_in_progress", 0);
        Field(text, "rdb_last_save_time", gateway.View.UnixMicroseconds / 1_000_000); // The same value as LASTSAVE.
        Field(text, "rdb_last_bgsave_status", status.IsSnapshotUnreadable ? "err" : "ok");
        Field(text, "rdb_last_bgsave_time_sec", -1);
        Field(text, "rdb_current_bgsave_time_sec", -1);
        Field(text, "rdb_saves", 0);
        Field(text, "aof_enabled", 1);
        Rewrites(isRequested, gateway.View.UnixMicroseconds / 1000, storage, text);
        Field(text, "aof_last_write_status", status.Room <= DiskRoom.Short ? "err" : "ok"); // The disk is full.
        Field(text, "aof_current_size", storage.SnapshotBytes + storage.LogBytes);
        Field(text, "aof_base_size", storage.SnapshotBytes);
        Field(text, "aof_delayed_fsync", 0); // No write is acknowledged before its sync.
        Field(text, "checkpoint_last_index", Math.Max(status.Snapshot.Value, storage.SnapshotIndex.Value));
        Field(text, "erase_in_progress", erasure == ErasureStage.None ? 0 : 1);
        Field(text, "erase_waits_for", ServerFacts.NameOf(storage.Erasure == ErasureStage.None ? erasure : storage.Erasure));
        Field(text, "erase_last_time", storage.ErasureTime / 1000);
        Field(text, "backup_last_time", gateway.View.State.Parts.BackupTime.Value / 1000);
        Storage(storage, text);
    }

    /// <summary>A requested rewrite is in progress from its reply on, because many scripts do not look for a scheduled one.</summary>
    private static void Rewrites(bool isRequested, long now, StorageStatus storage, StringBuilder text)
    {
        var isWriting = storage.CheckpointStartTime != 0;
        Field(text, "aof_rewrite_in_progress", isRequested || isWriting ? 1 : 0);
        Field(text, "aof_rewrite_scheduled", 0);
        Field(text, "aof_last_rewrite_time_sec", storage.Checkpoints == 0 ? -1 : (long)storage.CheckpointDuration.TotalSeconds);
        var seconds = isWriting ? Math.Max(0, now - storage.CheckpointStartTime) / 1000 : isRequested ? 0 : -1;
        Field(text, "aof_current_rewrite_time_sec", seconds);
        Field(text, "aof_last_bgrewrite_status", storage.HasCheckpointFailed ? "err" : "ok");
        Field(text, "aof_rewrites", storage.Checkpoints);
    }

    private static void Storage(StorageStatus storage, StringBuilder text)
    {
        Field(text, "checkpoint_last_time", storage.CheckpointTime / 1000);
        Field(text, "checkpoint_last_duration_ms", (long)storage.CheckpointDuration.TotalMilliseconds);
        Field(text, "checkpoint_last_written_bytes", storage.CheckpointBytes);
        Field(text, "checkpoint_total_written_bytes", storage.WrittenBytes);
        Field(text, "data_files", storage.DataFiles);
        Field(text, "data_files_bytes", storage.DataFileBytes);
        Field(text, "data_files_dead_bytes", storage.DeadBytes);
        Field(text, "dirty_bytes", storage.DirtyBytes);
        Field(text, "disk_reserve_bytes", storage.ReserveBytes);
        if (storage.FreeBytes is { } free)
            Field(text, "disk_free_bytes", free);
        Field(text, "scrub_last_time", storage.ScrubTime / 1000);
        Field(text, "damaged_files_found", storage.DamagedFiles);
        Field(text, "snapshot_damaged", storage.IsDamaged ? 1 : 0);
        Field(text, "values_to_preload", storage.ValuesToPreload);
        if (storage.Load is { Total: > 0 } load)
        {
            Field(text, "loading_total_bytes", load.Total);
            Field(text, "loading_loaded_bytes", load.Done);
            Field(text, "loading_loaded_perc", (100.0 * load.Done / load.Total).ToString("0.00", CultureInfo.InvariantCulture));
        }

        if (storage.Replay is { Total: > 0 } replay)
        {
            Field(text, "loading_total_entries", replay.Total);
            Field(text, "loading_replayed_entries", replay.Done);
        }
    }
}
