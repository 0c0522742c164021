namespace AkkaKv.Transfer;

/// <summary>The options of <c>backup --follow</c>.</summary>
internal sealed record ArchiveOptions
{
    private static readonly TimeSpan RecordIntervalMax = TimeSpan.FromMinutes(1);

    /// <summary>How often the new entries are stored.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How far back recovery must reach; null to delete nothing.</summary>
    public TimeSpan? Retention { get; init; }

    /// <summary>The most compressed log that waits for the storage.</summary>
    public long SpoolBytes { get; init; } = 4L << 30;

    /// <summary>A backup is taken when the log since the last one exceeds this size, and that backup's. That bounds a replay.</summary>
    public long LogBytesMin { get; init; } = 1L << 30;

    /// <summary>How often the progress is recorded in the store. Each record is an entry, so it must not follow every segment.</summary>
    public TimeSpan RecordInterval => 12 * Interval < RecordIntervalMax ? 12 * Interval : RecordIntervalMax;
}
