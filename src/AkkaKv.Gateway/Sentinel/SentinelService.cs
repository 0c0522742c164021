using System.Net;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Sentinel;

/// <summary>A gateway's sentinel: feeds the replica's status to the <see cref="SentinelPolicy"/>, and delivers its events.</summary>
internal sealed class SentinelService(
    GatewaySettings settings, IReplicaView view, ServerTopology topology, ClientRegistry clients, ClientMemory clientMemory,
    Channels channels, Publications publications)
{
    /// <summary>The least time between two broadcasts of <see cref="PublicationKind.SentinelQueried"/>, in milliseconds.</summary>
    private const int QueryBroadcastMilliseconds = 1000;

    private readonly Lock _lock = new();
    private readonly SentinelPolicy _policy = new(view.Status.Id);
    private volatile bool _hasDisconnectedClients;

    /// <summary>True once any sentinel has been asked for the primary. Until then all clients are here by their own choice.</summary>
    private bool _wasQueried;
    private long _nextQueryBroadcast;

    /// <summary>The demotion whose clients have not been moved yet.</summary>
    private SentinelEvent.Demoted? _demotion;

    /// <summary>The last listing of each ordinal. An event may name a server that has just left the cluster.</summary>
    private readonly Dictionary<ReplicaId, ServerListing> _listings = [];

    /// <summary>
    /// The endpoint of the Sentinel port, which is set before the first client is accepted. Null if the server has none; the sentinels of
    /// other servers may still send clients to it.
    /// </summary>
    public IPEndPoint? Endpoint { get; set; }

    /// <summary>True if any server of the cluster has a Sentinel port. Otherwise no role is reported and no client is moved.</summary>
    public bool IsInUse => Endpoint is not null
        || (!topology.IsClusterMode && topology.Servers.Any(static other => other.AnnouncedSentinelPort != 0));

    /// <summary>The subscriptions of the Sentinel port. They are separate, so that PUBLISH cannot forge events.</summary>
    public Channels Channels { get; } = new(clientMemory);

    public SentinelMultiplexers Multiplexers { get; } = new(clients, channels, publications);

    /// <summary>True from the disconnection of the data clients until this server is ready again.</summary>
    public bool IsCutOff => _hasDisconnectedClients && !view.Status.Ready;

    public bool ListensAt(EndPoint? local) => local is IPEndPoint endpoint && endpoint.Port == Endpoint?.Port;

    /// <summary>Returns the primary if this server is listed as its replica; otherwise null. Callable from any thread.</summary>
    public ServerListing? FindOtherPrimary() =>
        IsInUse && Refresh() is { IsReplica: true, Primary: { } primary } ? topology.Find(primary) : null;

    /// <summary>Returns the current view, after publishing the events that led to it. Callable from any thread.</summary>
    public SentinelView Refresh()
    {
        lock (_lock)
        {
            var servers = topology.Servers;
            foreach (var server in servers)
                _listings[server.Ordinal] = server;
            foreach (var change in _policy.Observe(topology.RoutingStatus, servers, settings.Now))
                Deliver(change);
            if (_policy.View.Primary is not null)
                _hasDisconnectedClients = false;
            if (_policy.View.Primary == _policy.View.Self)
                _demotion = null;
            if (_wasQueried && _demotion is { } demotion)
            {
                _demotion = null;
                SendClientsToPrimary(sparesReplicaReaders: demotion.IsRepeated);
            }

            return _policy.View;
        }
    }

    /// <summary>
    /// Records that a sentinel has been asked for the primary. Callable from any thread. This server repeats its broadcast for as long as
    /// it is asked, so a server that has missed one moves its clients as soon as a later client could end up elsewhere.
    /// </summary>
    /// <param name="isHere">False if another server's sentinel was asked.</param>
    public void OnQueried(bool isHere)
    {
        lock (_lock)
        {
            _wasQueried = true;
            if (!isHere || settings.Now < _nextQueryBroadcast)
                return;
            _nextQueryBroadcast = settings.Now + QueryBroadcastMilliseconds;
            publications.TryAdd(PublicationKind.SentinelQueried, default, default);
        }
    }

    private void Deliver(SentinelEvent change)
    {
        switch (change)
        {
            case SentinelEvent.ServerDown down:
                Publish("+sdown"u8, Describe(down.Server, down.WasPrimary));
                break;
            case SentinelEvent.ServerUp up:
                Publish("-sdown"u8, Describe(up.Server, isPrimary: up.Server == _policy.View.Primary));
                break;
            case SentinelEvent.PrimarySwitched switched:
                Publish("+switch-master"u8, $"{settings.SentinelName} {AddressOf(switched.From)} {AddressOf(switched.To)}");
                break;
            case SentinelEvent.Demoted demoted when !topology.IsClusterMode:
                _demotion = demoted;
                break;
            case SentinelEvent.ContactLost lost:
                // StackExchange.Redis also writes to listed replicas. Its connection to this sentinel reveals it.
                Disconnect(includesDataClients: lost.WasPrimary || clients.All.Any(static client => client.IsSentinel));
                break;
        }
    }

    /// <summary>
    /// Closes the connections that a sentinel may have sent here, as Redis does on a former primary: most clients query the sentinels only
    /// when they reconnect. The requests that have arrived are still answered.
    /// </summary>
    private void SendClientsToPrimary(bool sparesReplicaReaders)
    {
        foreach (var client in clients.All)
        {
            if (FollowsPrimary(client) && !(sparesReplicaReaders && client.WasToldReplicaRole))
                client.Connection.Signal(ClientSignals.Drain);
        }
    }

    /// <summary>
    /// StackExchange.Redis would only return, so <see cref="Multiplexers"/> moves it instead. A backup or an import is sent to a list of
    /// servers, and would have to start again.
    /// </summary>
    private static bool FollowsPrimary(ClientState client) =>
        client is { IsSentinel: false, IsInProcess: false, IsStackExchangeRedis: false, IsBackingUp: false }
        && client.LastCommand?.Is(CommandFlags.Staging) != true;

    /// <summary>
    /// Closes connections after the replies to the requests in flight. Most clients query the sentinels only when they reconnect, and would
    /// otherwise stay with a server that is cut off from the majority.
    /// </summary>
    private void Disconnect(bool includesDataClients)
    {
        _hasDisconnectedClients = includesDataClients;
        foreach (var client in clients.All)
        {
            var mustLeave = client.IsSentinel ? client.Subscriptions is { Total: > 0 } : includesDataClients || client.WasToldReplicaRole;
            if (!mustLeave || client.IsInProcess)
                continue;
            client.Close(); // A drain alone would still start the buffered requests, and each would wait for the request timeout.
            client.Connection.Signal(ClientSignals.Drain);
        }
    }

    private void Publish(ReadOnlySpan<byte> channel, string message) =>
        Channels.Publish(ChannelKind.Channel, channel, Encoding.UTF8.GetBytes(message));

    private string Describe(ReplicaId server, bool isPrimary) => isPrimary
        ? $"master {settings.SentinelName} {AddressOf(server)}"
        : $"slave {SentinelInstances.NameOf(ListingOf(server))} {AddressOf(server)} "
            + $"@ {settings.SentinelName} {AddressOf(_policy.View.Primary!.Value)}";

    private string AddressOf(ReplicaId server)
    {
        var listing = ListingOf(server);
        return $"{listing.AnnouncedHost} {listing.AnnouncedClientPort}";
    }

    /// <summary>All subscribers get the same event, so the address at which one of them has connected replaces a wildcard.</summary>
    private ServerListing ListingOf(ReplicaId server) => ServerListing.IsWildcard(_listings[server].AnnouncedHost)
        && clients.All.FirstOrDefault(static client => client is { IsSentinel: true, Subscriptions.Total: > 0 }) is { } subscriber
            ? _listings[server].SeenFrom(subscriber.LocalHost)
            : _listings[server];
}
