using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Gateway.Health;
using AkkaKv.Gateway.Memory;

namespace AkkaKv.Hosting;

/// <summary>A gauge with any number of labelled values, for both Prometheus and OpenTelemetry. See <see cref="Figure"/>.</summary>
/// <param name="Name">The OpenTelemetry name.</param>
/// <param name="Unit">Empty, <c>s</c> (seconds) or <c>By</c> (bytes).</param>
/// <param name="Help">A one-sentence description.</param>
/// <param name="Read">Returns the values.</param>
internal sealed record LabelledMetric(string Name, string Unit, string Help, Func<KeyValueStore, Moment, IEnumerable<PeerSample>> Read)
{
    public static ImmutableArray<LabelledMetric> All { get; } =
    [
        .. PeerMetric.All.Select(static peer => new LabelledMetric(
            peer.Name, peer.Unit, peer.Help, (store, moment) => peer.ReadAll(moment.Status, store.Servers.IdOf))),
        new("akkakv.cluster.info", "", "1, with the ids of this server's cluster and shard; absent while it has no data.", ReadCluster),
        new("akkakv.certificate.remaining", "s", "Time until the first certificate of a kind expires; negative afterwards.", ReadExpiry),
        new("akkakv.heap.share.limit", "By", "Current limit of a share of the heap.", ReadShares(static share => share.LimitBytes)),
        new("akkakv.heap.share.used", "By", "Memory that is counted in a share of the heap.", ReadShares(static share => share.UsedBytes)),
    ];

    public string PrometheusName => Name.Replace('.', '_') + Figure.PrometheusSuffixOf(Unit);

    private static Func<KeyValueStore, Moment, IEnumerable<PeerSample>> ReadShares(Func<HeapUsage, long> bytesOf) =>
        (_, moment) => moment.Gateway.Gateway is { } gateway
            ? HeapUsage.Of(gateway).Select(share => new PeerSample(bytesOf(share), [new("share", share.Name)]))
            : [];

    private static IEnumerable<PeerSample> ReadCluster(KeyValueStore _, Moment moment) => moment.Status.ClusterId == ClusterId.None
        ? []
        : [new(1, [new("cluster_id", $"{moment.Status.ClusterId}"), new("shard_id", $"{moment.State.Shard?.Id}")])];

    private static IEnumerable<PeerSample> ReadExpiry(KeyValueStore store, Moment _)
    {
        var now = DateTimeOffset.UtcNow;
        return (store.Certificate?.ExpiriesAt(now) ?? []).GroupBy(static expiry => expiry.Kind).Select(kind => new PeerSample(
            Math.Floor((kind.Min(static expiry => expiry.NotAfter) - now).TotalSeconds), [new("kind", kind.Key)]));
    }
}
