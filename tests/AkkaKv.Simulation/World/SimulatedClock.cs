using AkkaKv.Core;

namespace AkkaKv.Simulation.World;

/// <summary>The clocks of one machine, with an arbitrary start and their own rate.</summary>
internal sealed class SimulatedClock(Timeline timeline, long bootNanoseconds, long wallOffsetMilliseconds) : IClock
{
    private const long Million = 1_000_000;

    private long _wallOffset = wallOffsetMilliseconds;
    private long _since;
    private long _local = bootNanoseconds;

    /// <summary>The nanoseconds that this clock counts per millisecond of true time. The protocol tolerates 900,000 to 1,100,000.</summary>
    public long RatePerMillion { get; private set; } = Million;

    /// <summary>The error of the wall clock, which may jump.</summary>
    public long WallOffsetMilliseconds { get; private set; } = wallOffsetMilliseconds;

    public Instant Now => new(_local + (long)((Int128)(timeline.Now - _since) * RatePerMillion / Million));

    public long UnixMilliseconds => TrueMilliseconds(timeline) + WallOffsetMilliseconds;

    /// <summary>Returns the correct wall clock time.</summary>
    public static long TrueMilliseconds(Timeline timeline) => 1_750_000_000_000 + (timeline.Now / Million);

    /// <summary>Sets the error of the wall clock; null restores the initial error.</summary>
    public void SetWall(long? offsetMilliseconds) => WallOffsetMilliseconds = offsetMilliseconds ?? _wallOffset;

    /// <summary>Adds to the initial error of the wall clock.</summary>
    public void Shift(long milliseconds) => WallOffsetMilliseconds = _wallOffset += milliseconds;

    public void SetRate(long ratePerMillion)
    {
        _local = Now.Nanoseconds;
        _since = timeline.Now;
        RatePerMillion = ratePerMillion;
    }

    /// <summary>Returns the earliest true time at which this clock shows <paramref name="instant"/> or later.</summary>
    public long TrueTimeOf(Instant instant)
    {
        var distance = instant.Nanoseconds - _local;
        if (distance <= 0) return timeline.Now;
        if (distance > long.MaxValue / 4) return long.MaxValue / 2;
        return _since + (long)((((Int128)distance * Million) + RatePerMillion - 1) / RatePerMillion);
    }
}
