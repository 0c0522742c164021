namespace AkkaKv.Core.Replication;

/// <summary>
/// Cluster time (rule R14) at one replica or leader, in Unix microseconds. It is stored as an offset from this machine's CLOCK_BOOTTIME, so
/// it advances whatever wall clocks do. One thread writes; any thread may read.
/// </summary>
internal sealed class ClusterClock(IClock clock)
{
    /// <summary>
    /// Clocks that differ by more than this disagree. If a majority stays further ahead than this, as after a pause in which the machine's
    /// clocks stood still, cluster time steps forward.
    /// </summary>
    public const long Tolerance = 500_000;

    /// <summary>
    /// Smaller differences, and all corrections backwards, are slewed by at most the elapsed time divided by this number.
    /// </summary>
    public const int SlewDivisor = 100;

    /// <summary>Two clocks may drift apart by the elapsed time divided by this number.</summary>
    public const int DriftDivisor = 5;

    /// <summary>The most that one heartbeat sets the time back. The heartbeat may only have been delayed.</summary>
    private const long BackwardStepMax = 100_000;

    /// <summary>The longest plausible delay. A time that is earlier than expected by more than this comes from a different clock.</summary>
    private const long DelayMax = 60_000_000;

    private const long Unknown = long.MinValue;

    private static readonly TimeSpan StepAfter = TimeSpan.FromSeconds(1);

    private long _offset = Unknown;
    private long _lastAnnounced;
    private Instant _setAt;
    private Instant _notAheadAt;

    /// <summary>Cluster time, or this server's wall clock until cluster time is known.</summary>
    public long Now =>
        Volatile.Read(ref _offset) is var ahead && ahead != Unknown ? ahead + Local(clock.Now) : clock.UnixMilliseconds * 1000;

    /// <summary>Cluster time in milliseconds, the unit of entry timestamps.</summary>
    public long NowMilliseconds => Now / 1000;

    /// <summary>Returns cluster time beside a reading of the wall clock.</summary>
    public ClockReading ReadWith(long wall) => new(_offset == Unknown ? 0 : Now, wall);

    /// <summary>
    /// Returns the time at which a new leader starts. If any replica knows cluster time, the latest reading wins: a reading may be late,
    /// but is never ahead. After all servers were down, wall clocks decide.
    /// </summary>
    /// <param name="readings">The readings of a majority.</param>
    /// <param name="replicas">The number of voters.</param>
    /// <param name="lastTimestamp">The last timestamp in the log, in milliseconds. The result is never earlier.</param>
    /// <param name="isCertain">False if more readings might change the result.</param>
    public static long ChooseInitialTime(ReadOnlySpan<ClockReading> readings, int replicas, long lastTimestamp, out bool isCertain)
    {
        var (known, earliest) = (0L, lastTimestamp * 1000);
        var clocks = new List<long>();
        foreach (var reading in readings)
        {
            known = Math.Max(known, reading.Cluster);
            if (reading.Wall + DelayMax >= earliest) clocks.Add(reading.Wall);
        }

        if (known > 0)
        {
            // The replicas that know cluster time may have received it late, or may have been paused.
            Span<long> votes = stackalloc long[replicas];
            for (var i = 0; i < readings.Length; i++) votes[i] = readings[i].Wall - known;
            known += Median(votes) is var skew && skew > Tolerance ? skew : 0;
        }

        clocks.Sort();
        isCertain = known > 0 || (clocks.Count == readings.Length && clocks[^1] - clocks[0] <= Tolerance);
        return Math.Max(earliest, known > 0 ? known : FromWallClocks(clocks, behind: readings.Length - clocks.Count, earliest));
    }

    /// <summary>
    /// Returns the median of the clocks that are not behind the log. Of two medians the earlier is used, because expiring late does less
    /// harm than expiring early. The clocks behind the log are the right ones if cluster time has a lead, so the others must outvote them
    /// to move the time far.
    /// </summary>
    private static long FromWallClocks(List<long> sorted, int behind, long earliest)
    {
        if (sorted.Count < behind) return earliest;
        var median = sorted[(sorted.Count - 1) / 2];
        return sorted.Count > behind ? median : Math.Min(median, earliest + DelayMax);
    }

    /// <summary>Sets the time when a leader term begins.</summary>
    public void Set(long time)
    {
        _setAt = _notAheadAt = clock.Now;
        Volatile.Write(ref _offset, time - Local(_setAt));
    }

    /// <summary>Adopts the time at which a heartbeat was sent.</summary>
    public void Follow(long time)
    {
        var now = clock.Now;
        var offset = time - Local(now);

        // A heartbeat that was queued while this server was paused is late by the length of the pause, so it must not set the time back by
        // that much.
        if (_offset != Unknown && _lastAnnounced - time < DelayMax)
            offset = Math.Max(offset, _offset - Math.Min(Microseconds(now - _setAt) / DriftDivisor, BackwardStepMax));
        (_setAt, _lastAnnounced) = (now, time);
        Volatile.Write(ref _offset, offset);
    }

    /// <summary>Moves the leader's time towards the median of all servers' wall clocks.</summary>
    /// <param name="votes">
    /// How far each clock is ahead, in microseconds; 0 for a server that is not responding. The span is sorted in place.
    /// </param>
    /// <returns>The adjustment that was made.</returns>
    public long Steer(Span<long> votes)
    {
        var (skew, now) = (Median(votes), clock.Now);
        var slew = Microseconds(now - _setAt) / SlewDivisor;
        _setAt = now;
        if (skew <= Tolerance) _notAheadAt = now;
        var change = now < _notAheadAt + StepAfter ? Math.Clamp(skew, -slew, slew) : skew;
        Volatile.Write(ref _offset, _offset + change);
        return change;
    }

    /// <summary>Of two medians, the smaller correction is used, so that half of the voters cannot move the time.</summary>
    public static long Median(Span<long> votes)
    {
        votes.Sort();
        return Math.Clamp(0, votes[(votes.Length - 1) / 2], votes[votes.Length / 2]);
    }

    private static long Microseconds(TimeSpan time) => time.Ticks / TimeSpan.TicksPerMicrosecond;

    private static long Local(Instant now) => now.Nanoseconds / 1000;
}

/// <summary>A reading of a server's clocks, in Unix microseconds (rule R14).</summary>
/// <param name="Cluster">Cluster time; 0 if the server has not learned it since it started.</param>
/// <param name="Wall">The wall clock, see <see cref="WallClockFilter"/>.</param>
internal readonly record struct ClockReading(long Cluster, long Wall)
{
    /// <summary>Returns the reading after <paramref name="time"/> has passed.</summary>
    internal ClockReading After(TimeSpan time)
    {
        var microseconds = time.Ticks / TimeSpan.TicksPerMicrosecond;
        return new ClockReading(Cluster > 0 ? Cluster + microseconds : 0, Wall + microseconds);
    }
}
