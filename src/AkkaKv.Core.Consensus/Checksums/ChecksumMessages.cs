using System.Collections.Immutable;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>The checksum of a state after one entry (rule R25).</summary>
internal readonly record struct ChecksumSample(LogIndex Index, StateChecksum Checksum);

/// <summary>Whether a replica's state can be trusted (rule R25). The numbers are on the wire.</summary>
public enum Divergence : byte
{
    /// <summary>The replica has found no difference from the majority.</summary>
    None = 0,

    /// <summary>The replica's checksum differs from the majority's, and no repair is in progress.</summary>
    Detected = 1,

    /// <summary>The replica is replacing its state, or waits for the majority to confirm the new one.</summary>
    Repairing = 2,
}

/// <summary>The checksum comparison that a heartbeat carries (rule R25).</summary>
/// <param name="Probe">The committed index whose checksum the leader asks for.</param>
/// <param name="Agreed">The newest checksum that a majority has reported; null before the first.</param>
/// <param name="IsDisputed">Replicas have reported different checksums, and none of them has a majority.</param>
/// <param name="IsSameBuild">All configured servers have reported the same build.</param>
/// <param name="Diverged">The replicas that have reported a divergence, sorted by ordinal.</param>
internal sealed record ChecksumRound(
    LogIndex Probe, ChecksumSample? Agreed, bool IsDisputed, bool IsSameBuild, ImmutableArray<ReplicaId> Diverged);

/// <summary>A replica's reply to a <see cref="ChecksumRound"/>.</summary>
/// <param name="Sample">
/// Its checksum at the probed index, or its oldest if that is later. Null if it has not applied the entry, or has found a mismatch.
/// </param>
/// <param name="Divergence">Whether its state can be trusted.</param>
/// <param name="Build">See <see cref="ConsensusSettings.Build"/>.</param>
/// <param name="IsCopy">Its state comes from a peer's snapshot and has not been confirmed, so it may repeat that peer's error.</param>
internal sealed record ChecksumReport(ChecksumSample? Sample, Divergence Divergence, ulong Build, bool IsCopy = false);
