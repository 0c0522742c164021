namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Times the waits of one client's current command. A command starts over after each wait, and may alternate between reasons, so each
/// reason keeps the time at which it first occurred. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class WaitTimer
{
    private static readonly int ReasonCount = Enum.GetValues<WaitReason>().Length;

    /// <summary>When each running wait began, by reason. Null for a client that has never waited.</summary>
    private long[]? _startedAt;

    /// <summary>One bit for each reason whose wait is running.</summary>
    private int _running;

    public bool IsRunning(WaitReason reason) => (_running & BitOf(reason)) != 0;

    /// <summary>Returns the milliseconds since a wait began; 0 if it is not running.</summary>
    public long Elapsed(WaitReason reason, long now) => IsRunning(reason) ? now - _startedAt![(int)reason] : 0;

    /// <summary>Begins a wait unless it is running. Returns when to check its condition again; null if its timeout has expired.</summary>
    public long? NextCheck(in CommandWait wait, long now)
    {
        if (!IsRunning(wait.Reason))
            Restart(wait.Reason, now);
        var elapsed = Elapsed(wait.Reason, now);
        if (elapsed >= wait.Timeout)
            return null;

        var interval = Math.Clamp(elapsed / 8, wait.IntervalMin, wait.IntervalMax);
        return Deadline.OfTimeout(now, Math.Min(interval, wait.Timeout - elapsed));
    }

    public void Restart(WaitReason reason, long now)
    {
        _startedAt ??= new long[ReasonCount];
        _startedAt[(int)reason] = now;
        _running |= BitOf(reason);
    }

    /// <summary>Ends a wait, so that a later one for the same reason gets the whole timeout.</summary>
    public void Stop(WaitReason reason) => _running &= ~BitOf(reason);

    public void StopAll() => _running = 0;

    private static int BitOf(WaitReason reason) => 1 << (int)reason;
}
