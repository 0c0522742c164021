using AkkaKv.Core.State;

namespace AkkaKv.Core;

/// <summary>Approximate figures of a server with tiering, for monitoring.</summary>
internal sealed record TieringStatus
{
    public static TieringStatus None { get; } = new();

    /// <inheritdoc cref="KeyValueState.IsTiered"/>
    public bool IsActive { get; init; }

    /// <summary>The smallest <c>max-data</c> of all servers; 0 if none applies.</summary>
    public long DataBytesMax { get; init; }

    /// <inheritdoc cref="KeyValueState.ResidentBytes"/>
    public long ResidentBytes { get; init; }

    public long ColdValues { get; init; }

    /// <summary>The cold values that are known to be damaged, and have not been repaired, overwritten or deleted.</summary>
    public long DamagedValues { get; init; }

    /// <inheritdoc cref="ValueStore.Misses"/>
    public long Misses { get; init; }

    /// <inheritdoc cref="ValueStore.Rewrites"/>
    public long Rewrites { get; init; }

    /// <inheritdoc cref="ValueStore.RewrittenBytes"/>
    public long RewrittenBytes { get; init; }

    /// <summary>The durations of all disk reads of cold values, including those for writes, backups and cleaning.</summary>
    public Histogram ReadTimes { get; init; } = new();
}
