namespace AkkaKv.Storage.Wal;

/// <summary>What the <see cref="WriteWatchdog"/> reports about the duration of log writes.</summary>
internal abstract record DiskReport
{
    /// <summary>A write has not returned yet.</summary>
    public sealed record Hanging(TimeSpan Duration) : DiskReport;

    /// <summary>A write that was reported as hanging has returned.</summary>
    public sealed record Completed(TimeSpan Duration) : DiskReport;

    /// <summary>The slow writes that no earlier report has covered.</summary>
    public sealed record Slow(int Count, TimeSpan Longest) : DiskReport;

    /// <summary>Writes were reported as slow, and none has been slow for <see cref="WriteWatchdog.SlowReportInterval"/>.</summary>
    public sealed record Recovered : DiskReport;
}
