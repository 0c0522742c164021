using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Backups;

/// <summary>
/// The reply to SYNC: an RDB file of one instant, between two equal marks. A thread of its own encodes it, because a value cannot be
/// encoded in steps, and waits while the client's connection is behind.
/// </summary>
internal sealed class RdbTransfer(ClientState client, ClientMemory memory, ILoggingAdapter log) : IClientReadSink
{
    private const int ChunkBytes = 64 * 1024, ChunksMax = 8, MarkLength = 40;

    /// <summary>The server keeps the old version of all that changes meanwhile, so a client that does not read is disconnected.</summary>
    private const int UnreadMillisecondsMax = 30_000;

    private const int PollMilliseconds = 100;

    private readonly ConcurrentQueue<byte[]> _chunks = [];
    private readonly object _room = new();
    private volatile bool _isCancelled, _hasEnded;

    /// <summary>True once no further chunk is added.</summary>
    public bool HasEnded => _hasEnded;

    public bool HasChunk => !_chunks.IsEmpty;

    /// <summary>The error if the transfer could not begin.</summary>
    public string? Refusal { get; private set; }

    public void OnReadable(KeyValueState state)
    {
        var view = state.OpenView();
        Task.Factory.StartNew(() => Run(view), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public void OnRefused(ReplyStatus status)
    {
        Refusal = StatusErrors.For(status);
        End();
    }

    /// <summary>Returns null if no chunk is ready.</summary>
    public byte[]? Take()
    {
        if (!_chunks.TryDequeue(out var chunk))
            return null;
        lock (_room)
            Monitor.Pulse(_room);
        return chunk;
    }

    public void Cancel() => _isCancelled = true;

    private void Run(PointInTimeView view)
    {
        var isComplete = false;
        try
        {
            var mark = RandomNumberGenerator.GetHexString(MarkLength, lowercase: true);
            Send(view, Encoding.ASCII.GetBytes($"$EOF:{mark}\r\n"));
            WriteFile(view);
            Send(view, Encoding.ASCII.GetBytes(mark));
            isComplete = true;
        }
        catch (Exception failure) when (failure is IOException or ColdValueException or OutOfMemoryException)
        {
            log.Warning("The RDB file for a client was not completed: {0}", failure.Message);
        }
        finally
        {
            // The protocol has no error inside a file. A client notices that the mark is missing.
            view.Dispose();
            if (!isComplete)
                client.Connection.Signal(ClientSignals.Abort);
            End();
        }
    }

    private void WriteFile(PointInTimeView view)
    {
        var hasKeys = !client.SyncOptions.HasFlag(SyncOptions.OnlyFunctions);
        using var writer = new RdbWriter(bytes => Send(view, bytes));
        while (view.TryNext(out var items))
        {
            foreach (var item in items.Span)
            {
                if (view.Database == Databases.SystemDatabase || (hasKeys && view.Database < Limits.DatabasesMax && view.IsVisible(item)))
                    Write(writer, view, item);
            }
        }

        writer.Complete();
    }

    private void Write(RdbWriter writer, PointInTimeView view, Item item)
    {
        var bytes = RdbWriter.MemoryOf(item);
        if (bytes > 0 && !memory.TryKeep(bytes))
            throw new IOException("A value does not fit into the memory for clients. `akkakv export --rdb` does not need that.");
        try
        {
            writer.Write(view.Database, item, view.ExpiryTime);
        }
        finally
        {
            if (bytes > 0)
                memory.Keep(-bytes);
        }
    }

    private void Send(PointInTimeView view, ReadOnlySpan<byte> bytes)
    {
        for (; !bytes.IsEmpty; bytes = bytes[Math.Min(bytes.Length, ChunkBytes)..])
        {
            AwaitRoom(view);
            _chunks.Enqueue(bytes[..Math.Min(bytes.Length, ChunkBytes)].ToArray());
            client.Wake();
        }
    }

    private void AwaitRoom(PointInTimeView view)
    {
        lock (_room)
        {
            for (var waited = 0; !_isCancelled && _chunks.Count >= ChunksMax; waited += PollMilliseconds)
            {
                view.ThrowIfAbandoned();
                if (waited >= UnreadMillisecondsMax)
                    throw new IOException($"The client has read nothing for {UnreadMillisecondsMax / 1000} s.");
                Monitor.Wait(_room, PollMilliseconds);
            }
        }

        if (_isCancelled)
            throw new IOException("The connection has ended.");
    }

    private void End()
    {
        _hasEnded = true;
        client.Wake();
    }
}
