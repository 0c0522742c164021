using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Snapshots;

/// <summary>
/// Manages the storage's snapshot files. A complete file becomes current only when a checkpoint or restart record refers to it. The
/// previous file is retained until then, so a crash always leaves a complete current snapshot.
/// </summary>
internal sealed class SnapshotDirectory
{
    private readonly IFileSystem _files;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, SnapshotFileWriter?> _temporaries = [];
    private readonly Dictionary<long, long> _complete = []; // Length in bytes by snapshot index.
    private readonly List<LogIndex> _openReaders = []; // The snapshot index of each open reader.
    private readonly Func<IoThrottle>? _createThrottle;

    /// <param name="files">The data directory.</param>
    /// <param name="createThrottle">Creates the throttle of a local snapshot; null for no throttling.</param>
    /// <param name="reserve">The space to use when the disk is full.</param>
    internal SnapshotDirectory(IFileSystem files, Func<IoThrottle>? createThrottle, DiskReserve reserve) =>
        (_files, _createThrottle, Reserve) = (files, createThrottle, reserve);

    internal DiskReserve Reserve { get; }

    /// <summary>
    /// Starts a snapshot of this replica's state. Writing is throttled by <see cref="IoThrottle"/>, so it needs a dedicated thread.
    /// </summary>
    /// <param name="cluster">The cluster that the state belongs to.</param>
    /// <param name="position">The last position that the snapshot covers.</param>
    /// <param name="cancellation">Makes the writer fail at its next frame.</param>
    /// <exception cref="StorageFailureException">The disk is full or has failed.</exception>
    public SnapshotFileWriter Create(ClusterId cluster, LogPosition position, CancellationToken cancellation = default) =>
        Start(cluster, position, "", _createThrottle?.Invoke() ?? new IoThrottle(pause: null), cancellation);

    /// <summary>Starts a snapshot that is received from another replica. It may be written concurrently with a local snapshot.</summary>
    public SnapshotFileWriter Receive(ClusterId cluster, LogPosition position, CancellationToken cancellation = default) =>
        Start(cluster, position, ".received", new IoThrottle(pause: null), cancellation);

    /// <summary>Opens a complete snapshot for loading or transfer.</summary>
    /// <exception cref="DamagedDataException">The snapshot is missing or its header is corrupt.</exception>
    public SnapshotFileReader Open(LogPosition position)
    {
        var reader = Open(position.Index);
        if (reader.Position == position) return reader;
        reader.Dispose();
        throw new DamagedDataException(_files.PathOf(FileNames.Snapshot(position.Index.Value)), 0, "not the expected snapshot");
    }

    /// <summary>Opens the snapshot file for <paramref name="index"/>, whether or not the log refers to it.</summary>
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
            throw new DamagedDataException(_files.PathOf(name), 0, "the snapshot that the log refers to is missing");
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

    /// <summary>Returns the highest index among the snapshot files, or zero if there are none.</summary>
    internal LogIndex Newest()
    {
        var newest = LogIndex.Zero;
        foreach (var name in _files.List())
        {
            if (FileNames.IsSnapshot(name, out var index)) newest = LogIndex.Max(newest, new LogIndex(index));
        }

        return newest;
    }

    /// <summary>Returns the index of the oldest snapshot with an open reader, or <see cref="LogIndex.End"/> if there is none.</summary>
    internal LogIndex OldestOpen()
    {
        lock (_lock) return _openReaders.Count == 0 ? LogIndex.End : _openReaders.Min();
    }

    /// <summary>Returns whether a complete snapshot with this index exists.</summary>
    internal bool Has(LogIndex index)
    {
        lock (_lock) return _complete.ContainsKey(index.Value);
    }

    /// <summary>Returns the size of the current snapshot, and the total size of newer snapshots, including incomplete ones.</summary>
    internal (long Current, long Pending) Measure(LogIndex current)
    {
        lock (_lock)
        {
            var pending = _complete.Where(file => file.Key > current.Value).Sum(file => file.Value)
                + _temporaries.Values.Sum(writer => writer?.Length ?? 0);
            return (_complete.GetValueOrDefault(current.Value), pending);
        }
    }

    /// <summary>Deletes all snapshots before <paramref name="index"/>. Open readers are not affected.</summary>
    internal void DropBefore(LogIndex index) => Drop(found => found < index.Value);

    /// <summary>Deletes all snapshots except the current one. Called at startup, when any newer file was never made current.</summary>
    internal void DropAllExcept(LogIndex index)
    {
        Drop(found => found != index.Value);
        if (index == LogIndex.Zero) return;
        using var file = _files.Open(FileNames.Snapshot(index.Value));
        lock (_lock) _complete[index.Value] = file.Length;
    }

    /// <summary>Reads a new file back, and gives it its final name.</summary>
    /// <param name="verifier">Receives the content; null to verify only the file's checksums.</param>
    internal void Publish(SnapshotFileWriter writer, IoThrottle throttle, SnapshotReader? verifier, CancellationToken cancellation)
    {
        var name = FileNames.Snapshot(writer.Position.Index.Value);
        long length;
        using (var reader = new SnapshotFileReader(_files.Open(writer.TemporaryName), _files.PathOf(writer.TemporaryName)))
        {
            reader.Verify(throttle, verifier, cancellation);
            length = reader.Length; // The writer counts its last frame as a full one.
        }

        Reserve.RunWithReserve(() => _files.Rename(writer.TemporaryName, name));
        _files.SyncDirectory();
        lock (_lock)
        {
            _temporaries.Remove(writer.TemporaryName);
            _complete[writer.Position.Index.Value] = length;
        }
    }

    internal void Abandon(SnapshotFileWriter writer)
    {
        lock (_lock) _temporaries.Remove(writer.TemporaryName);
        if (_files.List().Contains(writer.TemporaryName)) _files.Delete(writer.TemporaryName);
    }

    private SnapshotFileWriter Start(
        ClusterId cluster, LogPosition position, string suffix, IoThrottle throttle, CancellationToken cancellation)
    {
        var name = FileNames.TemporaryFor(FileNames.Snapshot(position.Index.Value) + suffix);
        lock (_lock) Invariant.Holds(_temporaries.TryAdd(name, null));
        try
        {
            var writer = new SnapshotFileWriter(this, _files.Create(name), cluster, position, throttle, cancellation);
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
