using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// Decides how a server becomes a cluster member. If a cluster exists, the server joins it. Otherwise any majority of the servers elects a
/// founder. Each server votes for the lowest slot that it has heard from. It changes its vote only when that candidate votes for another
/// server, or has been silent for so long that the vote has expired.
/// </summary>
internal sealed class JoinPolicy
{
    /// <summary>How long a received <see cref="Presence"/> remains valid.</summary>
    private static readonly TimeSpan PresenceLifetime = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long a silent candidate may still be bootstrapping a cluster. Exceeds <see cref="PresenceLifetime"/> by an allowance for network
    /// delay.
    /// </summary>
    private static readonly TimeSpan VoteTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long it may take until all members know of a new member.</summary>
    private static readonly TimeSpan GossipDelayMax = TimeSpan.FromSeconds(2);

    private readonly ReplicaId _self;
    private readonly (Presence Presence, Instant At)?[] _lastPresence;
    private readonly (Instant First, Instant Last)?[] _missed;
    private ReplicaId _founder;

    public JoinPolicy(ReplicaId self, int servers)
    {
        _self = _founder = self;
        _lastPresence = new (Presence, Instant)?[servers];
        _missed = new (Instant, Instant)?[servers];
    }

    /// <summary>Records a <see cref="Presence"/> from another server.</summary>
    /// <returns>True if that server was silent until now.</returns>
    public bool Record(Presence presence, Instant now)
    {
        var wasSilent = RecentPresence(presence.From, PresenceLifetime, now) is null;
        _lastPresence[presence.From.Slot] = (presence, now);
        return wasSilent;
    }

    /// <summary>
    /// Returns this server's vote for the founder: its current candidate, or else the lowest live slot, including its own.
    /// </summary>
    public ReplicaId VoteForFounder(Instant now)
    {
        if (_founder != _self && RecentPresence(_founder, VoteTimeout, now) is { } presence && presence.Founder == _founder)
            return _founder;

        _founder = _self;
        for (byte slot = 0; slot < _self.Slot; slot++)
        {
            if (RecentPresence(new ReplicaId(slot), PresenceLifetime, now) is null)
                continue;
            _founder = new ReplicaId(slot);
            break;
        }

        return _founder;
    }

    /// <summary>Returns the server to join: this server if it is to bootstrap the cluster, or null if it must wait.</summary>
    public ReplicaId? Decide(Instant now)
    {
        var votes = VoteForFounder(now) == _self ? 1 : 0;
        Presence? member = null;
        for (byte slot = 0; slot < _lastPresence.Length; slot++)
        {
            if (RecentPresence(new ReplicaId(slot), PresenceLifetime, now) is not { } presence)
                continue;
            if (presence.Members > (member?.Members ?? 0))
                member = presence;
            if (presence.Founder == _self)
                votes++;
        }

        if (member is { } known)
            return known.From;
        return VoteForFounder(now) == _self && votes > _lastPresence.Length / 2 ? _self : null;
    }

    /// <summary>
    /// Records that a member of an apparently larger cluster reports this server as missing. A newly joined server causes such reports
    /// briefly, and several may join in a row, so only repeated reports from the same server count.
    /// </summary>
    /// <returns>True if this server is in the wrong cluster.</returns>
    public bool ConfirmsWrongCluster(ReplicaId by, Instant now)
    {
        var first = _missed[by.Slot] is { } before && now - before.Last <= GossipDelayMax ? before.First : now;
        _missed[by.Slot] = (first, now);
        return now - first >= GossipDelayMax;
    }

    private Presence? RecentPresence(ReplicaId server, TimeSpan within, Instant now) =>
        _lastPresence[server.Slot] is { } last && now - last.At <= within ? last.Presence : null;
}
