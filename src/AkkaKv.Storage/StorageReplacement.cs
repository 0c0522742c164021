using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage;

/// <summary>
/// Replaces the storage in a directory with a voter's storage that consists of one snapshot, and moves the old files into a folder. The new
/// storage is written and verified beside the old one. The file <c>recovering</c> then marks the switch: before it exists, the old storage
/// is intact; while it exists, no storage opens, and <see cref="TryResume"/> completes the switch.
/// </summary>
internal static class StorageReplacement
{
    /// <summary>The first segment is small, to save disk space. The server continues with segments of its own size.</summary>
    private const int SegmentBytes = 2 * 1024 * 1024;

    private const int FolderBytesMax = 255;

    /// <summary>Replaces the storage. The caller must hold the directory's lock.</summary>
    /// <param name="files">The data directory.</param>
    /// <param name="open">Opens the new state. The only member of its roster owns the new storage, whose id its registry names.</param>
    /// <param name="folder">The subdirectory for the old files.</param>
    /// <exception cref="StorageRefusedException">The disk is too full. The old storage is unchanged.</exception>
    /// <exception cref="StorageFailureException">A disk operation failed.</exception>
    /// <exception cref="ColdValueException">A value cannot be read. The old storage is unchanged.</exception>
    public static void Run(IFileSystem files, Func<PointInTimeView> open, string folder)
    {
        if (!TryPrepare(files, open, folder))
        {
            // The reserve holds no data. A server allocates it again when it starts.
            if (!DiskReserve.TryDelete(files) || !TryPrepare(files, open, folder))
                throw new StorageRefusedException($"the disk of {files.Root} has no space for a copy of the data, which is unchanged");
        }

        Switch(files, folder);
    }

    /// <summary>Completes an interrupted switch, and returns the folder with the old files; null if no switch was interrupted.</summary>
    /// <exception cref="StorageRefusedException">The switch is still in progress in another process.</exception>
    public static string? TryResume(IFileSystem files)
    {
        if (!IsSwitching(files)) return null;
        using var directoryLock = files.Lock(FileNames.Lock);
        var buffer = new byte[FolderBytesMax];
        string folder;
        using (var marker = files.Open(FileNames.Recovering)) folder = Encoding.UTF8.GetString(buffer, 0, marker.Read(0, buffer));

        // A killed process may have left its last rename unsynced.
        files.SyncDirectory();
        Switch(files, folder);
        return folder;
    }

    /// <exception cref="StorageRefusedException">The directory may hold parts of the old and the new storage.</exception>
    public static void ThrowIfSwitching(IFileSystem files)
    {
        if (IsSwitching(files))
        {
            throw new StorageRefusedException(
                $"the recovery of {files.Root} is incomplete: run 'akkakv recover --data {files.Root}' again");
        }
    }

    private static bool IsSwitching(IFileSystem files) => files.List().Contains(FileNames.Recovering);

    /// <summary>Writes the new storage and then the marker. Returns false, and leaves neither, if the disk is full.</summary>
    private static bool TryPrepare(IFileSystem files, Func<PointInTimeView> open, string folder)
    {
        var replacement = new ReplacementFiles(files);
        replacement.Clear();
        try
        {
            using var view = open();
            Write(replacement, view);
            files.Replace(FileNames.Recovering, Encoding.UTF8.GetBytes(folder));
            return true;
        }
        catch (Exception e) when (e is StorageRefusedException or StorageFailureException { IsDiskFull: true } && !IsSwitching(files))
        {
            replacement.Clear();
            return false;
        }
        catch (ColdValueException)
        {
            replacement.Clear();
            throw;
        }
    }

    private static void Write(ReplacementFiles replacement, PointInTimeView view)
    {
        var roster = view.Registry.Roster!;
        var ordinal = roster.Members.Single().Ordinal;
        var options = new StorageOptions
        {
            Server = ordinal,
            NewStoreId = view.Registry[ordinal],
            SegmentBytes = SegmentBytes,
            PrepareInBackground = false,
        };
        using (var storage = ReplicaStorage.Open(replacement, options))
        {
            using (var file = storage.Snapshots.Create(view.Cluster, view.Position))
            {
                var dataFiles = view.Features.HasCheckpoints ? ViewFiles.Write(view, file.DataFiles, options.DataFileBytes) : null;
                file.Complete(view, files: dataFiles);
            }

            DurableRecord[] records =
            [
                new() { Kind = DurableRecordKind.Identity, Ticket = 1, ClusterId = view.Cluster, Mode = StoreMode.Voter },
                new() { Kind = DurableRecordKind.Promise, Ticket = 2, Promised = view.Position.Epoch },
                new() { Kind = DurableRecordKind.Restart, Ticket = 3, Base = view.Position },
            ];
            for (var written = 0; written < records.Length;) written += storage.Log.Write(records.AsSpan(written));
        }

        // Opening the storage as a server does verifies it, and copies the cluster id to the identity file.
        using (var storage = ReplicaStorage.Open(replacement, options))
        using (var snapshot = storage.OpenSnapshot()!)
            snapshot.ReadState(includeItems: false);
        RosterFile.Write(replacement, roster);
    }

    /// <summary>The new identity file is published first. Until then, every file with a plain name is an old one.</summary>
    private static void Switch(IFileSystem files, string folder)
    {
        var replacement = new ReplacementFiles(files);
        if (replacement.List().Contains(FileNames.Identity))
        {
            foreach (var name in files.List().Where(FileNames.IsPartOfStorage)) files.Quarantine(name, folder);
            replacement.Publish(FileNames.Identity);
        }

        foreach (var name in replacement.List()) replacement.Publish(name);
        files.Delete(FileNames.Recovering);
        files.SyncDirectory();
    }
}
