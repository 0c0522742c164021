using System.Collections.Immutable;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Sentinel;

/// <summary>What a sentinel tells its clients at one instant.</summary>
/// <param name="Self">The sentinel's own server.</param>
/// <param name="Primary">The server that clients are sent to; null if this sentinel does not know one.</param>
/// <param name="Down">The servers that cannot serve clients.</param>
/// <param name="Epoch">The round of the epoch in which <paramref name="Primary"/> was chosen.</param>
internal sealed record SentinelView(ReplicaId Self, ReplicaId? Primary, ImmutableSortedSet<ReplicaId> Down, ulong Epoch)
{
    /// <summary>
    /// True if ROLE returns <c>slave</c> on all servers but the primary. Servers of earlier releases always return <c>master</c>, so all
    /// servers do while one of those may run.
    /// </summary>
    public bool HasRoles { get; init; }

    /// <summary>True if the sentinel's own server is listed as a replica of the primary.</summary>
    public bool IsReplica => HasRoles && Primary is { } primary && primary != Self;
}
