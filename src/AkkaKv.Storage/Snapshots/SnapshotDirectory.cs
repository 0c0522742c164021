using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Snapshots;

/// <summary>
/// Manages the storage's snapshot files. A complete file becomes current only when a checkpoint or restart record refers to it. The
/// previous file and its data files are retained until then, so a crash always leaves a complete current snapshot.
/// </summary>
internal sealed class SnapshotDirectory
{
    private const string ReceivedSuffix = ".received";

    private readonly IFileSystem _files;

    /// <summary>Keeps each file together with its entry in <see cref="_complete"/>. Unlike the other lock, it is held during I/O.</summary>
    private readonly Lock _namesLock = new();

    /// <summary>The data files of manifests that a namesake has replaced, but not durably yet. Uses the lock above.</summary>
    private readonly List<DataFileHold> _heldUntilSync = [];

    private readonly Lock _lock = new();
    private readonly Dictionary<string, SnapshotFileWriter?> _temporaries = [];
    private readonly Dictionary<long, Stored> _complete = []; // By snapshot index.
    private readonly List<Stored> _openReaders = []; // The snapshot of each open reader.
    private readonly Func<IoThrottle>? _createThrottle;

    /// <param name="files">The data directory.</param>
    /// <param name="createThrottle">Creates the throttle of a local snapshot; null for no throttling.</param>
    /// <param name="reserve">The space to use when the disk is full.</param>
    internal SnapshotDirectory(IFileSystem files, Func<IoThrottle>? createThrottle, DiskReserve reserve) =>
        (_files, _createThrottle, Reserve, DataFiles) = (files, createThrottle, reserve, new DataFileDirectory(files, reserve));

    internal DiskReserve Reserve { get; }

    internal DataFileDirectory DataFiles { get; }

    /// <summary>The rule by which the snapshots that are opened from now on load their values.</summary>
    internal PreloadRule Preload { get; set; } = PreloadRule.OnDemand;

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
        Start(cluster, position, ReceivedSuffix, new IoThrottle(pause: null), cancellation);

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
        lock (_namesLock)
        {
            var reader = SnapshotFileReader.Open(_files, FileNames.Snapshot(index.Value));
            (reader.Values, reader.Preload, reader.OnExternalFile) = (DataFiles.Values, Preload, DataFiles.Add);
            if (DataFiles.Values is not null && Preload.HasTiering) reader.Spill = new ValueSpill(DataFiles);
            lock (_lock)
            {
                // Nothing is registered, and nothing is deleted, before the log has been recovered.
                if (!_complete.TryGetValue(index.Value, out var stored)) return reader;
                var hold = Hold(stored.Files.Ids, isForReader: true);
                _openReaders.Add(stored);
                reader.OnClosed = () => Close(stored, hold);
                return reader;
            }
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
        lock (_lock) return _openReaders.Count == 0 ? LogIndex.End : _openReaders.Min(static open => open.Index);
    }

    /// <summary>Returns whether a complete snapshot with this index exists.</summary>
    internal bool Has(LogIndex index)
    {
        lock (_lock) return _complete.ContainsKey(index.Value);
    }

    /// <summary>Returns true if a reader keeps the files of a snapshot that the current one has replaced.</summary>
    internal bool HasObsoleteReaders(LogIndex current)
    {
        lock (_lock) return _openReaders.Exists(open => open.Index <= current && open != _complete.GetValueOrDefault(current.Value));
    }

    /// <summary>Returns the size of the current snapshot, and the bytes written for newer ones, including incomplete ones.</summary>
    internal (SnapshotSize Current, long Pending) Measure(LogIndex current)
    {
        lock (_lock)
        {
            var pending = 0L;
            foreach (var stored in _complete.Values) pending += stored.Index > current ? stored.Size.WrittenBytes : 0;
            foreach (var writer in _temporaries.Values) pending += writer?.DiskBytes ?? 0;
            return (_complete.GetValueOrDefault(current.Value)?.Size ?? default, pending);
        }
    }

    /// <summary>Records damage that a running server has found in one of these files, so that a new snapshot replaces it.</summary>
    internal void MarkDamaged(DamagedDataException damage)
    {
        var name = Path.GetFileName(damage.File);
        if (FileNames.IsDataFile(name, out var id)) DataFiles.MarkDamaged(id);
        if (!FileNames.IsSnapshot(name, out var index)) return;
        lock (_lock) _complete.GetValueOrDefault(index)?.IsDamaged = true;
    }

    /// <summary>
    /// Has a snapshot's files with external values replaced, so that it can be sent again. Called while no value is known to be damaged.
    /// If there were more than could be listed, that checkpoint finds the next ones.
    /// </summary>
    internal void ReplaceExternalValues(LogIndex index)
    {
        lock (_lock)
            foreach (var id in _complete.GetValueOrDefault(index.Value)?.WithExternalValues ?? []) DataFiles.MarkDamaged(id);
    }

    /// <summary>Returns true if a snapshot or one of its data files is known to be damaged.</summary>
    internal bool IsDamaged(LogIndex index)
    {
        lock (_lock)
            return _complete.TryGetValue(index.Value, out var stored) && (stored.IsDamaged || DataFiles.IsAnyDamaged(stored.WithKeys));
    }

    /// <summary>Deletes all snapshots before <paramref name="index"/>. Open readers are not affected.</summary>
    internal void DropBefore(LogIndex index) => Drop(found => found < index.Value);

    /// <summary>Deletes a received snapshot that is not installed. It stays if it has replaced a namesake, which may be in use.</summary>
    internal void DropRejected(LogIndex index) => Drop(found =>
    {
        lock (_lock) return found == index.Value && _complete.GetValueOrDefault(found) is { IsFreshImport: true };
    });

    /// <summary>Deletes all snapshots except the current one. Called at startup, when any newer file was never made current.</summary>
    internal void DropAllExcept(LogIndex index)
    {
        if (index != LogIndex.Zero)
        {
            using var reader = Open(index);
            Register(index, reader.Length, reader.DataFiles, writtenBytes: 0, isFreshImport: false);
        }

        Drop(found => found != index.Value);
    }

    /// <summary>Reads a new file back, and gives it its final name.</summary>
    /// <param name="verifier">Receives the content; null to verify only the file's checksums.</param>
    internal void Publish(SnapshotFileWriter writer, IoThrottle throttle, SnapshotReader? verifier, CancellationToken cancellation)
    {
        IReadOnlyList<DataFile> files;
        using (var reader = SnapshotFileReader.Open(_files, writer.TemporaryName))
        {
            reader.VerifyOnDisk(throttle, verifier, cancellation);
            files = reader.DataFiles;
        }

        var (index, isReceived) = (writer.Position.Index, writer.TemporaryName.Contains(ReceivedSuffix, StringComparison.Ordinal));
        lock (_namesLock)
        {
            // A file that replaces the current one's name is current at once, so all earlier names must be durable before.
            var hasNamesake = Has(index);
            if (hasNamesake) SyncNames();
            Reserve.RunWithReserve(() => _files.Rename(writer.TemporaryName, FileNames.Snapshot(index.Value)));
            lock (_lock)
            {
                _temporaries.Remove(writer.TemporaryName);
                Register(index, writer.Length, files, writer.DiskBytes, isFreshImport: isReceived && !hasNamesake);
            }

            try
            {
                SyncNames();
            }
            catch (StorageFailureException failure) when (failure.IsDiskFull && !hasNamesake)
            {
                // No log record will refer to this file, so its deletion need not be durable.
                _files.Delete(FileNames.Snapshot(index.Value));
                Unregister(found => found == index.Value);
                throw;
            }
        }
    }

    internal void Abandon(SnapshotFileWriter writer)
    {
        lock (_lock) _temporaries.Remove(writer.TemporaryName);
        _files.DeleteIfPresent(writer.TemporaryName);
        DataFiles.DeleteUnused();
    }

    private SnapshotFileWriter Start(
        ClusterId cluster, LogPosition position, string suffix, IoThrottle throttle, CancellationToken cancellation)
    {
        var name = FileNames.TemporaryFor(FileNames.Snapshot(position.Index.Value) + suffix);
        lock (_lock) Invariant.Holds(_temporaries.TryAdd(name, null));
        try
        {
            var writer = new SnapshotFileWriter(this, Reserve.Create(_files, name), cluster, position, throttle, cancellation);
            lock (_lock) _temporaries[name] = writer;
            return writer;
        }
        catch
        {
            lock (_lock) _temporaries.Remove(name);
            throw;
        }
    }

    private DataFileHold Hold(IEnumerable<DataFileId> ids, bool isForReader = false)
    {
        var hold = new DataFileHold(DataFiles, isForReader);
        foreach (var id in ids) Invariant.Holds(hold.TryAdd(id));
        return hold;
    }

    private void Register(LogIndex index, long length, IReadOnlyList<DataFile> files, long writtenBytes, bool isFreshImport)
    {
        var size = new SnapshotSize(length, files.Count, files.Sum(static file => file.Length), writtenBytes);
        var stored = new Stored(index, size, Hold(files.SelectMany(static file => file.ExternalFiles.Append(file.Id))))
        {
            IsFreshImport = isFreshImport,
            WithKeys = [.. files.Select(static file => file.Id)],
            WithExternalValues = [.. files.Where(static file => file.HasExternalValues).Select(static file => file.Id)],
        };
        lock (_lock)
        {
            if (_complete.TryGetValue(index.Value, out var replaced)) _heldUntilSync.Add(replaced.Files);
            _complete[index.Value] = stored;
        }
    }

    private void Unregister(Predicate<long> isDeleted)
    {
        lock (_lock)
        {
            foreach (var (index, stored) in _complete)
                if (isDeleted(index) && _complete.Remove(index)) stored.Files.Dispose();
        }
    }

    private void SyncNames()
    {
        _files.SyncDirectory();
        foreach (var hold in _heldUntilSync) hold.Dispose();
        _heldUntilSync.Clear();
    }

    private void Close(Stored stored, DataFileHold hold)
    {
        hold.Dispose();
        lock (_lock) _openReaders.Remove(stored);
    }

    private void Drop(Predicate<long> isObsolete)
    {
        lock (_namesLock)
        {
            var names = _files.List().Where(name => FileNames.IsSnapshot(name, out var index) && isObsolete(index)).ToList();
            foreach (var name in names) _files.Delete(name);
            if (names.Count > 0) SyncNames();
            Unregister(isObsolete);
        }

        DataFiles.DeleteUnused();
    }

    /// <summary>A complete snapshot.</summary>
    private sealed class Stored(LogIndex index, SnapshotSize size, DataFileHold files)
    {
        public LogIndex Index => index;

        public SnapshotSize Size => size;

        public DataFileHold Files => files;

        /// <summary>True if it was received, and no other snapshot had its index.</summary>
        public bool IsFreshImport { get; init; }

        /// <summary>The files that a start needs. The other <see cref="Files"/> have only external values.</summary>
        public required DataFileId[] WithKeys { get; init; }

        public required DataFileId[] WithExternalValues { get; init; }

        public bool IsDamaged { get; set; }
    }
}
