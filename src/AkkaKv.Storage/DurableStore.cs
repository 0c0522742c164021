using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Storage;

/// <summary>
/// Everything one server remembers: opened once at a start, which recovers it, and held until the server stops. Files in
/// the directory: <c>identity</c>, <c>lock</c>, <c>log-&lt;first index&gt;.wal</c>, <c>log-next.wal</c> (made ahead),
/// <c>snapshot-&lt;index&gt;.kv</c>, <c>reserve</c>, <c>*.tmp</c> while something is being written, and <c>distrusted</c> in a store that
/// must not be used again.
/// </summary>
/// <remarks>
/// The log is the one source of truth. A snapshot counts from the record on that names it, the old one and the log before
/// it are deleted after that record is durable, and the identity file repeats what the log says.
/// </remarks>
public sealed class DurableStore : IDisposable
{
    private readonly IDisposable _lock;
    private readonly IFileSystem _files;
    private readonly DiskReserve _reserve;
    private readonly int _segmentBytes;
    private readonly int _retainedSegments;
    private KeyValueState? _state;
    private DiskRoom _diskSpace = DiskRoom.Enough;
    private long _cleanupDueAt;

    private DurableStore(
        IDisposable directoryLock, IFileSystem files, StoreOptions options, StoreIdentity identity,
        Func<SnapshotFileReader, KeyValueState>? load)
    {
        _lock = directoryLock;
        _files = files;
        _reserve = new DiskReserve(files);
        (_segmentBytes, _retainedSegments) = (options.SegmentBytes, options.RetainedSegments);
        Snapshots = new SnapshotStore(files, options.PrepareInBackground ? Thread.Sleep : null, _reserve);
        var newest = Snapshots.Newest();
        var preloader = load is null || newest == LogIndex.Zero ? null : new SnapshotPreloader(Snapshots, newest, load);
        var recovered = LogRecovery.Run(files, identity.StoreId, newest);
        try
        {
            var content = recovered.Content;
            if (preloader?.Take(content.Base) is { } loaded) (_state, SnapshotLength) = (loaded.State, loaded.Length);
            else VerifySnapshot(content.Base);
            Snapshots.DropAllExcept(content.Base.Index);
            Entries = recovered.Entries;
            Identity = UpdateIdentity(identity, content);
            Log = new WriteAheadLog(files, options, recovered, Snapshots, OpenSource(files, _reserve, options, recovered.HasSpare));
            Log.Start();
        }
        catch
        {
            Log?.Dispose();
            foreach (var segment in recovered.Segments) segment.File.Dispose();
            throw;
        }
    }

    public StoreIdentity Identity { get; private set; }

    public WriteAheadLog Log { get; }

    public SnapshotStore Snapshots { get; }

    /// <summary>The entries after the snapshot, as they were at the start; all durable. None once they were handed over.</summary>
    public IReadOnlyList<Entry> Entries { get; private set; }

    /// <summary>Bytes of the snapshot in force at the start; null when there was none.</summary>
    public long? SnapshotLength { get; private set; }

    /// <summary>The folder into which damaged files were moved at this start; null when there were none.</summary>
    public string? DiscardedInto { get; private set; }

    /// <summary>Takes the directory and recovers what it holds; an empty directory becomes a blank store.</summary>
    /// <exception cref="DamagedDataException">Something durable cannot be trusted: exit code 3.</exception>
    /// <exception cref="StoreRefusedException">The directory is not this server's to use.</exception>
    /// <exception cref="StorageFailureException">The disk failed.</exception>
    /// <param name="files">The directory.</param>
    /// <param name="options">Whose it is.</param>
    /// <param name="preload">
    /// Reads the state from a snapshot, on a thread of its own, while the log is being read; <see cref="Load"/> has it then. Null where
    /// everything must happen on the caller's thread.
    /// </param>
    public static DurableStore Open(
        IFileSystem files, StoreOptions options, Func<SnapshotFileReader, KeyValueState>? preload = null)
    {
        Invariant.Holds(options.SegmentBytes >= SegmentFactory.SegmentBytesMin);
        Invariant.Holds(options.SegmentBytes % LogFormat.BlockBytes == 0);
        Invariant.Holds(options.EntryBytesMax > 0);
        var directoryLock = files.Lock(FileNames.Lock);
        try
        {
            RemoveTemporaries(files);

            // Names that a killed process gave may be the kernel's alone: what is built on them now must not outlive them.
            files.SyncDirectory();
            try
            {
                return Recover(directoryLock, files, options, preload);
            }
            catch (DamagedDataException) when (options.DiscardDamagedInto is not null)
            {
                Quarantine(files, options.DiscardDamagedInto);
                var store = Recover(directoryLock, files, options, preload);
                store.DiscardedInto = options.DiscardDamagedInto;
                return store;
            }
        }
        catch
        {
            directoryLock.Dispose();
            throw;
        }
    }

    /// <summary>
    /// What the replica starts from (rule R11), once. <paramref name="load"/> reads the state from the snapshot unless that was done ahead,
    /// or makes an empty one when there is none.
    /// </summary>
    /// <exception cref="DamagedDataException">The snapshot does not verify.</exception>
    public RecoveredReplica Load(Func<SnapshotFileReader?, KeyValueState> load)
    {
        var state = _state;
        if (state is null)
        {
            using var reader = Log.Base == LogPosition.Start ? null : Snapshots.Open(Log.Base);
            state = load(reader);
        }

        // As long as the store lives, these would be a second copy of everything.
        var entries = Entries;
        (_state, Entries) = (null, []);
        return new RecoveredReplica
        {
            Mode = Log.Mode,
            StoreId = Identity.StoreId,
            Incarnation = Log.Incarnation,
            ClusterId = Log.ClusterId,
            Promised = Log.Promised,
            State = state,
            Snapshot = Log.Base,
            Entries = entries,
        };
    }

    /// <summary>
    /// Opens the snapshot in force, to send it to others; null before the first. Any thread may call it: a newer one may take its place
    /// at any moment, and then that one is opened.
    /// </summary>
    /// <exception cref="DamagedDataException">It is missing, or its header does not verify.</exception>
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
                // It was deleted since.
            }
        }
    }

    /// <summary>
    /// The log has grown so much that <see cref="CleanUp"/> must keep more room for the next snapshot. Any thread may ask.
    /// </summary>
    public bool IsCleanupDue => Volatile.Read(ref _cleanupDueAt) <= Log.Written;

    /// <summary>
    /// To be called once at first, when records that change the cluster or the snapshot in force became durable, when much was logged, and
    /// every now and then while there is not enough room: repeats the cluster id in the identity file, deletes older snapshots and the log
    /// that only they needed, and keeps room for the next snapshot. Any thread may call it, one at a time.
    /// </summary>
    /// <param name="pause">How it leaves the disk to others; null for no rests. See <see cref="IFileSystem.DeleteDurably"/>.</param>
    /// <returns>What there is room for.</returns>
    public DiskRoom CleanUp(Action<TimeSpan>? pause = null)
    {
        Identity = UpdateIdentity(Identity, Log.Content);
        Snapshots.DropBefore(Log.Base.Index);

        // Who is sent an older snapshot goes on with the log behind it, or would need the next one after it, and so on for ever.
        Log.DropThrough(LogIndex.Min(Log.Base.Index, Snapshots.OldestOpen()), pause, _retainedSegments);
        _diskSpace = UpdateReserve();
        if (_diskSpace == DiskRoom.Enough) return _diskSpace;
        Log.DropThrough(Log.Base.Index, pause);
        return _diskSpace = UpdateReserve();
    }

    /// <summary>
    /// Remembers that these files are in order but must not be used again, as they are older than what this server acknowledged (rule R12):
    /// every later start refuses them like damaged ones, or sets them aside. Any thread may call it.
    /// </summary>
    /// <param name="reason">Why, for the operator.</param>
    /// <returns>What a start will say.</returns>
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
            // No room even for this: the next start is told by the leader again.
        }

        return new DamagedDataException(_files.PathOf(FileNames.Distrusted), 0, reason);
    }

    public void Dispose()
    {
        Log.Dispose();
        _lock.Dispose();
    }

    private static DurableStore Recover(
        IDisposable directoryLock, IFileSystem files, StoreOptions options, Func<SnapshotFileReader, KeyValueState>? preload)
    {
        var names = files.List();
        if (names.Contains(FileNames.Distrusted))
        {
            throw new DamagedDataException(files.PathOf(FileNames.Distrusted), 0, ReadDistrustReason(files));
        }

        if (!names.Contains(FileNames.Identity)) StoreCreation.Run(files, options, names);

        var identity = StoreIdentity.Read(files);
        if (identity.Server != options.Server)
        {
            throw new StoreRefusedException(
                $"the data in {files.Root} belongs to another server: in the order of their ids to number {identity.Server.Slot + 1}, "
                + $"and this is number {options.Server.Slot + 1}");
        }

        return new DurableStore(directoryLock, files, options, identity, preload);
    }

    private static string ReadDistrustReason(IFileSystem files)
    {
        using var file = files.Open(FileNames.Distrusted);
        Span<byte> reason = stackalloc byte[512];
        var length = file.Read(0, reason);
        return length > 0 ? Encoding.UTF8.GetString(reason[..length]) : "these files are older than what was acknowledged";
    }

    private static ISegmentSource OpenSource(IFileSystem files, DiskReserve reserve, StoreOptions options, bool hasSpare)
    {
        var factory = new SegmentFactory(files, reserve, options.SegmentBytes, hasSpare);
        return options.PrepareInBackground ? new BackgroundSegmentSource(factory) : factory;
    }

    private static void RemoveTemporaries(IFileSystem files)
    {
        foreach (var name in files.List())
            if (FileNames.IsTemporary(name)) files.Delete(name);
    }

    /// <summary>The identity goes first: without it nothing that is left can be taken for a store in order.</summary>
    private static void Quarantine(IFileSystem files, string folder)
    {
        var names = files.List().Where(name => name is not (FileNames.Lock or FileNames.Reserve)).ToList();
        if (names.Remove(FileNames.Identity)) names.Insert(0, FileNames.Identity);
        foreach (var name in names) files.Quarantine(name, folder);
    }

    /// <summary>A nomination is no membership yet, and may change: the file names the cluster of a voter only.</summary>
    private StoreIdentity UpdateIdentity(StoreIdentity identity, LogState content)
    {
        var cluster = content.Mode == StoreMode.Voter ? content.ClusterId : ClusterId.None;
        if (identity.ClusterId == cluster) return identity;

        // A crash between the log's record and this file leaves the file behind the log, never before it.
        if (identity.ClusterId != ClusterId.None)
        {
            throw new DamagedDataException(
                _files.PathOf(FileNames.Identity), 0, $"it names cluster {identity.ClusterId}, the log says {cluster}");
        }

        var updated = identity with { ClusterId = cluster };
        _reserve.RunWithReserve(() => updated.Write(_files));
        return updated;
    }

    /// <summary>
    /// The next snapshot is hardly larger than the one before it and all that was logged since. An eighth more is kept, so that it is time
    /// for a snapshot before room is short, and a state as large as half of the disk is not written anew for every few bytes.
    /// </summary>
    private DiskRoom UpdateReserve()
    {
        var written = Log.Written;
        var (current, pending) = Snapshots.Measure(Log.Base.Index);
        var next = current + Log.BytesAfterSnapshot;
        var needed = Math.Max(0, next - pending);
        var headroom = Math.Max(_segmentBytes / 2, next / 8);
        Volatile.Write(ref _cleanupDueAt, written + (headroom / 2));
        if (_reserve.TryResize(needed + headroom, _segmentBytes)) return DiskRoom.Enough;

        // Once it is short there must be a little more, or it would be short again at once.
        if (_diskSpace == DiskRoom.Short) needed += headroom / 2;
        return _reserve.Has(needed + _segmentBytes) || _reserve.TryResize(needed, _segmentBytes) ? DiskRoom.Low : DiskRoom.Short;
    }

    private void VerifySnapshot(LogPosition position)
    {
        if (position == LogPosition.Start) return;
        using var reader = Snapshots.Open(position);
        reader.Verify();
        SnapshotLength = reader.Length;
    }
}
