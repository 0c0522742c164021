using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Actors;

/// <summary>Serves the requests of one admitted link concurrently, so that a slow one delays no other. Only queries queue.</summary>
internal sealed class IncomingLink : IDisposable
{
    /// <summary>The most bytes of requests in progress. Further requests are refused as unavailable.</summary>
    private const long PendingBytesMax = 2L * LinkChannel.PayloadBytesMax;

    /// <summary>What a request counts beyond its payload, which also bounds the number of requests.</summary>
    private const int RequestOverheadBytes = 16 * 1024;

    private static readonly LinkFrame Unavailable = new(LinkFrameKind.Unavailable);

    private readonly LinkChannel _channel;
    private readonly IReplicaView _view;
    private readonly ILinkHandler _handler;
    private readonly ILoggingAdapter _log;
    private readonly RequestTicker _heartbeats;

    /// <summary>A query's turn lasts until its reply is written. Each link has its own queue, so a frozen sender delays no other.</summary>
    private readonly QueryQueue _queries = new();
    private volatile bool _isClosed;
    private long _pendingBytes;

    public IncomingLink(LinkChannel channel, IReplicaView view, ILinkHandler handler, ILoggingAdapter log)
    {
        (_channel, _view, _handler, _log) = (channel, view, handler, log);
        _heartbeats = new RequestTicker(SendHeartbeat);
    }

    /// <summary>True if the sender may only read the directory.</summary>
    public bool IsInquiry { get; init; }

    /// <summary>Serves requests until the sender is no longer admitted.</summary>
    /// <param name="isAdmitted">Checks the sender against the directory. Several threads call it.</param>
    /// <exception cref="IOException">The connection has ended.</exception>
    public async Task ServeAsync(Func<bool> isAdmitted)
    {
        for (var isOpen = true; isOpen;)
        {
            var (id, kind, length) = await _channel.ReadHeaderAsync().ConfigureAwait(false);
            if (IsInquiry && (kind != LinkFrameKind.Directory || length > 0)) return;
            _heartbeats.OnBegun();
            var request = new LinkFrame(kind, await _channel.ReadPayloadAsync(length).ConfigureAwait(false));
            isOpen = isAdmitted();

            // A server that is cut off from its shard would hold a call for seconds, while another one can execute it.
            if (isOpen && _view.Status.Ready && Volatile.Read(ref _pendingBytes) < PendingBytesMax)
            {
                _ = ReplyAsync(id, request, isAdmitted);
                continue;
            }

            await _channel.WriteAsync(id, Unavailable).ConfigureAwait(false);
            _heartbeats.OnEnded();
        }
    }

    public void Dispose()
    {
        _isClosed = true;
        _heartbeats.Dispose();
    }

    private async Task ReplyAsync(int id, LinkFrame request, Func<bool> isAdmitted)
    {
        var bytes = request.Payload.Length + RequestOverheadBytes;
        Interlocked.Add(ref _pendingBytes, bytes);
        var isQuery = request.Kind is LinkFrameKind.Query or LinkFrameKind.QuickQuery;
        var isAllowed = await _handler.CatchUpAsync().ConfigureAwait(false) && isAdmitted();
        var hasTurn = isAllowed && isQuery && await _queries.TryEnterAsync(request).ConfigureAwait(false);
        try
        {
            var reply = !isAllowed ? Unavailable
                : isQuery && (!hasTurn || _isClosed) ? QueryQueue.Busy
                : await ExecuteAsync(request).ConfigureAwait(false);
            await _channel.WriteAsync(id, reply).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _log.Error(failure, "A request from another shard failed; its link is closed");
            _channel.Dispose();
        }

        if (hasTurn) _queries.Leave(request);
        Interlocked.Add(ref _pendingBytes, -bytes);
        _heartbeats.OnEnded();
    }

    private async Task<LinkFrame> ExecuteAsync(LinkFrame request)
    {
        switch (request.Kind)
        {
            case LinkFrameKind.Call:
                return await _handler.SubmitAsync(request.Payload).ConfigureAwait(false);
            case LinkFrameKind.Command:
                return await _handler.ExecuteAsync(request.Payload).ConfigureAwait(false);
            case LinkFrameKind.Query or LinkFrameKind.QuickQuery:
                return await _handler.QueryAsync(request).ConfigureAwait(false);
            case LinkFrameKind.Publication:
                await Task.Run(() => _handler.DeliverAsync(request.Payload)).ConfigureAwait(false);
                return new LinkFrame(LinkFrameKind.Done);
            case LinkFrameKind.Directory when _view.State.Shard is { } shard:
                return new LinkFrame(LinkFrameKind.Done, ShardEncoder.Encode(shard.Directory));
            default:
                return Unavailable;
        }
    }

    private void SendHeartbeat()
    {
        if (!_channel.IsWriting) _ = _channel.WriteAsync(0, new LinkFrame(LinkFrameKind.Heartbeat));
    }
}
