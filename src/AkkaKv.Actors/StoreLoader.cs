using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Core.Replication;
using AkkaKv.Storage;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Actors;

/// <summary>
/// Opens and recovers a store in the background. Recovering a large store takes seconds, so it starts before the actor system does. This
/// object owns the store until it is disposed.
/// </summary>
internal sealed class StoreLoader : IAsyncDisposable
{
    // The recovered state may be replaced later, so this reference is cleared once the replica has taken it.
    private Task<(DurableStore Store, RecoveredReplica Content)>? _recovered;
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private Task _done;
    private DurableStore? _store;

    private StoreLoader(IFileSystem files, StoreOptions options, bool mayBootstrapItself)
    {
        Rosters = new("the list of servers", roster => RosterFile.Write(files, roster));
        Origins = new("the origin of the store", origin => OriginFile.Write(files, _store!.Identity.StoreId, origin));
        Proofs = new("the list of servers that have run", members => ProofFile.Write(files, members));
        _recovered = Task.Factory.StartNew(
            () => Open(files, options, mayBootstrapItself), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _done = _recovered.ContinueWith(static _ => { }, TaskScheduler.Default);
    }

    /// <summary>Writes the roster file of the store's directory.</summary>
    public SideFileWriter<Roster> Rosters { get; }

    /// <summary>Writes the origin file of the store's directory, once the store is open.</summary>
    public SideFileWriter<StoreOrigin> Origins { get; }

    /// <summary>Writes the proof file of the store's directory.</summary>
    public SideFileWriter<ImmutableArray<RosterMember>> Proofs { get; }

    /// <summary>Starts opening the store in a directory. Failures are reported through <see cref="Take"/>.</summary>
    /// <param name="files">The directory.</param>
    /// <param name="options">The store's layout and owner.</param>
    /// <param name="mayBootstrapItself">Whether an empty store may bootstrap a cluster without an operator.</param>
    public static StoreLoader Begin(IFileSystem files, StoreOptions options, bool mayBootstrapItself = false) =>
        new(files, options, mayBootstrapItself);

    /// <summary>
    /// Hands the store and its recovered state to one replica. The task fails with <see cref="DamagedDataException"/>,
    /// <see cref="StoreRefusedException"/> or <see cref="StorageFailureException"/>.
    /// </summary>
    /// <param name="createReplica">Runs on a dedicated thread, because it reads the log.</param>
    /// <exception cref="InvalidOperationException">Another replica has taken the store.</exception>
    internal Task<RecoveryResult> Take(Func<DurableStore, RecoveredReplica, Replica> createReplica)
    {
        var recovered = Interlocked.Exchange(ref _recovered, null)
            ?? throw new InvalidOperationException("Another replica has already taken this store.");
        var result = recovered.ContinueWith(
            opened =>
            {
                var (store, content) = opened.GetAwaiter().GetResult();
                return new RecoveryResult(store, createReplica(store, content), Stopwatch.GetElapsedTime(_startedAt));
            },
            CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
        _done = result.ContinueWith(static _ => { }, TaskScheduler.Default);
        return result;
    }

    /// <summary>Waits for recovery to end and closes the store, which must no longer be in use.</summary>
    public async ValueTask DisposeAsync()
    {
        await _done.ConfigureAwait(false);
        await Rosters.DisposeAsync().ConfigureAwait(false);
        await Origins.DisposeAsync().ConfigureAwait(false);
        await Proofs.DisposeAsync().ConfigureAwait(false);
        _store?.Dispose();
    }

    private (DurableStore Store, RecoveredReplica Content) Open(IFileSystem files, StoreOptions options, bool mayBootstrapItself)
    {
        var store = DurableStore.Open(files, options, SnapshotFiles.Load);
        try
        {
            var content = store.Load(file => SnapshotFiles.Load(file, store.Identity.ClusterId));
            var origin = OriginFile.Prepare(files, content.StoreId, content.Mode, mayBootstrapItself);
            _store = store;
            return (store, content with { Origin = origin, Proven = ProofFile.Read(files) });
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }
}

/// <summary>The result of recovery.</summary>
/// <param name="Store">The open store.</param>
/// <param name="Replica">The replica, which has not run yet.</param>
/// <param name="Duration">The duration of recovery.</param>
internal sealed record RecoveryResult(DurableStore Store, Replica Replica, TimeSpan Duration)
{
    /// <summary>Starts a writer that appends to the store's log.</summary>
    public LogWriter StartWriter(ILogWriterListener listener) => new(Store, listener);
}
