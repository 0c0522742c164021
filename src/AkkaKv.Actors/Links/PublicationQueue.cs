namespace AkkaKv.Actors;

/// <summary>
/// The published messages for one other shard. One batch is in flight at a time, which keeps them in order even when the receiving server
/// changes. A batch is never sent twice, so a message arrives at most once. Thread-safe.
/// </summary>
internal sealed class PublicationQueue(ShardRoute route)
{
    /// <summary>The most bytes that wait. Further messages are dropped, but an empty queue takes any that fit into a frame.</summary>
    private const int BytesMax = 32 * 1024 * 1024;

    /// <summary>The pause after a lost batch, so that a shard that is down does not cause a connection attempt per message.</summary>
    private static readonly TimeSpan FailurePause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();

    /// <summary>The queues of all shards share these bytes.</summary>
    private List<ReadOnlyMemory<byte>> _waiting = [];
    private int _bytes;
    private bool _isSending;

    public void Add(ReadOnlyMemory<byte> messages)
    {
        lock (_lock)
        {
            if (messages.Length > (_bytes == 0 ? LinkChannel.PayloadBytesMax : BytesMax - _bytes)) return;
            _waiting.Add(messages);
            _bytes += messages.Length;
            if (_isSending) return;
            _isSending = true;
        }

        _ = SendAsync();
    }

    private async Task SendAsync()
    {
        while (Take() is { IsEmpty: false } batch)
        {
            if (await route.SendAsync(new LinkFrame(LinkFrameKind.Publication, batch), isRepeatable: false).ConfigureAwait(false) is null)
                await Task.Delay(FailurePause).ConfigureAwait(false);
        }
    }

    private ReadOnlyMemory<byte> Take()
    {
        List<ReadOnlyMemory<byte>> parts;
        int bytes;
        lock (_lock)
        {
            (parts, bytes, _isSending) = (_waiting, _bytes, _bytes > 0);
            (_waiting, _bytes) = ([], 0);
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
