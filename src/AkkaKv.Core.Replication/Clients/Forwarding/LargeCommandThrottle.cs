namespace AkkaKv.Core.Replication;

/// <summary>
/// Gives large commands at most half of the time while other clients write (rule R27): the next one starts only after a pause as long as
/// the earlier ones have run. All times are <see cref="ServiceClock"/> times.
/// </summary>
internal sealed class LargeCommandThrottle
{
    private Instant _pausedUntil = Instant.LongAgo;
    private bool _haveOthersWritten;

    /// <summary>The number of servers, each of which may submit large commands.</summary>
    public int Servers { get; set; } = 1;

    /// <summary>The earliest start of the next large command.</summary>
    public Instant NextStart => _haveOthersWritten ? _pausedUntil : default;

    public bool MayStart(Instant now) => !_haveOthersWritten || _pausedUntil <= now;

    /// <summary>Records that an ordinary write was applied.</summary>
    public void OnOtherWrite() => _haveOthersWritten = true;

    /// <summary>
    /// Records that a large command of any server was applied. A write waits for at most one command of each server, so the pause does not
    /// grow beyond that during a series that delayed no write.
    /// </summary>
    public void OnApplied(Instant now, TimeSpan took)
    {
        var from = Instant.Max(_pausedUntil, now);
        _pausedUntil = Instant.Max(from, Instant.Min(from + took, now + (took * Servers)));
        _haveOthersWritten = false;
    }
}
