using AkkaKv.Core;

namespace AkkaKv.Storage;

/// <summary>What a server remembers that does not run: for who looks into it. Nothing in the directory is changed.</summary>
public sealed class StoppedStore : IDisposable
{
    private readonly IFileSystem _files;
    private readonly IDisposable _lock;
    private readonly SnapshotStore _snapshots;
    private readonly RecoveredLog _log;

    private StoppedStore(IFileSystem files, IDisposable directoryLock)
    {
        (_files, _lock) = (files, directoryLock);
        Identity = StoreIdentity.Read(files);
        _snapshots = new SnapshotStore(files, pause: null, new DiskReserve(files));
        _log = LogRecovery.Run(files, Identity.StoreId, _snapshots.Newest(), isReadOnly: true);
    }

    public StoreIdentity Identity { get; }

    /// <summary>The last position that the snapshot covers; <see cref="LogPosition.Start"/> without one.</summary>
    public LogPosition Snapshot => _log.Content.Base;

    /// <summary>The oldest entry that can be read; null when there is none.</summary>
    public LogIndex? First => _log.Content.Index.First;

    /// <summary>Reads the directory, and keeps servers away from it until it is disposed of.</summary>
    /// <exception cref="DamagedDataException">Something that was durable cannot be read.</exception>
    /// <exception cref="StoreRefusedException">A server uses the directory, it holds no data, or may not be read.</exception>
    /// <exception cref="StorageFailureException">The disk failed.</exception>
    public static StoppedStore Open(IFileSystem files)
    {
        if (!files.List().Contains(FileNames.Identity))
            throw new StoreRefusedException($"{files.Root} holds no data of a server");
        var directoryLock = files.Lock(FileNames.Lock);
        try
        {
            return new StoppedStore(files, directoryLock);
        }
        catch
        {
            directoryLock.Dispose();
            throw;
        }
    }

    /// <summary>Opens the snapshot, if there is one.</summary>
    /// <exception cref="DamagedDataException">It is missing, or its header does not verify.</exception>
    public SnapshotFileReader? OpenSnapshot() => Snapshot == LogPosition.Start ? null : _snapshots.Open(Snapshot);

    /// <summary>Reads entries, also those that the snapshot covers, as far as they are still there.</summary>
    /// <param name="from">The first one.</param>
    /// <param name="bytesMax">Where to stop; one entry is always read.</param>
    /// <returns>Entries that follow each other; none when there is no such entry.</returns>
    /// <exception cref="DamagedDataException">An entry does not verify.</exception>
    public IReadOnlyList<Entry> Read(LogIndex from, int bytesMax) =>
        new LogReader(_files, _log.Content.Index, number => _log.Segments.FirstOrDefault(segment => segment.Number == number))
            .Read(from, bytesMax);

    public void Dispose()
    {
        foreach (var segment in _log.Segments) segment.File.Dispose();
        _lock.Dispose();
    }
}
