namespace AkkaKv.Gateway.Sessions;

/// <summary>The wait of one client for a slot that is changing its owner (rule S1). Used on the loop's thread.</summary>
internal sealed class SlotWait
{
    /// <summary>The longest interval between checks, in milliseconds. A short pause is checked more often.</summary>
    private const int PollMillisecondsMax = 20;

    private long? _since;

    /// <summary>Returns when to check the slot again, or null if the client has waited for the whole timeout.</summary>
    public long? Next(long now, TimeSpan timeout)
    {
        var since = _since ??= now;
        return now < Deadline.After(since, timeout) ? now + Math.Clamp((now - since) / 8, 1, PollMillisecondsMax) : null;
    }

    public void End() => _since = null;
}
