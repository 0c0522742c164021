using Akka.Event;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// The published messages for one other shard. One batch is in flight at a time, which keeps them in order even when the receiving server
/// changes. A batch is never sent twice, so a message arrives at most once. Thread-safe.
/// </summary>
internal sealed class PublicationQueue(int shard, ShardRoute route, ILoggingAdapter log)
{
    /// <summary>Messages are dropped while this many bytes wait. Until then the queue takes all that one log entry has published.</summary>
    private const long BytesMax = 128 * 1024 * 1024;

    /// <summary>The size of a frame, unless it consists of one larger message.</summary>
    private const int FrameBytesMax = 32 * 1024 * 1024;

    /// <summary>The least time between two warnings of dropped messages.</summary>
    private const long WarningMilliseconds = 10_000;

    /// <summary>The pause after a lost batch, so that a shard that is down does not cause a connection attempt per message.</summary>
    private static readonly TimeSpan FailurePause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();

    /// <summary>The queues of all shards share these bytes.</summary>
    private readonly Queue<ReadOnlyMemory<byte>> _waiting = new();
    private long _bytes;
    private bool _isSending;
    private long _droppedBytes;
    private long _warnsFrom = long.MinValue;

    public void Add(IReadOnlyList<ReadOnlyMemory<byte>> batches)
    {
        lock (_lock)
        {
            var isFull = _bytes >= BytesMax;
            foreach (var batch in batches)
            {
                if (isFull || batch.Length > LinkChannel.PayloadBytesMax)
                {
                    ReportLoss(batch.Length, isFull ? "it receives them too slowly" : "a message is too long for a link");
                    continue;
                }

                _waiting.Enqueue(batch);
                _bytes += batch.Length;
            }

            if (_isSending) return;
            _isSending = true;
        }

        _ = SendAsync();
    }

    private async Task SendAsync()
    {
        while (Take() is { IsEmpty: false } batch)
        {
            var frame = new LinkFrame(LinkFrameKind.Publication, batch);
            if (await route.SendAsync(frame, isRepeatable: false).ConfigureAwait(false) is not null) continue;
            lock (_lock) ReportLoss(batch.Length, "none of its servers has confirmed them");
            await Task.Delay(FailurePause).ConfigureAwait(false);
        }
    }

    private void ReportLoss(int bytes, string cause)
    {
        _droppedBytes += bytes;
        if (EventLoop.Clock < _warnsFrom) return;
        _warnsFrom = EventLoop.Clock + WarningMilliseconds;
        log.Warning("Published messages for shard {0} are dropped, because {1} ({2} bytes so far)", shard, cause, _droppedBytes);
    }

    private ReadOnlyMemory<byte> Take()
    {
        var (parts, bytes) = (new List<ReadOnlyMemory<byte>>(), 0);
        lock (_lock)
        {
            while (_waiting.TryPeek(out var next) && (bytes == 0 || bytes + next.Length <= FrameBytesMax))
            {
                parts.Add(_waiting.Dequeue());
                bytes += next.Length;
            }

            (_bytes, _isSending) = (_bytes - bytes, bytes > 0);
        }

        if (parts is [var only]) return only;
        var batch = GC.AllocateUninitializedArray<byte>(bytes);
        var free = batch.AsMemory();
        foreach (var part in parts)
        {
            part.CopyTo(free);
            free = free[part.Length..];
        }

        return batch;
    }
}
