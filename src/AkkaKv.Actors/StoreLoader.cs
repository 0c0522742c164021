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
    // The recovered data is as large as the log, so this reference is cleared once the replica has taken it.
    private Task<RecoveryResult>? _recovered;
    private readonly Task _done;
    private DurableStore? _store;

    private StoreLoader(IFileSystem files, StoreOptions options)
    {
        Rosters = new RosterWriter(files);
        _recovered = Task.Factory.StartNew(
            () => Open(files, options), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _done = _recovered.ContinueWith(static _ => { }, TaskScheduler.Default);
    }

    /// <summary>Writes the roster file of the store's directory.</summary>
    public RosterWriter Rosters { get; }

    /// <summary>Starts opening the store in a directory. Failures are reported through <see cref="Take"/>.</summary>
    /// <param name="files">The directory.</param>
    /// <param name="options">The store's layout and owner.</param>
    public static StoreLoader Begin(IFileSystem files, StoreOptions options) => new(files, options);

    /// <summary>
    /// Hands the store and its recovered state to one replica. The task fails with <see cref="DamagedDataException"/>,
    /// <see cref="StoreRefusedException"/> or <see cref="StorageFailureException"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">Another replica has taken the store.</exception>
    internal Task<RecoveryResult> Take() =>
        Interlocked.Exchange(ref _recovered, null) ?? throw new InvalidOperationException("Another replica has already taken this store.");

    /// <summary>Waits for recovery to end and closes the store, which must no longer be in use.</summary>
    public async ValueTask DisposeAsync()
    {
        await _done.ConfigureAwait(false);
        await Rosters.DisposeAsync().ConfigureAwait(false);
        _store?.Dispose();
    }

    private RecoveryResult Open(IFileSystem files, StoreOptions options)
    {
        var start = Stopwatch.GetTimestamp();
        var store = DurableStore.Open(files, options, SnapshotFiles.Load);
        try
        {
            var replica = store.Load(file => SnapshotFiles.Load(file, store.Identity.ClusterId));
            _store = store;
            return new RecoveryResult(store, replica, Stopwatch.GetElapsedTime(start));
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
/// <param name="Replica">The replica's initial state.</param>
/// <param name="Duration">The duration of recovery.</param>
internal sealed record RecoveryResult(DurableStore Store, RecoveredReplica Replica, TimeSpan Duration)
{
    /// <summary>Starts a writer that appends to the store's log.</summary>
    public LogWriter StartWriter(ILogWriterListener listener) => new(Store, listener);
}
