using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Actors;

/// <summary>
/// The slow snapshot I/O, which runs in background tasks. Each method returns the result that is passed to the replica. The open files of
/// each transfer are held here between steps.
/// </summary>
/// <param name="storage">The storage, which must stay open until <see cref="CloseAsync"/> has completed.</param>
/// <param name="closing">Cancels the long tasks, so that a server stops quickly whatever the size of its data.</param>
internal sealed class SnapshotFiles(ReplicaStorage storage, LoadProgress progress, CancellationToken closing)
{
    private readonly Dictionary<SnapshotTransfer, SnapshotExport> _outgoing = [];
    private IncomingFile? _incoming;
    private Task _taking = Task.CompletedTask;
    private Task _scrubbing = Task.CompletedTask;

    /// <summary>The queue for work on incoming snapshots, which writes their chunks in order.</summary>
    public SerialTaskQueue Incoming { get; } = new();

    /// <summary>
    /// The queue for work on outgoing snapshots. It reads one chunk at a time, in order, and never from a file that has been closed.
    /// </summary>
    public SerialTaskQueue Outgoing { get; } = new();

    /// <summary>
    /// Writes a snapshot of the replica's own state, one at a time. It gets a dedicated thread, because it takes long, and remoting and
    /// clients need the thread pool's few threads.
    /// </summary>
    /// <returns>The snapshot's size.</returns>
    public Task<long> TakeAsync(Checkpoint checkpoint) => StartThread(() => checkpoint.Write(cancellation: closing), out _taking);

    /// <summary>Captures a state on the replica's thread, and writes its dirty values in place of a snapshot.</summary>
    public Task SpillAsync(KeyValueState state)
    {
        var write = storage.Checkpoints.Spill.Begin(state, closing);
        return StartThread(
            () =>
            {
                write();
                return 0L;
            },
            out _taking);
    }

    /// <summary>Makes one throttled pass of the <see cref="Scrubber"/> at a time, and returns whether it was complete.</summary>
    public Task<bool> ScrubAsync(Func<KeyValueState> state, Action<DamagedDataException> onDamage) =>
        StartThread(() => new Scrubber(storage, onDamage).Run(state, new IoThrottle(Thread.Sleep), closing), out _scrubbing);

    /// <summary>Opens the latest snapshot, which must exist, for a transfer to another server.</summary>
    public (LogPosition Position, long Length) Open(SnapshotTransfer transfer)
    {
        var reader = new SnapshotExport(storage.OpenSnapshot()!);
        if (!_outgoing.TryAdd(transfer, reader))
            reader.Dispose();
        return (reader.Position, reader.Length);
    }

    /// <summary>Reads a chunk of an outgoing snapshot.</summary>
    public ReadOnlyMemory<byte> Read(SnapshotTransfer transfer, long offset, int length)
    {
        var bytes = new byte[length];
        var read = _outgoing[transfer].Read(offset, bytes);
        return bytes.AsMemory(0, read);
    }

    /// <summary>Ends an outgoing transfer, if it is open.</summary>
    public void Close(SnapshotTransfer transfer)
    {
        if (_outgoing.Remove(transfer, out var reader))
            reader.Dispose();
    }

    /// <summary>Writes a chunk of an incoming snapshot. Offset 0 restarts the file.</summary>
    /// <returns>The number of bytes written so far.</returns>
    public long Write(Effect.WriteSnapshot chunk)
    {
        if (chunk.Offset == 0)
        {
            Discard();
            _incoming = new IncomingFile(chunk.Transfer, new SnapshotImport(storage.Snapshots, chunk.Cluster, chunk.Position, closing));
        }

        // Ignore a chunk of an abandoned transfer.
        if (_incoming is not var (transfer, file) || transfer != chunk.Transfer)
            return 0;
        try
        {
            if (file.Length == chunk.Offset)
                file.Append(chunk.Bytes.Span);
            return file.Length;
        }
        catch
        {
            // The chunk may be repeated before the replica learns of the failure.
            Discard();
            throw;
        }
    }

    /// <summary>Deletes the file of the incoming snapshot, if there is one.</summary>
    public void Discard()
    {
        var file = _incoming?.File;
        _incoming = null;
        file?.Dispose();
    }

    /// <summary>Completes an incoming snapshot.</summary>
    /// <returns>The snapshot's metadata-only state and its size.</returns>
    public (KeyValueState State, long Length) Install(SnapshotTransfer transfer, LogPosition position)
    {
        if (_incoming is not var (open, file) || open != transfer)
            throw new InvalidOperationException("The snapshot transfer to install is not open.");
        _incoming = null;
        using (file)
            file.Complete();
        try
        {
            using var reader = storage.Snapshots.Open(position);
            return (reader.ReadState(includeItems: false, cancellation: closing), file.Length);
        }
        catch (Exception failure) when (failure is SnapshotDamagedException or DamagedDataException)
        {
            Reject(position);
            throw;
        }
    }

    /// <summary>Deletes the snapshot that <see cref="Install"/> has just completed, because the replica does not use it.</summary>
    public void Reject(LogPosition position) => storage.Snapshots.DropRejected(position.Index);

    /// <summary>Loads an installed snapshot, including its items.</summary>
    public KeyValueState Load(LogPosition position)
    {
        using var reader = storage.Snapshots.Open(position);
        return reader.ReadState(includeItems: true, progress, closing);
    }

    /// <summary>
    /// Waits for all tasks and closes all transfers, after the replica has stopped. Otherwise a task could change the directory after it
    /// has been unlocked, when it belongs to the next server.
    /// </summary>
    public async Task CloseAsync()
    {
        Incoming.Add(Discard);
        Outgoing.Add(() => Array.ForEach([.. _outgoing.Keys], Close));
        await Task.WhenAll(_taking, _scrubbing, Incoming.WhenIdle, Outgoing.WhenIdle)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static Task<T> StartThread<T>(Func<T> work, out Task started)
    {
        var task = Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        started = task;
        return task;
    }

    private sealed record IncomingFile(SnapshotTransfer Transfer, SnapshotImport File);
}
