using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Backups;

/// <summary>
/// A snapshot of the data that a client downloads in chunks. The server retains the old version of everything that changes during the
/// download, so a backup expires when the client stops requesting chunks.
/// </summary>
/// <param name="number">Distinguishes this backup from earlier ones.</param>
internal sealed class BackupDownload(long number, TimeProvider time) : IClientReadSink, IDisposable
{
    public const string ExpiredError = "ERR there is no such backup: it was replaced by a newer one, or was not read for 30 seconds";

    /// <summary>The target size of a chunk, which takes a few milliseconds to encode. A chunk may be slightly larger.</summary>
    private const int ChunkBytes = 1024 * 1024;

    /// <summary>The length of a reply while the memory for clients is short.</summary>
    private const int ShortChunkBytes = 64 * 1024;

    private const long TimeoutMilliseconds = 30_000;

    private readonly Lock _lock = new();
    private readonly ArrayBufferWriter<byte> _chunk = new();

    /// <summary>The part of <see cref="_chunk"/> that has not been sent.</summary>
    private ReadOnlyMemory<byte> _unsent;

    private long _lastRequestedAt = time.GetMilliseconds();
    private PointInTimeView? _view;
    private SnapshotWriter? _writer;
    private ReplyStatus? _rejection;

    /// <summary>Why the backup has ended early; null while it may be read.</summary>
    private string? _error;

    public long Number => number;

    public bool IsExpired(long now) => now - Volatile.Read(ref _lastRequestedAt) > TimeoutMilliseconds;

    /// <summary>Opens the view. The state contains every write that was acknowledged before the client requested the backup.</summary>
    public void OnReadable(KeyValueState state)
    {
        lock (_lock)
        {
            if (_error is not null)
                return;
            _view = state.OpenView();
            _writer = new SnapshotWriter(_view);
        }
    }

    public void OnRefused(ReplyStatus status)
    {
        lock (_lock)
            _rejection = status;
    }

    /// <summary>Replies with the next chunk: an empty one if none is ready, and nil after the last.</summary>
    public void WriteNext(CommandContext context)
    {
        var reply = context.Replies;
        lock (_lock)
        {
            Volatile.Write(ref _lastRequestedAt, time.GetMilliseconds());
            if (_rejection is { } rejection)
            {
                reply.Error(StatusErrors.For(rejection));
                return;
            }

            if (_unsent.IsEmpty)
                FillChunk();
            if (_error is not null)
                reply.Error(_error);
            else if (_writer is not null && _unsent.IsEmpty)
                reply.Null();
            else
                _unsent = _unsent[Send(context, _unsent.Span)..];
        }
    }

    /// <summary>Releases the items that the writer holds, if the view has been abandoned while the client does not read.</summary>
    public void ReleaseIfAbandoned()
    {
        if (Volatile.Read(ref _view)?.IsAbandoned != true)
            return;
        lock (_lock)
            FillChunk();
    }

    public void Dispose()
    {
        lock (_lock)
            End(ExpiredError);
    }

    /// <summary>Replies with as many bytes as the memory for clients has room for, and returns their number.</summary>
    private static int Send(CommandContext context, ReadOnlySpan<byte> bytes)
    {
        foreach (var length in (ReadOnlySpan<int>)[bytes.Length, Math.Min(bytes.Length, ShortChunkBytes)])
        {
            context.Replies.Bulk(bytes[..length]);
            if (context.Client.Memory.TryHold(context.ReplyMemoryBytes))
                return length;
            context.AbandonReply();
        }

        context.Replies.Bulk(ReadOnlySpan<byte>.Empty);
        return 0;
    }

    private void FillChunk()
    {
        _chunk.ResetWrittenCount();
        try
        {
            while (_writer is not null && _writer.WriteNext(_chunk) && _chunk.WrittenCount < ChunkBytes)
            {
            }

            _unsent = _chunk.WrittenMemory;
        }
        catch (ColdValueException failure)
        {
            End(failure.Error);
        }
        catch (InsufficientMemoryException failure) when (_view is { IsAbandonedForDiskSpace: true })
        {
            End($"MISCONF the backup was cancelled: {failure.Message}. Add disk space, or take it when less is written");
        }
        catch (InsufficientMemoryException failure)
        {
            End($"OOM the backup was cancelled: {failure.Message}. Take it over a faster connection, when less is written, or add memory");
        }
    }

    private void End(string error)
    {
        _view?.Dispose();
        _view = null;
        _writer = null;
        _error = error;
    }
}
