namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// The wait of a change stream reader for an applied entry that is not yet in this server's log file. Used on the loop's thread.
/// </summary>
internal sealed class DiskWait
{
    public const string Error = "TRYAGAIN this server's disk has not stored the next change in time; read from another server";

    private long? _since;

    /// <summary>Returns when to try again; null if the reader has waited long enough.</summary>
    public long? NextCheck(long now, TimeSpan timeout)
    {
        var since = _since ??= now;
        return now >= Deadline.After(since, timeout) ? null : Deadline.OfNextPoll(since, now);
    }

    public void End() => _since = null;
}
