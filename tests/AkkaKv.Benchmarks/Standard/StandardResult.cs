namespace AkkaKv.Benchmarks.Standard;

/// <summary>The result of one standard workload against one store.</summary>
internal sealed record StandardResult
{
    public required string Target { get; init; }

    /// <summary>The durability and consistency of the store in this configuration.</summary>
    public required string Guarantees { get; init; }

    public required string Workload { get; init; }

    public required string Title { get; init; }

    /// <summary>The measured time, excluding warm-up.</summary>
    public required double Seconds { get; init; }

    public required double WarmUpSeconds { get; init; }

    public required double PerSecond { get; init; }

    public required double P50Ms { get; init; }

    public required double P99Ms { get; init; }

    public required double P999Ms { get; init; }

    public required double MaxMs { get; init; }

    /// <summary>The CPU time per operation, summed over all servers.</summary>
    public required double ServersMicroseconds { get; init; }

    /// <summary>The CPU time per operation in the load generator.</summary>
    public required double LoadMicroseconds { get; init; }

    /// <summary>The number of wrong or missing replies.</summary>
    public required long Problems { get; init; }

    /// <summary>The version of the store.</summary>
    public required string Version { get; init; }
}
