using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// Decides how a server that is no member yet becomes one. Where there is a cluster, it joins that. Where there is none, a majority leaves
/// it to one of those that are up to found one, whichever servers those are. A server leaves it to the first that it hears, and takes that
/// back only when the other has left it to somebody else itself, or has been silent for so long that it cannot count on it any more.
/// </summary>
internal sealed class Gathering
{
    /// <summary>How long a word counts.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a silent server may still be founding. Longer than a word counts, with time for it to travel.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>News of a member that has just joined may take as long to get about.</summary>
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

    /// <summary>Another server was heard.</summary>
    /// <returns>Whether it was silent before.</returns>
    public bool Hear(Presence said, Instant now)
    {
        var wasSilent = Heard(said.From, Fresh, now) is null;
        _heard[said.From.Slot] = (said, now);
        return wasSilent;
    }

    /// <summary>To whom this server leaves it to found a cluster: the first of those that it hears, itself included.</summary>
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

    /// <summary>The server to join, which is this one when it is to found a cluster; null when it is too early for either.</summary>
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
    /// A member of what seems a larger cluster misses this server. Whoever has just joined seems so for a moment, and several may join one
    /// after the other: only one that goes on saying it is believed.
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
