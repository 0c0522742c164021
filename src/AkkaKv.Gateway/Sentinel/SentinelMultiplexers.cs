using System.Net;
using AkkaKv.Core;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Sentinel;

/// <summary>
/// Keeps the multiplexers of StackExchange.Redis that are in Sentinel mode on the primary. A multiplexer connects to all servers, and uses
/// the first whose INFO reports <c>master</c>. The others therefore report <c>slave</c> to it, but not to a multiplexer that was given a
/// list of servers, which may not include the primary. Thread-safe.
/// </summary>
/// <remarks>
/// Only Sentinel mode sends ROLE, once, to the primary. All handshakes of a multiplexer end with an ECHO of its ID. The primary keeps
/// broadcasting the IDs of the connected multiplexers that have sent ROLE, so the knowledge outlives any one server.
/// </remarks>
internal sealed class SentinelMultiplexers(ClientRegistry clients, Channels channels, Publications publications)
{
    /// <summary>How long a broadcast is valid. A multiplexer that does not reach the primary may then write to any server again.</summary>
    public const int BroadcastValidMilliseconds = 5000;

    /// <summary>The least time between two checks, and so between two broadcasts.</summary>
    public const int CheckMilliseconds = 400;

    /// <summary>
    /// How often in a row the subscriptions of a multiplexer are disconnected. They return while it knows no primary, and always if the
    /// application has asked for a replica.
    /// </summary>
    public const int MovesMax = 3;

    /// <summary>The time between two of these attempts.</summary>
    public const int MoveIntervalMilliseconds = 2000;

    private const int IdBytes = 16;

    /// <summary>How long a multiplexer is remembered without a connection or a broadcast, as during the loss of the majority.</summary>
    private const int RetentionMilliseconds = 10 * 60 * 1000;

    /// <summary>Further multiplexers are treated as if they had a list of servers.</summary>
    private const int CountMax = 65_536;

    private readonly Lock _lock = new();
    private readonly Dictionary<Guid, Multiplexer> _known = [];

    /// <summary>The connections closed by the last check. INFO precedes ECHO, so their successors are recognized by their origin.</summary>
    private readonly List<(IPAddress? Address, string Name)> _returning = [];
    private (long At, ReplicaId? Primary) _nextCheck;

    public void OnEcho(ClientState client, ReadOnlySpan<byte> message)
    {
        if (message.Length != IdBytes || !client.IsStackExchangeRedis)
            return;
        lock (_lock)
            client.MultiplexerId ??= new Guid(message);
    }

    /// <summary>Records that ROLE has returned <c>master</c> to a client.</summary>
    public void OnRoleVerified(ClientState client, long now)
    {
        if (client is not { MultiplexerId: { } id, IsReplicaInInfo: not null })
            return;
        lock (_lock)
            Remember(id, now);
    }

    /// <summary>Records the content of <see cref="PublicationKind.SentinelMultiplexers"/>.</summary>
    public void OnBroadcast(ReadOnlySpan<byte> ids, long now)
    {
        lock (_lock)
        {
            for (var start = 0; start + IdBytes <= ids.Length; start += IdBytes)
                Remember(new Guid(ids.Slice(start, IdBytes)), now)?.AtPrimaryUntil = now + BroadcastValidMilliseconds;
        }
    }

    /// <summary>Returns true if INFO must report a replica to a client, provided that this server is one.</summary>
    public bool UsesPrimary(ClientState client, long now)
    {
        lock (_lock)
        {
            return client.MultiplexerId is { } id
                ? now < _known.GetValueOrDefault(id)?.AtPrimaryUntil
                : _returning.Remove(OriginOf(client));
        }
    }

    /// <summary>Corrects the multiplexers that have an outdated role of this server, and lets the primary broadcast.</summary>
    public void Check(SentinelView view, long now)
    {
        lock (_lock)
        {
            if (_known.Count == 0 || (now < _nextCheck.At && view.Primary == _nextCheck.Primary))
                return;
            _nextCheck = (now + CheckMilliseconds, view.Primary);
            _returning.Clear();
            var connections = FindConnections(now);
            foreach (var (client, multiplexer) in connections)
                Correct(client, multiplexer, view.IsReplica && now < multiplexer?.AtPrimaryUntil, now);

            byte[] ids = [.. _known.Where(pair => pair.Value.SendsCommandsAt == now).SelectMany(static pair => pair.Key.ToByteArray())];
            if (view.Primary == view.Self && ids.Length > 0)
                publications.TryAdd(PublicationKind.SentinelMultiplexers, default, ids);
            foreach (var (id, multiplexer) in _known)
            {
                if (now >= Math.Max(multiplexer.ConnectedAt, multiplexer.HeardAt) + RetentionMilliseconds)
                    _known.Remove(id);
            }
        }
    }

    private static (IPAddress? Address, string Name) OriginOf(ClientState client) => ((client.Remote as IPEndPoint)?.Address, client.Name);

    private Multiplexer? Remember(Guid id, long now)
    {
        if (!_known.TryGetValue(id, out var multiplexer) && _known.Count < CountMax)
            _known[id] = multiplexer = new Multiplexer();
        multiplexer?.HeardAt = now;
        return multiplexer;
    }

    /// <summary>Lists the connections of all multiplexers, and updates the known ones. With RESP2, one of two never reads INFO.</summary>
    private List<(ClientState, Multiplexer?)> FindConnections(long now)
    {
        var connections = new List<(ClientState, Multiplexer?)>();
        foreach (var client in clients.All)
        {
            if (client.MultiplexerId is not { } id)
                continue;
            var multiplexer = _known.GetValueOrDefault(id);
            multiplexer?.ConnectedAt = now;
            if (multiplexer is not null && client.IsReplicaInInfo is { } isReplica)
            {
                multiplexer.SeesReplica = isReplica;
                multiplexer.SendsCommandsAt = now;
            }

            connections.Add((client, multiplexer));
        }

        return connections;
    }

    /// <summary>No connection that carries writes is closed, so a correction fails no command.</summary>
    private void Correct(ClientState client, Multiplexer? multiplexer, bool mustSeeReplica, long now)
    {
        var hearsChanges = client.Subscriptions?.Contains(ChannelKind.Channel, PrimaryAnnouncer.Channel) == true;
        if (!mustSeeReplica)
        {
            // A new handshake reads the role at once, even while the multiplexer waits for a failed server and ignores messages.
            if (client.IsReplicaInInfo == true)
                client.Connection.Signal(ClientSignals.Drain);
        }
        else if (!multiplexer!.SeesReplica)
        {
            if (hearsChanges || client.IsResp3)
                PrimaryAnnouncer.Tell(channels, client);
        }
        else if (client.Subscriptions?.Total > (hearsChanges ? 1 : 0) && multiplexer.TryMoveSubscriptions(now))
        {
            // A subscription moves only when its connection closes.
            if (client.IsReplicaInInfo is not null)
                _returning.Add(OriginOf(client));
            client.Connection.Signal(ClientSignals.Drain);
        }
    }

    private sealed class Multiplexer
    {
        private int _moves;
        private long _movedAt;
        private long _subscribedAt;

        /// <summary>The time of its ROLE command, or of the last broadcast that named it.</summary>
        public long HeardAt { get; set; }

        /// <summary>The time of the last check that found it connected to this server.</summary>
        public long ConnectedAt { get; set; }

        /// <summary>
        /// The time of the last check that found its connection for commands here. Behind a load balancer, the one for subscriptions may be
        /// at another server.
        /// </summary>
        public long SendsCommandsAt { get; set; }

        /// <summary>When the last broadcast expires. One that this server has sent does not count.</summary>
        public long AtPrimaryUntil { get; set; }

        /// <summary>True if it takes this server for a replica.</summary>
        public bool SeesReplica { get; set; }

        /// <summary>Records that it has subscriptions at this replica. Returns true if their connection is to be closed now.</summary>
        public bool TryMoveSubscriptions(long now)
        {
            if (now - _subscribedAt > MovesMax * MoveIntervalMilliseconds)
                _moves = 0;
            _subscribedAt = now;
            if (_moves == MovesMax || (_moves > 0 && now - _movedAt < MoveIntervalMilliseconds))
                return false;
            _moves++;
            _movedAt = now;
            return true;
        }
    }
}
