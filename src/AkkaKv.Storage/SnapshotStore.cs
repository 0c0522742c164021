using AkkaKv.Core;

namespace AkkaKv.Storage;

/// <summary>
/// The snapshot files of a store. A complete file counts only when the log names it, as the end of a checkpoint or of a
/// restart; until then the older one stays, so a crash at any point leaves one of the two in force, whole.
/// </summary>
public sealed class SnapshotStore
{
    private readonly IFileSystem _files;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, SnapshotFileWriter?> _temporaries = [];
    private readonly Dictionary<long, long> _complete = []; // Bytes by index.
    private readonly List<LogIndex> _openReaders = []; // By each that has one open.
    private readonly Action<TimeSpan>? _pause;

    /// <param name="files">Where they are.</param>
    /// <param name="pause">How the writer of one that nobody waits for rests; null for one that does not.</param>
    /// <param name="reserve">What they may use when the disk is full.</param>
    internal SnapshotStore(IFileSystem files, Action<TimeSpan>? pause, DiskReserve reserve) =>
        (_files, _pause, Reserve) = (files, pause, reserve);

    internal DiskReserve Reserve { get; }

    /// <summary>
    /// Starts a snapshot of this replica's own state. Writing takes time on purpose (<see cref="IoThrottle"/>): it needs a thread of its
    /// own.
    /// </summary>
    /// <param name="cluster">The cluster the state belongs to.</param>
    /// <param name="position">The last position that it covers.</param>
    /// <exception cref="StorageFailureException">The disk is full, or failed.</exception>
    public SnapshotFileWriter Create(ClusterId cluster, LogPosition position) =>
        Start(cluster, position, "", new IoThrottle(_pause));

    /// <summary>Starts a snapshot that another replica sends. It may run beside one of this replica's own.</summary>
    public SnapshotFileWriter Receive(ClusterId cluster, LogPosition position) =>
        Start(cluster, position, ".received", new IoThrottle(pause: null));

    /// <summary>Opens a complete snapshot to load it or to serve it to others.</summary>
    /// <exception cref="DamagedDataException">It is missing, or its header does not verify.</exception>
    public SnapshotFileReader Open(LogPosition position)
    {
        var reader = Open(position.Index);
        if (reader.Position == position) return reader;
        reader.Dispose();
        throw new DamagedDataException(_files.PathOf(FileNames.Snapshot(position.Index.Value)), 0, "this is another snapshot");
    }

    /// <summary>Opens the file that has its name from this index, whatever the log says of it.</summary>
    internal SnapshotFileReader Open(LogIndex index)
    {
        var name = FileNames.Snapshot(index.Value);
        IFile file;
        try
        {
            file = _files.Open(name);
        }
        catch (StorageFailureException exception) when (exception.ErrorNumber == NativeFile.NoEntry)
        {
            throw new DamagedDataException(_files.PathOf(name), 0, "the log needs this snapshot, and it is missing");
        }

        try
        {
            var reader = new SnapshotFileReader(file, _files.PathOf(name), () => Close(index));
            lock (_lock) _openReaders.Add(index);
            return reader;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>The highest index that a file has its name from; zero without any.</summary>
    internal LogIndex Newest()
    {
        var newest = LogIndex.Zero;
        foreach (var name in _files.List())
        {
            if (FileNames.IsSnapshot(name, out var index)) newest = LogIndex.Max(newest, new LogIndex(index));
        }

        return newest;
    }

    /// <summary>The oldest that somebody reads; <see cref="LogIndex.End"/> when nobody does.</summary>
    internal LogIndex OldestOpen()
    {
        lock (_lock) return _openReaders.Count == 0 ? LogIndex.End : _openReaders.Min();
    }

    /// <summary>A complete snapshot with this index is there.</summary>
    internal bool Has(LogIndex index)
    {
        lock (_lock) return _complete.ContainsKey(index.Value);
    }

    /// <summary>Bytes of the snapshot in force, and of those, complete or not, that are to take its place.</summary>
    internal (long Current, long Pending) Measure(LogIndex current)
    {
        lock (_lock)
        {
            var pending = _complete.Where(file => file.Key > current.Value).Sum(file => file.Value)
                + _temporaries.Values.Sum(writer => writer?.Length ?? 0);
            return (_complete.GetValueOrDefault(current.Value), pending);
        }
    }

    /// <summary>Deletes all snapshots before the one that the log names now. Readers of them may finish.</summary>
    internal void DropBefore(LogIndex index) => Drop(found => found < index.Value);

    /// <summary>At a start: only the snapshot that the log names is kept; what is newer was never installed.</summary>
    internal void DropAllExcept(LogIndex index)
    {
        Drop(found => found != index.Value);
        if (index == LogIndex.Zero) return;
        using var file = _files.Open(FileNames.Snapshot(index.Value));
        lock (_lock) _complete[index.Value] = file.Length;
    }

    internal void Publish(SnapshotFileWriter writer, IoThrottle throttle)
    {
        var name = FileNames.Snapshot(writer.Position.Index.Value);
        using (var reader = new SnapshotFileReader(_files.Open(writer.TemporaryName), _files.PathOf(writer.TemporaryName)))
            reader.Verify(throttle);
        _files.Rename(writer.TemporaryName, name);
        _files.SyncDirectory();
        lock (_lock)
        {
            _temporaries.Remove(writer.TemporaryName);
            _complete[writer.Position.Index.Value] = writer.Length;
        }
    }

    internal void Abandon(SnapshotFileWriter writer)
    {
        lock (_lock) _temporaries.Remove(writer.TemporaryName);
        if (_files.List().Contains(writer.TemporaryName)) _files.Delete(writer.TemporaryName);
    }

    private SnapshotFileWriter Start(ClusterId cluster, LogPosition position, string suffix, IoThrottle throttle)
    {
        var name = FileNames.TemporaryFor(FileNames.Snapshot(position.Index.Value) + suffix);
        lock (_lock) Invariant.Holds(_temporaries.TryAdd(name, null));
        try
        {
            var writer = new SnapshotFileWriter(this, _files.Create(name), cluster, position, throttle);
            lock (_lock) _temporaries[name] = writer;
            return writer;
        }
        catch
        {
            lock (_lock) _temporaries.Remove(name);
            throw;
        }
    }

    private void Close(LogIndex index)
    {
        lock (_lock) _openReaders.Remove(index);
    }

    private void Drop(Predicate<long> isObsolete)
    {
        var dropped = false;
        foreach (var name in _files.List())
        {
            if (!FileNames.IsSnapshot(name, out var index) || !isObsolete(index)) continue;
            lock (_lock) _complete.Remove(index);
            _files.Delete(name);
            dropped = true;
        }

        if (dropped) _files.SyncDirectory();
    }
}
