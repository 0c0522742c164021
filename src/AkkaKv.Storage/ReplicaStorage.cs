using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Recovery;
using AkkaKv.Storage.Snapshots;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage;

/// <summary>
/// A server's persistent state. It is opened and recovered at startup, and stays locked until the server stops. The directory contains
/// <c>identity</c>, <c>lock</c>, <c>log-&lt;first index&gt;.wal</c>, <c>log-next.wal</c> (the preallocated next segment),
/// <c>snapshot-&lt;index&gt;.kv</c> and its <c>data-*.kv</c>, <c>reserve</c>, <c>*.tmp</c> for incomplete files and old segments that will
/// be reused, <c>roster</c> once the servers have changed, and <c>distrusted</c> if the storage must not be used again.
/// </summary>
/// <remarks>
/// The log is the source of truth. A snapshot becomes current when a log record that refers to it is durable. Only then are the previous
/// snapshot and the covered segments deleted. The identity file mirrors the log.
/// </remarks>
internal sealed class ReplicaStorage : IDisposable
{
    /// <summary>For a member that lags, the log is retained up to the data divided by this number. A snapshot is faster beyond.</summary>
    private const int RetainedLogDivisor = 4;

    private readonly IDisposable _lock;
    private readonly IFileSystem _files;
    private readonly DiskReserve _reserve;
    private readonly int _segmentBytes;
    private readonly int _retainedSegments;
    private readonly NotableEntries _notable;
    private KeyValueState? _state;
    private volatile LogErasure? _logErasure;
    private long _slowestMember = LogIndex.End.Value;

    private ReplicaStorage(
        IDisposable directoryLock, IFileSystem files, StorageOptions options, StorageIdentity identity,
        Func<SnapshotFileReader, KeyValueState>? load)
    {
        _lock = directoryLock;
        _files = files;
        _reserve = new DiskReserve(files, options.HasDiskReserve);
        (_segmentBytes, _retainedSegments) = (options.SegmentBytes, options.RetainedSegments);
        Snapshots = new SnapshotDirectory(files, options.PrepareInBackground ? CreateSnapshotThrottle : null, _reserve);
        Snapshots.DataFiles.AddExisting();
        Snapshots.DataFiles.Values = options.CreateValueStore?.Invoke(Snapshots.DataFiles);
        Snapshots.Preload = options.Preload;
        var newest = Snapshots.Newest();
        var preloader = load is null || newest == LogIndex.Zero ? null : new SnapshotPreloader(Snapshots, newest, load);
        var recovered = LogRecovery.Run(files, identity.StoreId, _reserve);
        _notable = recovered.Notable;
        try
        {
            var content = recovered.Content;
            _state = preloader?.Take(content.Base)?.State ?? VerifySnapshot(content.Base, load);
            Snapshots.DropAllExcept(content.Base.Index);
            Identity = UpdateIdentity(identity, content);
            Log = new WriteAheadLog(files, options, recovered, Snapshots, OpenSource(options, recovered.HasNext));
            Budget = new DiskBudget(files, options, Snapshots, Log);
            Checkpoints = new Checkpointer(Snapshots, Budget, options);
            Log.Start();
        }
        catch
        {
            Log?.Dispose();
            foreach (var segment in recovered.Segments) segment.File.Dispose();
            throw;
        }
    }

    public StorageIdentity Identity { get; private set; }

    public WriteAheadLog Log { get; }

    public SnapshotDirectory Snapshots { get; }

    public DiskBudget Budget { get; }

    public Checkpointer Checkpoints { get; }

    /// <summary>The entries after the snapshot, read from disk as they are enumerated. Nothing may be written meanwhile.</summary>
    /// <exception cref="DamagedDataException">An entry is corrupt.</exception>
    public IEnumerable<Entry> Entries
    {
        get
        {
            var last = Log.Base.Index;
            foreach (var entry in LogReader.ReadAfter(last, Log.Read))
            {
                last = entry.Index;
                yield return entry;
            }

            // A read ends early if the storage is closed. A replica with a shorter log would disown entries that it has acknowledged.
            Invariant.Holds(last == Log.Content.Last);
        }
    }

    /// <summary>The size of the current snapshot. Readable from any thread.</summary>
    public SnapshotSize SnapshotSize => Snapshots.Measure(Log.Base.Index).Current;

    /// <summary>True if the current snapshot is known to be damaged, so that a restart would fail. Readable from any thread.</summary>
    public bool IsSnapshotDamaged => Snapshots.IsDamaged(Log.Base.Index);

    /// <summary>The last entry that all members are known to have. The host sets it, on any thread.</summary>
    public LogIndex SlowestMember
    {
        get => new(Volatile.Read(ref _slowestMember));
        set => Volatile.Write(ref _slowestMember, value.Value);
    }

    /// <summary>The last erasure of the log; null if there was none. The host sets it, on any thread.</summary>
    public LogErasure? LogErasure
    {
        get => _logErasure;
        set => _logErasure = value;
    }

    /// <summary>The folder into which damaged files were moved during this startup, or null if there were none.</summary>
    public string? DiscardedInto { get; private set; }

    /// <summary>Locks the directory and recovers the storage. An empty directory becomes uninitialized storage.</summary>
    /// <exception cref="DamagedDataException">Durable data is damaged (exit code 3).</exception>
    /// <exception cref="StorageRefusedException">This server cannot use the directory.</exception>
    /// <exception cref="StorageFailureException">A disk operation failed.</exception>
    /// <param name="files">The data directory.</param>
    /// <param name="options">The storage's owner and layout.</param>
    /// <param name="preload">
    /// Reads the state from the newest snapshot on a separate thread while the log is being recovered, for <see cref="Load"/> to return.
    /// Pass null to do all work on the caller's thread.
    /// </param>
    public static ReplicaStorage Open(
        IFileSystem files, StorageOptions options, Func<SnapshotFileReader, KeyValueState>? preload = null)
    {
        Invariant.Holds(options.SegmentBytes >= SegmentFactory.SegmentBytesMin);
        Invariant.Holds(options.SegmentBytes % LogFormat.BlockBytes == 0);
        Invariant.Holds(options.EntryBytesMax > 0);
        var directoryLock = files.Lock(FileNames.Lock);
        try
        {
            StorageReplacement.ThrowIfSwitching(files);
            RemoveTemporaries(files);

            // A killed process may have left unsynced directory entries. Sync them before anything comes to depend on them.
            files.SyncDirectory();
            try
            {
                return Recover(directoryLock, files, options, preload);
            }
            catch (DamagedDataException) when (options.DiscardDamagedInto is not null)
            {
                Quarantine(files, options.DiscardDamagedInto);
                var storage = Recover(directoryLock, files, options, preload);
                storage.DiscardedInto = options.DiscardDamagedInto;
                return storage;
            }
        }
        catch
        {
            directoryLock.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Returns the state that the replica starts from (rule R11). Call it only once. Unless the state was preloaded,
    /// <paramref name="load"/> reads it from the snapshot, or creates an empty state if there is no snapshot.
    /// </summary>
    /// <exception cref="DamagedDataException">The snapshot is corrupt.</exception>
    /// <param name="load">Reads the state.</param>
    /// <param name="tailBytes">How much of the end of the log to supply without omissions.</param>
    public RecoveredReplica Load(Func<SnapshotFileReader?, KeyValueState> load, int tailBytes = Limits.ReplicaTailBytes)
    {
        var state = _state;
        if (state is null)
        {
            using var reader = Log.Base == LogPosition.Start ? null : Snapshots.Open(Log.Base);
            state = load(reader);
        }

        // Drop the reference. Otherwise the storage would keep this state alive after the replica has replaced it.
        _state = null;
        Snapshots.Preload = Snapshots.Preload.AfterStart;
        Budget.State = (state.Size, state.AppliedIndex);
        var entries = new StartupEntries(Log, _notable, tailBytes);
        return new RecoveredReplica
        {
            Mode = Log.Mode,
            StoreId = Identity.StoreId,
            Incarnation = Log.Incarnation,
            ClusterId = Log.ClusterId,
            Promised = Log.Promised,
            HasDiscardedData = _files.List().Contains(FileNames.Emptied),
            State = state,
            Values = Snapshots.DataFiles.Values,
            Snapshot = Log.Base,
            Entries = entries.Read(),
            OmittedBytes = entries.OmittedBytes,
        };
    }

    /// <summary>
    /// Opens the current snapshot for transfer, or returns null if there is none. Callable from any thread. If a newer snapshot replaces it
    /// concurrently, the newer one is opened.
    /// </summary>
    /// <exception cref="DamagedDataException">The snapshot is missing or its header is corrupt.</exception>
    public SnapshotFileReader? OpenSnapshot()
    {
        while (true)
        {
            var position = Log.Base;
            if (position == LogPosition.Start) return null;
            try
            {
                return Snapshots.Open(position);
            }
            catch (DamagedDataException) when (Log.Base != position)
            {
                // A newer snapshot replaced it. Retry with that one.
            }
        }
    }

    /// <summary>
    /// Copies the cluster id to the identity file, deletes old snapshots and the segments that only they needed, and reserves disk space
    /// for the next snapshot. Call it at startup, after the cluster or the current snapshot has changed durably, when
    /// <see cref="DiskBudget.IsUpdateDue"/>, and periodically while disk space is low. Callable from any thread, but not concurrently.
    /// </summary>
    /// <param name="pause">Throttles deletion; null for no throttling. See <see cref="IFileSystem.DeleteDurably"/>.</param>
    /// <returns>The disk space status.</returns>
    public DiskRoom CleanUp(Action<TimeSpan>? pause = null)
    {
        Identity = UpdateIdentity(Identity, Log.Content);
        var written = Budget.LastCheckpoint is { Stage: CheckpointStage.Written } found ? found : null;
        var current = Log.Base.Index;
        var awaitsReaders = Snapshots.HasObsoleteReaders(current);
        Snapshots.DropBefore(current);

        // Scarce space goes back into the reserve at once, before another program takes it.
        if (Budget.Room != DiskRoom.Enough) pause = null;

        // Retain the log after any snapshot that is being transferred. Otherwise the follower would need a new snapshot each time it
        // finishes one.
        var covered = LogIndex.Min(current, Snapshots.OldestOpen());
        if (LogErasure is { IsComplete: false } erasure)
        {
            Log.DropThrough(covered, pause);
            DeleteSpares(keptBytes: 0, pause);
            erasure.OnCleanedUp(current);
        }
        else
        {
            var forSlowest = (int)(Budget.State.Size.Bytes / RetainedLogDivisor / _segmentBytes);
            Log.DropThrough(LogIndex.Min(covered, SlowestMember), pause, _retainedSegments, TryKeepAsSpare);
            Log.DropThrough(covered, pause, Math.Max(_retainedSegments, forSlowest), TryKeepAsSpare);
            DeleteSpares(Budget.SpareBytesMax, pause);
        }

        if (Budget.Update(current, awaitsReaders) != DiskRoom.Enough)
        {
            Log.DropThrough(current, pause);
            Budget.Update(current, awaitsReaders);
        }

        if (written is not null && written.Position.Index <= current) written.Stage = CheckpointStage.Done;
        return Budget.Room;
    }

    /// <summary>
    /// Marks the storage as unusable because it is intact but older than what this server acknowledged (rule R12). Every later startup
    /// treats it as damaged. Callable from any thread.
    /// </summary>
    /// <param name="reason">The explanation for the operator.</param>
    /// <returns>The exception that the next startup will throw.</returns>
    public DamagedDataException MarkDistrusted(string reason)
    {
        try
        {
            using var file = _files.Create(FileNames.Distrusted);
            file.Write(0, Encoding.UTF8.GetBytes(reason));
            file.Sync();
            _files.SyncDirectory();
        }
        catch (StorageFailureException)
        {
            // The marker could not be written. The leader will detect the stale storage again after the next startup.
        }

        return new DamagedDataException(_files.PathOf(FileNames.Distrusted), 0, reason);
    }

    public void Dispose()
    {
        Log.Dispose();
        _lock.Dispose();
    }

    private static ReplicaStorage Recover(
        IDisposable directoryLock, IFileSystem files, StorageOptions options, Func<SnapshotFileReader, KeyValueState>? preload)
    {
        var names = files.List();
        if (names.Contains(FileNames.Distrusted))
        {
            throw new DamagedDataException(files.PathOf(FileNames.Distrusted), 0, ReadDistrustReason(files));
        }

        if (!names.Contains(FileNames.Identity)) StorageCreation.Run(files, options, names);

        var identity = StorageIdentity.Read(files);
        if (identity.Server != options.Server)
        {
            throw new StorageRefusedException(
                $"the data in {files.Root} belongs to another server: it has position {identity.Server.Ordinal + 1} in id order, "
                + $"but this server has position {options.Server.Ordinal + 1}");
        }

        return new ReplicaStorage(directoryLock, files, options, identity, preload);
    }

    private static string ReadDistrustReason(IFileSystem files)
    {
        using var file = files.Open(FileNames.Distrusted);
        Span<byte> reason = stackalloc byte[512];
        var length = file.Read(0, reason);
        return length > 0 ? Encoding.UTF8.GetString(reason[..length]) : "these files are older than what was acknowledged";
    }

    private static void RemoveTemporaries(IFileSystem files)
    {
        var names = files.List().Where(FileNames.IsTemporary).ToLookup(FileNames.IsSpare);
        foreach (var name in names[false]) files.Delete(name);
        if (names.Contains(true)) new DiskReserve(files).AbsorbOldSpares(names[true]);
    }

    /// <summary>
    /// Moves the data files into <paramref name="folder"/>. The identity file goes first, so that partly moved storage is never mistaken
    /// for an intact one.
    /// </summary>
    private static void Quarantine(IFileSystem files, string folder)
    {
        var names = files.List().Where(name => name is not (FileNames.Lock or FileNames.Reserve or FileNames.Roster)).ToList();
        if (!names.Remove(FileNames.Emptied)) files.Create(FileNames.Emptied).Dispose();
        files.SyncDirectory();
        if (names.Remove(FileNames.Identity)) names.Insert(0, FileNames.Identity);
        foreach (var name in names) files.Quarantine(name, folder);
    }

    /// <summary>
    /// Copies the cluster id from the log to the identity file. Only a voter's cluster is recorded, because a nomination can still change.
    /// </summary>
    private StorageIdentity UpdateIdentity(StorageIdentity identity, LogState content)
    {
        var cluster = content.Mode == StoreMode.Voter ? content.ClusterId : ClusterId.None;
        if (cluster != ClusterId.None && _files.List().Contains(FileNames.Emptied)) _files.Delete(FileNames.Emptied);
        if (identity.ClusterId == cluster) return identity;

        // The log is written first, so after a crash the identity file can lag behind the log but never be ahead of it.
        if (identity.ClusterId != ClusterId.None)
        {
            throw new DamagedDataException(
                _files.PathOf(FileNames.Identity), 0, $"the cluster id is {identity.ClusterId}, but the log has {cluster}");
        }

        var updated = identity with { ClusterId = cluster };
        _reserve.RunWithReserve(() => updated.Write(_files));
        return updated;
    }

    private ISegmentSource OpenSource(StorageOptions options, bool hasNext)
    {
        var factory = new SegmentFactory(_files, _reserve, options.SegmentBytes, hasNext, () => Budget.TryAdmitSegment());
        return options.PrepareInBackground ? new BackgroundSegmentSource(factory) : factory;
    }

    /// <summary>
    /// Throttles a snapshot until the log has grown by half a segment, or writes need the space that it frees. The log that is written
    /// meanwhile stays on disk until the next snapshot, and a restart replays it.
    /// </summary>
    private IoThrottle CreateSnapshotThrottle()
    {
        var hurriesAt = Log.Written + (_segmentBytes / 2);
        return new IoThrottle(time =>
        {
            var isAwaited = Budget.IsSnapshotAwaited || Snapshots.DataFiles.Values?.AwaitsCheckpoint == true;
            if (Log.Written < hurriesAt && !isAwaited) Thread.Sleep(time);
        });
    }

    private void DeleteSpares(long keptBytes, Action<TimeSpan>? pause)
    {
        while (_reserve.TakeSpare(keptBytes) is { } spare) _files.DeleteDurably(spare, pause);
    }

    /// <summary>A reused segment gets entries at once after its rename, so that must be durable on demand.</summary>
    private bool TryKeepAsSpare(LogSegment segment) =>
        _files.SyncsDirectory && _reserve.TryAddSpare(FileNames.Segment(segment.First), FileNames.Spare(segment.Number), segment.Length);

    /// <summary>A damaged cold value must not stop the start, so only what is loaded is verified.</summary>
    /// <returns>The state, if it has been loaded.</returns>
    private KeyValueState? VerifySnapshot(LogPosition position, Func<SnapshotFileReader, KeyValueState>? load)
    {
        if (position == LogPosition.Start) return null;
        using var reader = Snapshots.Open(position);
        if (load is not null && Snapshots.DataFiles.Values is not null) return load(reader);
        reader.Verify();
        return null;
    }
}
