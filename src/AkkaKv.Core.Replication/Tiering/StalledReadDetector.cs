using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Notices a disk that no longer returns cold values, so that clients and the leader can go to other servers (rule R38).</summary>
internal sealed class StalledReadDetector
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private (long Ended, Instant Since)? _waiting;

    /// <summary>While work waits for a failed read, the end of other reads is no progress.</summary>
    public bool IsStalled(ValueStore values, Instant now) =>
        values.RetryPeriod is { } period ? IsStalled(begun: -period, running: 1, now) : IsStalled(values.Reads, values.RunningReads, now);

    /// <summary>True if reads have been running for <see cref="Timeout"/>, and none has ended. It is asked at each heartbeat.</summary>
    public bool IsStalled(long begun, int running, Instant now)
    {
        if (running == 0) _waiting = null;
        else if (_waiting?.Ended != begun - running) _waiting = (begun - running, now);
        return _waiting is { } waiting && waiting.Since + Timeout <= now;
    }
}
