using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.World;

/// <summary>What the host of one server knows about the roster: its stored hint, and the addresses that its streams use.</summary>
internal sealed class ServerMembership(ReplicaId ordinal, Roster hint, Prng random)
{
    private Roster _addresses = hint;

    /// <summary>The roster for the next start.</summary>
    public Roster Hint { get; private set; } = hint;

    /// <summary>The member that this machine runs; null if it has never had one.</summary>
    public RosterMember? Self { get; } = hint.Find(ordinal);

    /// <summary>Whether the server may be started.</summary>
    public bool MayStart => Self is not null && !Hint.Excludes(Self);

    public void OnStarted() => _addresses = Hint;

    /// <summary>Follows a change. The hint is written in the background, so a crash may find an older one.</summary>
    public void OnChanged(Notice.RosterChanged changed)
    {
        _addresses = changed.Newest;
        if (random.Chance(0.8)) Hint = changed.Committed;
    }

    /// <summary>Returns true if the server has a stream to and from another.</summary>
    public bool Knows(ReplicaId other) => _addresses.Members.Concat(_addresses.Former).Any(member => member.Ordinal == other);

    /// <summary>Returns true if the server can learn a roster from a member that it knows, or needs none.</summary>
    public bool KnowsOtherMemberOf(Roster roster) => _addresses.Version >= roster.Version
        || _addresses.Members.Any(member => member.Ordinal != ordinal && !roster.Excludes(member));
}
