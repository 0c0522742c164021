using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// A snapshot of the data that a client downloads in chunks. The server retains the old version of everything that changes during the
/// download, so a backup expires when the client stops requesting chunks.
/// </summary>
/// <param name="number">Distinguishes this backup from earlier ones.</param>
internal sealed class Backup(long number) : IClientReadSink, IDisposable
{
    public const string Ended = "it was replaced by a newer one, or was not read for 30 seconds";

    /// <summary>The target size of a chunk, which takes a few milliseconds to encode. A chunk may be slightly larger.</summary>
    private const int PieceBytes = 1024 * 1024;
    private const long PatienceMilliseconds = 30_000;

    private readonly Lock _lock = new();
    private readonly ArrayBufferWriter<byte> _piece = new();
    private long _asked = EventLoop.Clock;
    private Capture? _capture;
    private SnapshotWriter? _writer;
    private ReplyStatus? _refusal;
    private bool _isOver;

    public long Number => number;

    public bool IsForgotten(long now) => now - Volatile.Read(ref _asked) > PatienceMilliseconds;

    /// <summary>Opens the view. The state contains every write that was acknowledged before the client requested the backup.</summary>
    public void OnReadable(KeyValueState state)
    {
        lock (_lock)
        {
            if (_isOver)
                return;
            _capture = state.BeginCapture();
            _writer = new SnapshotWriter(_capture);
        }
    }

    public void OnRefused(ReplyStatus status)
    {
        lock (_lock)
            _refusal = status;
    }

    /// <summary>Replies with the next chunk: an empty one until the view is open, and nil after the last.</summary>
    public void WriteNext(ReplyWriter reply)
    {
        lock (_lock)
        {
            Volatile.Write(ref _asked, EventLoop.Clock);
            if (_refusal is { } refusal)
            {
                reply.Error(ReplyTable.Refusal(refusal));
                return;
            }

            if (_isOver)
            {
                reply.Error($"ERR there is no such backup: {Ended}");
                return;
            }

            _piece.ResetWrittenCount();
            while (_writer is not null && _piece.WrittenCount < PieceBytes && _writer.WriteNext(_piece))
            {
            }

            if (_writer is not null && _piece.WrittenCount == 0)
                reply.Null();
            else
                reply.Bulk(_piece.WrittenSpan);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isOver = true;
            _capture?.Dispose();
        }
    }
}
