using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>
/// Reading ahead: receives input that the session cannot process yet. This detects that a blocked client has disconnected. It also prevents
/// a deadlock with clients such as redis-py, which read no reply until they have sent their whole pipeline. Redis buffers the replies in
/// that case; this server buffers the requests, which take no more memory than the client has sent.
/// </summary>
internal sealed partial class ClientSession
{
    /// <summary>The maximum input that is read ahead from a client that waits for keys or other servers.</summary>
    private const int AheadBytesMax = 1024 * 1024;

    /// <summary>
    /// A client that reads no replies for this many milliseconds counts as stalled, not slow, and its input is read ahead.
    /// </summary>
    private const int StuckAfter = 10;

    private readonly Backlog _ahead = new();

    /// <summary>When the client counts as stalled, unless it reads replies first.</summary>
    private long _stuckAt;

    /// <summary>The time of the most recently scheduled stall check. One timer at a time is enough.</summary>
    private long _asksIfStuckAt;

    /// <summary>True once the client has shut down its side of the connection.</summary>
    private bool _hasSaidAll;

    /// <summary>True if reading ahead is suspended because all clients together hold too much memory. Read by the gateway actor.</summary>
    private volatile bool _lacksRoom;

    /// <summary>
    /// Sets the socket events to watch while blocked. Paused clients are not read ahead, since a pause is short and would buffer the input
    /// of all clients. A client that only waits for invalidations gets its replies even after a half-close.
    /// </summary>
    private void ListenMeanwhile() => Watch(
        _hearsUntil != Never
            ? 0
            : !_isHeldUp && UnusedBytes < AheadBytesMax ? NativeSocket.In | NativeSocket.PeerClosed : NativeSocket.PeerClosed);

    private void ReadWhileWaiting()
    {
        if (CountReceived(_ahead.Fill(_connection!)) is 0 or NativeSocket.Broken)
            End(null);
        else if (HoldOrEnd(0))
            ListenMeanwhile();
    }

    /// <summary>Watches the socket for writability, and for input if the client is stalled.</summary>
    private void ListenWhileSending()
    {
        var wantsInput = Loop.Now >= _stuckAt && !_hasSaidAll && Client.User is not null;
        _lacksRoom = wantsInput && !Gateway.HasRoomAhead;
        Watch(wantsInput && !_lacksRoom ? NativeSocket.In | NativeSocket.Out : NativeSocket.Out);
        if (Loop.Now < _stuckAt && Loop.Now >= _asksIfStuckAt)
            Loop.ScheduleTimer(this, _asksIfStuckAt = _stuckAt);
    }

    private void ReadWhileSending()
    {
        var before = _ahead.Bytes;
        var received = CountReceived(_ahead.Fill(_connection!));
        _hasSaidAll = received == 0;
        if (_ahead.Bytes / OutputBytesMax > before / OutputBytesMax)
            SetSendDeadline();
        if (received == NativeSocket.Broken)
            End(null);
        else if (HoldOrEnd(_unsentBytes))
            ListenWhileSending();
    }
}
