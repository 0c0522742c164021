using AkkaKv.Gateway.Pipelining;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Reading ahead: receives input that the session cannot process yet. This detects that a blocked client has disconnected. It also prevents
/// a deadlock with clients such as redis-py, which read no reply until they have sent their whole pipeline. Redis buffers the replies in
/// that case; this server buffers the requests, which take no more memory than the client has sent.
/// </summary>
internal sealed partial class ClientSession
{
    /// <summary>The maximum input that is read ahead from a client that waits for keys or other servers.</summary>
    private const int ReadAheadBytesMax = 1024 * 1024;

    /// <summary>
    /// A client that reads no replies for this many milliseconds counts as stalled, not slow, and its input is read ahead.
    /// </summary>
    private const int StalledAfterMilliseconds = 10;

    private readonly InputBacklog _backlog = new();

    /// <summary>When the client counts as stalled, unless it reads replies first.</summary>
    private long _stalledAt;

    /// <summary>The time of the most recently scheduled stall check. One timer at a time is enough.</summary>
    private long _stallCheckAt;

    /// <summary>True once the client has shut down its side of the connection.</summary>
    private bool _isInputClosed;

    /// <summary>True if reading ahead is suspended because all clients together hold too much memory. Read by the gateway actor.</summary>
    private volatile bool _isReadAheadSuspended;

    /// <summary>
    /// Sets the socket events to watch while blocked. Paused clients are not read ahead, since a pause is short and would buffer the input
    /// of all clients. A client that only waits for invalidations gets its replies even after a half-close.
    /// </summary>
    private void WatchWhileBlocked() => Watch(
        _invalidationDeadline != Never
            ? 0
            : !_isHeldByPause && PendingInputBytes < ReadAheadBytesMax
                ? NativeSocket.In | NativeSocket.PeerClosed
                : NativeSocket.PeerClosed);

    private void ReadWhileBlocked()
    {
        if (CountReceived(_backlog.Fill(_connection!)) is 0 or NativeSocket.Broken)
            End(null);
        else if (HoldOrEnd(0))
            WatchWhileBlocked();
    }

    /// <summary>Watches the socket for writability, and for input if the client is stalled.</summary>
    private void WatchWhileSending()
    {
        var wantsInput = Loop.Now >= _stalledAt && !_isInputClosed && Client.User is not null;
        _isReadAheadSuspended = wantsInput && !Gateway.CanReadAhead;
        Watch(wantsInput && !_isReadAheadSuspended ? NativeSocket.In | NativeSocket.Out : NativeSocket.Out);
        if (Loop.Now < _stalledAt && Loop.Now >= _stallCheckAt)
            Loop.ScheduleTimer(this, _stallCheckAt = _stalledAt);
    }

    private void ReadWhileSending()
    {
        var before = _backlog.Bytes;
        var received = CountReceived(_backlog.Fill(_connection!));
        _isInputClosed = received == 0;
        if (_backlog.Bytes / OutputBytesMax > before / OutputBytesMax)
            SetSendDeadline();
        if (received == NativeSocket.Broken)
            End(null);
        else if (HoldOrEnd(_unsentBytes))
            WatchWhileSending();
    }
}
