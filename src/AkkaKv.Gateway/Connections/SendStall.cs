using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Connections;

/// <summary>
/// The state of a connection whose client has not read all replies. The input of a stalled client is read ahead, which prevents a deadlock
/// with clients such as redis-py that read no reply until they have sent their whole pipeline. Redis buffers the replies in that case; this
/// server buffers the requests, which take no more memory than the client has sent. Used only on the loop's thread; any thread may read
/// <see cref="UnsentBytes"/> and <see cref="IsReadAheadSuspended"/>.
/// </summary>
internal sealed class SendStall
{
    /// <summary>A client that reads no replies for this many milliseconds counts as stalled, not slow.</summary>
    private const int StalledAfterMilliseconds = 10;

    /// <summary>The send offset at which the client last counted as making progress; null while nothing is unsent.</summary>
    private int? _progressOffset;
    private volatile bool _isReadAheadSuspended;

    /// <summary>The memory of the replies, excluding a message that is shared with other clients.</summary>
    public long UnsentBytes { get; private set; }

    /// <summary>When the client counts as stalled, unless it reads replies first.</summary>
    public long StallsAt { get; private set; }

    /// <summary>True once the client has shut down its side of the connection.</summary>
    public bool IsInputClosed { get; set; }

    /// <summary>True if reading ahead waits for all clients together to hold less memory.</summary>
    public bool IsReadAheadSuspended => _isReadAheadSuspended;

    /// <summary>
    /// Records a partial send. Returns true if the send deadline restarts: at first, and after every 256 KiB. A slow link can then receive
    /// a large reply, but reading a few bytes at a time does not extend the deadline.
    /// </summary>
    public bool OnPartialSend(long now, int offset, long unsentBytes)
    {
        (StallsAt, UnsentBytes) = (now + StalledAfterMilliseconds, unsentBytes);
        if (offset - _progressOffset < CommandProcessor.OutputBytesMax)
            return false;
        _progressOffset = offset;
        return true;
    }

    /// <summary>Returns true if input is to be read ahead now.</summary>
    /// <param name="hasMemory">See <see cref="GatewayContext.CanReadAhead"/>.</param>
    public bool ShouldReadAhead(long now, bool hasMemory)
    {
        var wantsInput = now >= StallsAt && !IsInputClosed;
        _isReadAheadSuspended = wantsInput && !hasMemory;
        return wantsInput && hasMemory;
    }

    /// <summary>Records that all replies have been sent.</summary>
    public void End() => (_progressOffset, UnsentBytes, _isReadAheadSuspended) = (null, 0, false);
}
