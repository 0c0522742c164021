namespace AkkaKv.Benchmarks.Churn;

/// <summary>One run of a <see cref="ChurnWorkload"/> against one server. Rates and waits are those of the overwrite phase.</summary>
internal sealed record ChurnResult
{
    public required string Workload { get; init; }

    public required string Store { get; init; }

    public required string Version { get; init; }

    public required long KeysHeld { get; init; }

    public required long IdleBytes { get; init; }

    /// <summary>The highest resident set size during the load and the overwrites, without any forked child.</summary>
    public required long PeakBytes { get; init; }

    /// <summary>The most memory that a forked child has added through copy-on-write; null for a store that does not fork.</summary>
    public required long? ForkBytes { get; init; }

    /// <summary>The field <c>used_memory</c> of INFO; null for a store that does not have it.</summary>
    public required long? UsedMemoryBytes { get; init; }

    public required double LoadPerSecond { get; init; }

    public required double WritesPerSecond { get; init; }

    public required double MicrosecondsPerWrite { get; init; }

    /// <summary>The part of the thread that limits the rate of writes on many cores; null for another store.</summary>
    public required double? ReplicationMicrosecondsPerWrite { get; init; }

    /// <summary>The CPU time that forked children used during the phase; null for a store that does not fork.</summary>
    public required double? ForkMicrosecondsPerWrite { get; init; }

    /// <summary>The garbage collector's share of the CPU time; null if it has no threads of its own.</summary>
    public required double? CollectorPercent { get; init; }

    /// <summary>The bytes written to disk for each byte of keys and values.</summary>
    public required double WriteAmplification { get; init; }

    /// <summary>The length of all files at the end, including preallocated space.</summary>
    public required long DiskBytes { get; init; }

    public required double LongestGetMs { get; init; }

    public required double LongestSetMs { get; init; }

    public required double RestartSeconds { get; init; }

    public required long RestartPeakBytes { get; init; }

    public required double? RestartCollectorPercent { get; init; }
}
