using System.Collections.Concurrent;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Actors;

/// <summary>
/// The slow snapshot I/O, which runs in background tasks. Each method returns the result that is passed to the replica. The open files of
/// each transfer are held here between steps.
/// </summary>
internal sealed class SnapshotFiles(ReplicaStorage storage)
{
    private readonly ConcurrentDictionary<SnapshotTransfer, SnapshotFileReader> _outgoing = new();
    private IncomingFile? _incoming;

    /// <summary>The queue for work on incoming snapshots, which writes their chunks in order.</summary>
    public SerialTaskQueue Incoming { get; } = new();

    /// <summary>
    /// The queue for work on outgoing snapshots. It reads one chunk at a time, in order, and never from a file that has been closed.
    /// </summary>
    public SerialTaskQueue Outgoing { get; } = new();

    /// <summary>Writes a snapshot of the replica's own state.</summary>
    /// <returns>The snapshot's position and size.</returns>
    public (LogPosition Position, long Length) Take(PointInTimeView view, ClusterId cluster)
    {
        using (view)
        {
            using var file = storage.Snapshots.Create(cluster, view.Position);
            file.Complete(view);
            return (view.Position, file.Length);
        }
    }

    /// <summary>Opens the latest snapshot, which must exist, for a transfer to another server.</summary>
    public (LogPosition Position, long Length) Open(SnapshotTransfer transfer)
    {
        var reader = storage.OpenSnapshot()!;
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
        if (_outgoing.TryRemove(transfer, out var reader))
            reader.Dispose();
    }

    /// <summary>Writes a chunk of an incoming snapshot. Offset 0 restarts the file.</summary>
    /// <returns>The number of bytes written so far.</returns>
    public long Write(Effect.WriteSnapshot chunk)
    {
        if (chunk.Offset == 0)
        {
            Discard();
            _incoming = new IncomingFile(chunk.Transfer, storage.Snapshots.Receive(chunk.Cluster, chunk.Position));
        }

        // Ignore a chunk of an abandoned transfer.
        if (_incoming is not var (transfer, file) || transfer != chunk.Transfer)
            return 0;
        if (file.Length == chunk.Offset)
            file.Append(chunk.Bytes.Span);
        return file.Length;
    }

    /// <summary>Deletes the file of the incoming snapshot, if there is one.</summary>
    public void Discard() => Interlocked.Exchange(ref _incoming, null)?.File.Dispose();

    /// <summary>Completes an incoming snapshot.</summary>
    /// <returns>The snapshot's metadata-only state and its size.</returns>
    public (KeyValueState State, long Length) Install(SnapshotTransfer transfer, LogPosition position)
    {
        if (Interlocked.Exchange(ref _incoming, null) is not var (open, file) || open != transfer)
            throw new InvalidOperationException("The snapshot transfer to install is not open.");
        using (file)
            file.Complete();
        using var reader = storage.Snapshots.Open(position);
        return (reader.ReadState(includeItems: false), reader.Length);
    }

    /// <summary>Loads an installed snapshot, including its items.</summary>
    public KeyValueState Load(LogPosition position)
    {
        using var reader = storage.Snapshots.Open(position);
        return Load(reader);
    }

    /// <summary>Loads the state from a snapshot file, or returns an empty state if there is none.</summary>
    public static KeyValueState Load(SnapshotFileReader? file, ClusterId cluster) =>
        file is null ? new KeyValueState(cluster) : Load(file);

    /// <summary>Loads the state from a snapshot file.</summary>
    public static KeyValueState Load(SnapshotFileReader file) => file.ReadState();

    /// <summary>Closes all transfers when the server stops.</summary>
    public void Close()
    {
        Discard();
        foreach (var transfer in _outgoing.Keys)
            Close(transfer);
    }

    private sealed record IncomingFile(SnapshotTransfer Transfer, SnapshotFileWriter File);
}
