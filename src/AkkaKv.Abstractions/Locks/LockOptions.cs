namespace AkkaKv.Hosting;

/// <summary>The options of a <see cref="KeyValueLock"/>.</summary>
public sealed record LockOptions
{
    /// <summary>The shortest <see cref="Duration"/>, 100 ms. A shorter one leaves no time for a renewal to reach the disks.</summary>
    public static TimeSpan DurationMin { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest <see cref="Duration"/>, one day.</summary>
    public static TimeSpan DurationMax { get; } = TimeSpan.FromDays(1);

    /// <summary>
    /// How long the store retains the lock after its last renewal. The holder gives it up after three quarters of this time. A longer
    /// duration outlasts longer outages, but delays the successor of a holder that has crashed.
    /// </summary>
    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The time between renewals, less than half of <see cref="Duration"/>; null for a fifth of it.</summary>
    public TimeSpan? RenewalInterval { get; init; }

    /// <summary>A description of the holder. The lock's key stores its first 256 characters. The lock is never reentrant.</summary>
    public string Owner { get; init; } = Environment.MachineName;

    internal TimeSpan Interval => RenewalInterval ?? Duration / 5;

    /// <summary>How long the holder relies on a renewal. The rest covers differing clock rates, and the holder's time to react.</summary>
    internal TimeSpan Validity => Duration * 0.75;

    internal LockOptions Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Duration, DurationMin);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Duration, DurationMax);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(Interval, TimeSpan.Zero, nameof(RenewalInterval));
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(Interval, Duration / 2, nameof(RenewalInterval));
        return this;
    }
}
