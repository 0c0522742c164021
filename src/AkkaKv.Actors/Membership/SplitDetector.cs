using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// Decides whether this server is in the wrong cluster, from the reports of members that miss it. A server that has just joined causes such
/// reports briefly, and several may join in a row, so only repeated reports from the same server count.
/// </summary>
internal sealed class SplitDetector(int servers)
{
    /// <summary>How long it may take until all members know of a new member.</summary>
    private static readonly TimeSpan GossipDelayMax = TimeSpan.FromSeconds(5);

    /// <summary>A longer gap ends a series of reports, which are sent every second.</summary>
    private static readonly TimeSpan ReportGapMax = TimeSpan.FromSeconds(2);

    private readonly (Instant First, Instant Last)?[] _reports = new (Instant, Instant)?[servers];

    /// <summary>Records that a member of an apparently larger cluster misses this server.</summary>
    /// <returns>True if this server is in the wrong cluster.</returns>
    public bool Confirms(ReplicaId by, Instant now)
    {
        var first = _reports[by.Ordinal] is { } before && now - before.Last <= ReportGapMax ? before.First : now;
        _reports[by.Ordinal] = (first, now);
        return now - first >= GossipDelayMax;
    }
}
