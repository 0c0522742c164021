using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Recovery;
using AkkaKv.Storage.Snapshots;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage;

/// <summary>Read-only access to the data directory of a stopped server.</summary>
internal sealed class OfflineStorage : IDisposable
{
    private readonly IFileSystem _files;
    private readonly IDisposable _lock;
    private readonly SnapshotDirectory _snapshots;
    private readonly RecoveredLog _log;

    private OfflineStorage(IFileSystem files, IDisposable directoryLock)
    {
        (_files, _lock) = (files, directoryLock);
        Identity = StorageIdentity.Read(files);
        _snapshots = new SnapshotDirectory(files, createThrottle: null, new DiskReserve(files));
        _log = LogRecovery.Run(files, Identity.StoreId, reserve: null);
        Values = new OfflineValues(files);
    }

    public StorageIdentity Identity { get; }

    public OfflineValues Values { get; }

    public StoreMode Mode => _log.Content.Mode;

    /// <summary>The last position that the snapshot covers, or <see cref="LogPosition.Start"/> if there is no snapshot.</summary>
    public LogPosition Snapshot => _log.Content.Base;

    /// <summary>The index of the oldest readable entry, or null if there is none.</summary>
    public LogIndex? First => _log.Content.Index.First;

    /// <summary>Opens the directory and locks it, so that no server can start on it until the result is disposed.</summary>
    /// <exception cref="DamagedDataException">Durable data is damaged.</exception>
    /// <exception cref="StorageRefusedException">The directory is in use, contains no storage, or is inaccessible.</exception>
    /// <exception cref="StorageFailureException">A disk operation failed.</exception>
    public static OfflineStorage Open(IFileSystem files)
    {
        StorageReplacement.ThrowIfSwitching(files);
        if (!files.List().Contains(FileNames.Identity))
            throw new StorageRefusedException($"{files.Root} is not an AkkaKv data directory");
        var directoryLock = files.Lock(FileNames.Lock);
        try
        {
            return new OfflineStorage(files, directoryLock);
        }
        catch
        {
            directoryLock.Dispose();
            throw;
        }
    }

    /// <summary>Opens the snapshot, or returns null if there is none.</summary>
    /// <exception cref="DamagedDataException">The snapshot is missing or its header is corrupt.</exception>
    public SnapshotFileReader? OpenSnapshot() => Snapshot == LogPosition.Start ? null : _snapshots.Open(Snapshot);

    /// <summary>Verifies the snapshot and loads its state, which is empty if there is none. With tiering, values stay on disk.</summary>
    /// <exception cref="DamagedDataException">The snapshot is missing or corrupt.</exception>
    public KeyValueState LoadSnapshot()
    {
        using var snapshot = OpenSnapshot();
        if (snapshot is null) return new KeyValueState(Identity.ClusterId);
        if (!snapshot.IsTiered && !snapshot.DataFiles.Any(static file => file.HasExternalValues)) return snapshot.ReadState();
        snapshot.Verify();
        snapshot.Values = Values.Store;
        return snapshot.ReadState();
    }

    /// <summary>Reads all entries after an index; none if the log does not contain the first of them.</summary>
    /// <exception cref="DamagedDataException">An entry is corrupt.</exception>
    public IEnumerable<Entry> ReadAfter(LogIndex index) => LogReader.ReadAfter(index, Read);

    /// <summary>Reads entries, including retained ones that the snapshot covers.</summary>
    /// <param name="from">The first index to read.</param>
    /// <param name="bytesMax">The size limit. The first entry is returned even if it is larger.</param>
    /// <returns>Consecutive entries; empty if the log does not contain <paramref name="from"/>.</returns>
    /// <exception cref="DamagedDataException">An entry is corrupt.</exception>
    public IReadOnlyList<Entry> Read(LogIndex from, int bytesMax) =>
        new LogReader(_files, _log.Content.Index, number => _log.Segments.FirstOrDefault(segment => segment.Number == number))
            .Read(from, bytesMax);

    public void Dispose()
    {
        foreach (var segment in _log.Segments) segment.File.Dispose();
        Values.Dispose();
        _lock.Dispose();
    }
}
