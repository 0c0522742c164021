using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Gateway.Health;

/// <summary>One value of a <see cref="PeerMetric"/>, with the labels that identify it.</summary>
internal readonly record struct PeerSample(double Value, KeyValuePair<string, object?>[] Labels);

/// <summary>
/// A gauge with one value for each server, as the leader sees it, for both Prometheus and OpenTelemetry. Every server that follows the
/// leader exports it, so a server that cannot be scraped is still covered.
/// </summary>
/// <param name="Name">The OpenTelemetry name, such as <c>akkakv.peer.lag</c>.</param>
/// <param name="Unit">Empty, or <c>s</c> (seconds).</param>
/// <param name="Help">A one-sentence description.</param>
/// <param name="Read">Returns the values for one server, without the label that names it.</param>
internal sealed record PeerMetric(string Name, string Unit, string Help, Func<ReplicaStatus, PeerStatus, IEnumerable<PeerSample>> Read)
{
    public static ImmutableArray<PeerMetric> All { get; } =
    [
        Gauge("reachable", "1 while the peer answers the leader's heartbeats.", (_, peer) => peer.Reachable ? 1 : 0),
        Gauge("lease", "1 while the leader grants the peer a read lease.", (_, peer) => peer.LeaseGranted ? 1 : 0),
        Gauge("lag", "Log entries by which the peer is behind the most advanced server.", (status, peer) => status.LagOf(peer)),
        Gauge("behind", "Age of the oldest log entry that the peer lacks.", (_, peer) => peer.LagTime.TotalSeconds, "s"),
        Gauge("ack", "Smoothed time until the peer acknowledges an entry.", (_, peer) => peer.AckTime.TotalSeconds, "s"),
        Gauge("disk.wait", "Age of the peer's oldest outstanding log write.", (_, peer) => peer.DiskWait.TotalSeconds, "s"),
        new("akkakv.peer.condition", "", "1 for the peer's current condition, 0 for the others.", ReadCondition),
        new("akkakv.peer.role", "", "1 for the peer's current role, 0 for the others.", ReadRole),
    ];

    /// <summary>Returns the values for all servers, labelled <c>peer</c> with their ids; none while there is no leader.</summary>
    public IEnumerable<PeerSample> ReadAll(ReplicaStatus status, Func<ReplicaId, int> idOf) =>
        from peer in status.Peers
        where idOf(peer.Id) != 0 // The leader may report on a server whose addition is not committed yet.
        from sample in Read(status, peer)
        select sample with { Labels = [new("peer", idOf(peer.Id)), .. sample.Labels] };

    private static PeerMetric Gauge(string name, string help, Func<ReplicaStatus, PeerStatus, double> read, string unit = "") =>
        new($"akkakv.peer.{name}", unit, help, (status, peer) => [new PeerSample(read(status, peer), [])]);

    private static IEnumerable<PeerSample> ReadCondition(ReplicaStatus _, PeerStatus peer) => Enum.GetValues<PeerCondition>()
        .Select(condition => new PeerSample(peer.Condition == condition ? 1 : 0, [new("condition", condition.ToName())]));

    private static IEnumerable<PeerSample> ReadRole(ReplicaStatus status, PeerStatus peer) => Enum.GetValues<RosterRole>()
        .Select(role => new PeerSample(status.RoleOf(peer.Id) == role ? 1 : 0, [new("role", role.ToName())]));
}
