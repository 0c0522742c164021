using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Polling;
using AkkaKv.Storage;
using AkkaKv.Storage.Recovery;
using AkkaKv.Storage.Snapshots;
using AkkaKv.Storage.Wal;
using AkkaKv.Storage.Watching;

namespace AkkaKv.Actors;

/// <summary>
/// Opens and recovers a replica's storage in the background. Recovering much data takes seconds, so it starts before the actor system does.
/// This object owns the storage until it is disposed.
/// </summary>
internal sealed class StorageLoader : IAsyncDisposable
{
    // The recovered state may be replaced later, so this reference is cleared once the replica has taken it.
    private Task<(ReplicaStorage Storage, RecoveredReplica Content)>? _recovered;
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly CancellationTokenSource _closing = new();
    private readonly LoadProgress _progress;
    private Task _done;
    private ReplicaStorage? _storage;
    private SnapshotFiles? _snapshots;

    private StorageLoader(IFileSystem files, StorageOptions options, bool mayBootstrapItself, LoadProgress progress)
    {
        _progress = progress;
        if (options.KeptDataFilesMax is { } max && files.Identify("") is not null)
            files = new WatchedFileSystem(files, max);
        Files = files;
        Rosters = new("the list of servers", roster => RosterFile.Write(files, roster));
        Origins = new("the origin of the store", origin => OriginFile.Write(files, _storage!.Identity.StoreId, origin));
        Proofs = new("the list of servers that have run", members => ProofFile.Write(files, members));
        _recovered = Task.Factory.StartNew(
            () => Open(files, options, mayBootstrapItself), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _done = _recovered.ContinueWith(static _ => { }, TaskScheduler.Default);
    }

    /// <summary>The storage's directory.</summary>
    public IFileSystem Files { get; }

    /// <summary>Null until the directory is locked, and if it is not watched.</summary>
    public DirectoryWatch? Watch => (Files as WatchedFileSystem)?.Watch;

    /// <summary>Writes the roster file of the storage's directory.</summary>
    public SideFileWriter<Roster> Rosters { get; }

    /// <summary>Writes the origin file of the storage's directory, once the storage is open.</summary>
    public SideFileWriter<StoreOrigin> Origins { get; }

    /// <summary>Writes the proof file of the storage's directory.</summary>
    public SideFileWriter<ImmutableArray<RosterMember>> Proofs { get; }

    /// <summary>Returns a number of data files to keep open: half of the descriptors that no client needs.</summary>
    public static int SpareFilesBeside(int clientsMax) =>
        Math.Max(OpenFileLimit.SpareConnections, OpenFileLimit.ClientsMax - clientsMax) / 2;

    /// <summary>Starts opening the storage in a directory. Failures are reported through <see cref="Take"/>.</summary>
    /// <param name="files">The directory.</param>
    /// <param name="options">The storage's layout and owner.</param>
    /// <param name="mayBootstrapItself">Whether empty storage may bootstrap a cluster without an operator.</param>
    /// <param name="progress">Receives the progress of each snapshot that is loaded, now or later.</param>
    public static StorageLoader Begin(
        IFileSystem files, StorageOptions options, bool mayBootstrapItself = false, LoadProgress? progress = null) =>
        new(files, options, mayBootstrapItself, progress ?? new LoadProgress());

    /// <summary>
    /// Hands the storage and its recovered state to one replica. The task fails with <see cref="DamagedDataException"/>,
    /// <see cref="StorageRefusedException"/> or <see cref="StorageFailureException"/>.
    /// </summary>
    /// <param name="createReplica">Runs on a dedicated thread, because it reads the log.</param>
    /// <exception cref="InvalidOperationException">Another replica has taken the storage.</exception>
    internal Task<RecoveryResult> Take(Func<ReplicaStorage, RecoveredReplica, Replica> createReplica)
    {
        var recovered = Interlocked.Exchange(ref _recovered, null)
            ?? throw new InvalidOperationException("Another replica has already taken this storage.");
        var result = recovered.ContinueWith(
            opened =>
            {
                var (storage, content) = opened.GetAwaiter().GetResult();
                _snapshots = new SnapshotFiles(storage, _progress, _closing.Token);
                return new RecoveryResult(storage, _snapshots, createReplica(storage, content), Stopwatch.GetElapsedTime(_startedAt));
            },
            CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
        _done = result.ContinueWith(static _ => { }, TaskScheduler.Default);
        return result;
    }

    /// <summary>Cancels and awaits the snapshot tasks, awaits recovery, and closes the storage. The replica must have stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _done.ConfigureAwait(false);
        if (_storage is not null)
            Watch?.Stop();
        if (_snapshots is not null)
            await _snapshots.CloseAsync().ConfigureAwait(false);
        await Rosters.DisposeAsync().ConfigureAwait(false);
        await Origins.DisposeAsync().ConfigureAwait(false);
        await Proofs.DisposeAsync().ConfigureAwait(false);
        _storage?.Dispose();
        _closing.Dispose();
    }

    private (ReplicaStorage Storage, RecoveredReplica Content) Open(IFileSystem files, StorageOptions options, bool mayBootstrapItself)
    {
        var closing = _closing.Token;
        KeyValueState Load(SnapshotFileReader file)
        {
            KeyValueState Read() => file.ReadState(includeItems: true, _progress, closing);
            if (options.UntieredLimits is { } limits)
                UntieredStart.Check(files, file, limits, Read);
            return Read();
        }

        var storage = ReplicaStorage.Open(files, options, Load);
        try
        {
            var content = storage.Load(file => file is null ? new KeyValueState(storage.Identity.ClusterId) : Load(file));
            var origin = OriginFile.Prepare(files, content.StoreId, content.Mode, mayBootstrapItself);
            _storage = storage;
            _progress.Length = 0; // The load of a snapshot that was then discarded has left its progress.
            return (storage, content with { Origin = origin, Proven = ProofFile.Read(files) });
        }
        catch
        {
            storage.Dispose();
            throw;
        }
    }
}

/// <summary>The result of recovery.</summary>
/// <param name="Storage">The open storage.</param>
/// <param name="Snapshots">Its snapshot tasks, which the loader ends before it closes the storage.</param>
/// <param name="Replica">The replica, which has not run yet.</param>
/// <param name="Duration">The duration of recovery.</param>
internal sealed record RecoveryResult(ReplicaStorage Storage, SnapshotFiles Snapshots, Replica Replica, TimeSpan Duration)
{
    /// <summary>Starts a writer that appends to the storage's log.</summary>
    public LogWriter StartWriter(ILogWriterListener listener) => new(Storage, listener);
}
