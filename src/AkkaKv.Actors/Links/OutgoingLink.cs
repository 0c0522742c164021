using AkkaKv.Core.Sharding;

namespace AkkaKv.Actors;

/// <summary>An open link to one server. It matches replies to requests, and closes itself if the server falls silent.</summary>
internal sealed class OutgoingLink : IDisposable
{
    /// <summary>
    /// The ticks without a received byte after which the server counts as frozen: one second. Ticks are counted instead of time, so that
    /// a pause of this process is not blamed on the other.
    /// </summary>
    private const int SilentTicksMax = 5;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, TaskCompletionSource<LinkFrame>> _pending = [];
    private readonly LinkChannel _channel;
    private readonly RequestTicker _watchdog;
    private volatile string? _closedBecause;
    private int _lastId;
    private long _bytesAtLastTick;
    private int _silentTicks;

    public OutgoingLink(LinkChannel channel, CancellationToken stopping)
    {
        _channel = channel;
        _watchdog = new RequestTicker(CheckSilence);
        WhenClosed = ReadRepliesAsync(stopping);
    }

    public bool IsClosed => _closedBecause is not null;

    /// <summary>Completes when the link has ended, and never fails.</summary>
    public Task WhenClosed { get; }

    /// <summary>Sends a request and returns its reply.</summary>
    /// <exception cref="IOException">The link has ended, and the request may have been executed. The message names the cause.</exception>
    public Task<LinkFrame> ExchangeAsync(LinkFrame request)
    {
        var reply = new TaskCompletionSource<LinkFrame>(TaskCreationOptions.RunContinuationsAsynchronously);
        int id;
        lock (_lock)
        {
            if (IsClosed) return Task.FromResult(new LinkFrame(LinkFrameKind.Unavailable));
            _pending[id = ++_lastId] = reply;
            _watchdog.OnBegun();
        }

        _ = _channel.WriteAsync(id, request);
        return reply.Task;
    }

    /// <summary>Returns the other shard's directory; null if its server is not ready.</summary>
    /// <exception cref="IOException">The link has failed.</exception>
    public async Task<ShardDirectory?> ReadDirectoryAsync() =>
        await ExchangeAsync(new LinkFrame(LinkFrameKind.Directory)).ConfigureAwait(false) is { Kind: LinkFrameKind.Done } reply
            ? ShardDecoder.DecodeDirectory(reply.Payload.Span)
            : null;

    public void Dispose() => Close("is no longer listed");

    private async Task ReadRepliesAsync(CancellationToken stopping)
    {
        using var closing = stopping.Register(Dispose);
        try
        {
            while (true)
            {
                var (id, kind, length) = await _channel.ReadHeaderAsync().ConfigureAwait(false);
                var frame = new LinkFrame(kind, await _channel.ReadPayloadAsync(length).ConfigureAwait(false));
                lock (_lock)
                {
                    if (kind == LinkFrameKind.Heartbeat || !_pending.Remove(id, out var reply)) continue;
                    _watchdog.OnEnded();
                    reply.SetResult(frame);
                }
            }
        }
        catch (Exception failure)
        {
            Close(failure.GetBaseException().Message);
        }
    }

    private void CheckSilence()
    {
        var bytes = _channel.BytesReceived;
        if (Interlocked.Exchange(ref _bytesAtLastTick, bytes) != bytes) _silentTicks = 0;
        else if (++_silentTicks >= SilentTicksMax) Close("does not reply");
    }

    private void Close(string cause)
    {
        lock (_lock)
        {
            _closedBecause ??= cause;
            foreach (var reply in _pending.Values) reply.SetException(new IOException(cause));
            _pending.Clear();
        }

        _watchdog.Dispose();
        _channel.Dispose();
    }
}
