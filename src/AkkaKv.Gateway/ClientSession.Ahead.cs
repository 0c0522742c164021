using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>
/// The part of a session that takes input which it cannot use yet, because something lies behind it: that a waiting client has hung up,
/// or the end of a pipeline, before which redis-py and its like take no reply. Redis gathers the replies then; here the requests are
/// gathered, which take no more memory than the client has sent.
/// </summary>
internal sealed partial class ClientSession
{
    /// <summary>Input that is taken of who waits for keys or servers.</summary>
    private const int AheadBytesMax = 1024 * 1024;

    /// <summary>Who takes no reply for so long is not merely slow, and is not held back as the slow are. Milliseconds.</summary>
    private const int StuckAfter = 10;

    private readonly Backlog _ahead = new();

    /// <summary>When the client counts as stuck, unless it takes replies before.</summary>
    private long _stuckAt;

    /// <summary>When the loop calls to look at that, or did: one call at a time is enough.</summary>
    private long _asksIfStuckAt;

    /// <summary>The client has ended its side of the connection.</summary>
    private bool _hasSaidAll;

    /// <summary>It would read ahead, but all clients together hold too much. Read by the gateway.</summary>
    private volatile bool _lacksRoom;

    /// <summary>
    /// While it waits for others. A pause is over soon, and would gather what all clients say. Who only waits for invalidations gets his
    /// replies even if he has ended his side.
    /// </summary>
    private void ListenMeanwhile() => Watch(
        _hearsUntil != Never ? 0 : !_isHeldUp && UnusedBytes < AheadBytesMax ? LibC.In | LibC.PeerEnded : LibC.PeerEnded);

    private void ReadWhileWaiting()
    {
        if (CountReceived(_ahead.Fill(_connection!)) is 0 or LibC.Broken)
            End(null);
        else if (HoldOrEnd(0))
            ListenMeanwhile();
    }

    /// <summary>Waits for room for the replies, and for the input of a client that is stuck.</summary>
    private void ListenWhileSending()
    {
        var wantsInput = Loop.Now >= _stuckAt && !_hasSaidAll && Client.User is not null;
        _lacksRoom = wantsInput && !Gateway.HasRoomAhead;
        Watch(wantsInput && !_lacksRoom ? LibC.In | LibC.Out : LibC.Out);
        if (Loop.Now < _stuckAt && Loop.Now >= _asksIfStuckAt)
            Loop.CallAt(this, _asksIfStuckAt = _stuckAt);
    }

    private void ReadWhileSending()
    {
        var before = _ahead.Bytes;
        var received = CountReceived(_ahead.Fill(_connection!));
        _hasSaidAll = received == 0;
        if (_ahead.Bytes / OutputBytesMax > before / OutputBytesMax)
            SetSendDeadline();
        if (received == LibC.Broken)
            End(null);
        else if (HoldOrEnd(_unsentBytes))
            ListenWhileSending();
    }
}
