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
    /// <summary>Reading ahead begins when a client has read no replies for this many milliseconds.</summary>
    private const int ReadAheadAfterMilliseconds = 10;

    private volatile bool _isReadAheadSuspended;

    /// <summary>The memory of the replies, excluding a message that is shared with other clients.</summary>
    public long UnsentBytes { get; private set; }

    /// <summary>When reading ahead begins, unless the client reads replies first.</summary>
    public long ReadsAheadAt { get; private set; }

    /// <summary>True once the client has shut down its side of the connection.</summary>
    public bool IsInputClosed { get; set; }

    /// <summary>True if reading ahead waits for all clients together to hold less memory.</summary>
    public bool IsReadAheadSuspended => _isReadAheadSuspended;

    public void OnPartialSend(long now, long unsentBytes) => (ReadsAheadAt, UnsentBytes) = (now + ReadAheadAfterMilliseconds, unsentBytes);

    /// <summary>
    /// Returns true if input is to be read ahead now. Without memory, the client is slowed down to the pace at which it reads. If it
    /// reads nothing at all, it may be waiting to send, so reading continues until the client is done or some client is evicted.
    /// </summary>
    /// <param name="hasMemory">See <see cref="ClientMemory.HasRoomForInput"/>.</param>
    /// <param name="stallTime">See <see cref="GatewaySettings.StallTime"/>.</param>
    public bool ShouldReadAhead(long now, bool hasMemory, TimeSpan stallTime)
    {
        var wantsInput = now >= ReadsAheadAt && !IsInputClosed;
        _isReadAheadSuspended = wantsInput && !hasMemory && now < Deadline.After(ReadsAheadAt, stallTime);
        return wantsInput && !_isReadAheadSuspended;
    }

    /// <summary>Records that all replies have been sent.</summary>
    public void End() => (UnsentBytes, _isReadAheadSuspended) = (0, false);
}
