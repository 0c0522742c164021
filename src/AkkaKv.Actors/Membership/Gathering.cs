using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// Decides how a server becomes a cluster member. If a cluster exists, the server joins it. Otherwise any majority of the servers elects a
/// founder. Each server votes for the lowest slot that it has heard from. It changes its vote only when that candidate votes for another
/// server, or has been silent for so long that the vote has expired.
/// </summary>
internal sealed class Gathering
{
    /// <summary>How long a received <see cref="Presence"/> remains valid.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long a silent candidate may still be bootstrapping a cluster. Exceeds <see cref="Fresh"/> by an allowance for network delay.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>How long it may take until all members know of a new member.</summary>
    private static readonly TimeSpan MissedMax = TimeSpan.FromSeconds(2);

    private readonly ReplicaId _self;
    private readonly (Presence Said, Instant At)?[] _heard;
    private readonly (Instant First, Instant Last)?[] _missed;
    private ReplicaId _founder;

    public Gathering(ReplicaId self, int servers)
    {
        _self = _founder = self;
        _heard = new (Presence, Instant)?[servers];
        _missed = new (Instant, Instant)?[servers];
    }

    /// <summary>Records a <see cref="Presence"/> from another server.</summary>
    /// <returns>True if that server was silent until now.</returns>
    public bool Hear(Presence said, Instant now)
    {
        var wasSilent = Heard(said.From, Fresh, now) is null;
        _heard[said.From.Slot] = (said, now);
        return wasSilent;
    }

    /// <summary>
    /// Returns this server's vote for the founder: its current candidate, or else the lowest live slot, including its own.
    /// </summary>
    public ReplicaId Founder(Instant now)
    {
        if (_founder != _self && Heard(_founder, Patience, now) is { } said && said.Founder == _founder)
            return _founder;

        _founder = _self;
        for (byte slot = 0; slot < _self.Slot; slot++)
        {
            if (Heard(new ReplicaId(slot), Fresh, now) is null)
                continue;
            _founder = new ReplicaId(slot);
            break;
        }

        return _founder;
    }

    /// <summary>Returns the server to join: this server if it is to bootstrap the cluster, or null if it must wait.</summary>
    public ReplicaId? Decide(Instant now)
    {
        var votes = Founder(now) == _self ? 1 : 0;
        Presence? member = null;
        for (byte slot = 0; slot < _heard.Length; slot++)
        {
            if (Heard(new ReplicaId(slot), Fresh, now) is not { } said)
                continue;
            if (said.Members > (member?.Members ?? 0))
                member = said;
            if (said.Founder == _self)
                votes++;
        }

        if (member is { } known)
            return known.From;
        return Founder(now) == _self && votes > _heard.Length / 2 ? _self : null;
    }

    /// <summary>
    /// Records that a member of an apparently larger cluster reports this server as missing. A newly joined server causes such reports
    /// briefly, and several may join in a row, so only repeated reports from the same server count.
    /// </summary>
    /// <returns>True if this server is in the wrong cluster.</returns>
    public bool IsMissedForLong(ReplicaId by, Instant now)
    {
        var first = _missed[by.Slot] is { } before && now - before.Last <= MissedMax ? before.First : now;
        _missed[by.Slot] = (first, now);
        return now - first >= MissedMax;
    }

    private Presence? Heard(ReplicaId server, TimeSpan within, Instant now) =>
        _heard[server.Slot] is { } heard && now - heard.At <= within ? heard.Said : null;
}
