using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Snapshots;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Recovery;

/// <summary>
/// Reads what is intact in the damaged files of a stopped server: its newest readable snapshot, and the log from there up to the first
/// damage. The result is a state that the server once had. The caller must hold the directory's lock.
/// </summary>
internal sealed class SalvagedStorage(IFileSystem files)
{
    private readonly StorageIdentity _identity = StorageIdentity.Read(files);

    /// <summary>Returns an empty state if no snapshot is readable. The log may still reach back to its first entry.</summary>
    public KeyValueState LoadSnapshot()
    {
        foreach (var name in files.List().Where(static name => FileNames.IsSnapshot(name, out _)).OrderDescending(StringComparer.Ordinal))
        {
            try
            {
                using var file = files.Open(name);
                using var snapshot = new SnapshotFileReader(file, files.PathOf(name));
                return snapshot.ReadState();
            }
            catch (Exception e) when (e is DamagedDataException or SnapshotDamagedException)
            {
                // An older snapshot may remain.
            }
        }

        return new KeyValueState(_identity.ClusterId);
    }

    /// <summary>Returns the intact entries that follow a snapshot.</summary>
    public IEnumerable<Entry> ReadAfter(LogPosition snapshot)
    {
        if (LogRecovery.Salvage(files, _identity.StoreId, snapshot.Index.Next) is not { } log) yield break;
        try
        {
            // The lost part of the log may have replaced these entries by those that the snapshot covers.
            if (Read(snapshot.Index, bytesMax: 1) is [var last, ..] && last.Position != snapshot) yield break;
            foreach (var entry in LogReader.ReadAfter(snapshot.Index, Read).TakeWhile(entry => entry.Epoch >= snapshot.Epoch))
                yield return entry;
        }
        finally
        {
            foreach (var segment in log.Segments) segment.File.Dispose();
        }

        IReadOnlyList<Entry> Read(LogIndex from, int bytesMax) => log.Read(files, from, bytesMax);
    }
}
