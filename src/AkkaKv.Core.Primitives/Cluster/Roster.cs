using System.Collections.Immutable;
using AkkaKv.Core.Replication;

namespace AkkaKv.Core;

/// <summary>A server in a <see cref="Roster"/>.</summary>
/// <param name="Ordinal">The server's ordinal, which it keeps for as long as it is a member.</param>
/// <param name="Id">The id that operators use, 1 to 255.</param>
/// <param name="Address">Where the server can be reached. The core only stores it.</param>
internal sealed record RosterMember(ReplicaId Ordinal, int Id, string Address);

/// <summary>
/// The servers of a cluster, and which of them vote (M1 to M10). Each epoch has exactly one roster, which its barrier carries. A change
/// passes through up to four rosters: new servers enter as learners; the old and the new voters decide jointly; the new voters decide
/// alone; the servers that are leaving are dropped.
/// </summary>
internal sealed record Roster
{
    /// <summary>The most former members that a roster remembers.</summary>
    public const int FormerMembersMax = 8;

    /// <summary>Counts the changes; 0 for the configured list of servers, which is not in the log.</summary>
    public long Version { get; init; }

    /// <summary>The members, sorted by ordinal.</summary>
    public required ImmutableArray<RosterMember> Members { get; init; }

    /// <summary>The voters. Its two sets differ only in a joint roster.</summary>
    public required Quorum Quorum { get; init; }

    /// <summary>The voters once the change is complete. A member that is only in this set is a learner.</summary>
    public required ReplicaSet TargetVoters { get; init; }

    /// <summary>The members that the change removes.</summary>
    public ReplicaSet Leaving { get; init; }

    /// <summary>The servers that were removed last, oldest first. They are retained so that they can be notified (M10).</summary>
    public ImmutableArray<RosterMember> Former { get; init; } = [];

    /// <summary>The ordinal that was assigned last. Ordinals are assigned in rotation, so that one is reused as late as possible.</summary>
    public required ReplicaId LastOrdinal { get; init; }

    /// <summary>Whether this roster comes from the log, and not from the configuration.</summary>
    public bool IsLogged => Version > 0;

    public bool IsJoint => Quorum.Old != Quorum.New;

    /// <summary>Whether no change is in progress.</summary>
    public bool IsStable => !IsJoint && Quorum.New == TargetVoters && Leaving.IsEmpty;

    public ReplicaSet Voters => Quorum.Voters;

    public ReplicaSet Ordinals => ReplicaSet.Of(Members.Select(static member => member.Ordinal));

    /// <summary>The members that are leaving and no longer vote. They shut down, and are then dropped.</summary>
    public ReplicaSet Dismissed => Leaving - Voters;

    /// <summary>Returns the roster of a configured list of servers, all of which vote.</summary>
    public static Roster Configured(IEnumerable<(int Id, string Address)> servers)
    {
        ImmutableArray<RosterMember> members =
            [.. servers.Select(static (server, ordinal) => new RosterMember(new ReplicaId((byte)ordinal), server.Id, server.Address))];
        var all = ReplicaSet.Of(members.Select(static member => member.Ordinal));
        return new Roster { Members = members, Quorum = new Quorum(all, all), TargetVoters = all, LastOrdinal = members[^1].Ordinal };
    }

    public RosterMember? Find(ReplicaId ordinal) => Members.FirstOrDefault(member => member.Ordinal == ordinal);

    /// <summary>Returns the id of the member or former member with an ordinal; 0 if there is none.</summary>
    public int IdOf(ReplicaId ordinal) => (Find(ordinal) ?? Former.FirstOrDefault(former => former.Ordinal == ordinal))?.Id ?? 0;

    /// <summary>Returns the role of the member with an ordinal.</summary>
    public RosterRole RoleOf(ReplicaId ordinal) =>
        Leaving.Contains(ordinal) ? RosterRole.Leaving
        : Voters.Contains(ordinal) ? RosterRole.Voter
        : TargetVoters.Contains(ordinal) ? RosterRole.Learner
        : RosterRole.ReadReplica;

    /// <summary>Returns true if a server has no place in the cluster any more, and must shut down (M10).</summary>
    public bool Excludes(RosterMember server) => Find(server.Ordinal)?.Id != server.Id || Dismissed.Contains(server.Ordinal);

    /// <summary>Returns true if a server with this id is known to have been a member, and none is now.</summary>
    public bool HasRemoved(int id) =>
        Members.Concat(Former).Where(server => server.Id == id).ToList() is [_, ..] servers && servers.TrueForAll(Excludes);

    /// <summary>Returns the joint roster, in which the target voters decide together with the present ones.</summary>
    public Roster EnterJoint() => this with { Version = Version + 1, Quorum = Quorum with { New = TargetVoters } };

    /// <summary>Returns the roster in which the new voters decide alone.</summary>
    public Roster LeaveJoint() => this with { Version = Version + 1, Quorum = Quorum with { Old = Quorum.New } };

    /// <summary>Returns the roster without the dismissed members.</summary>
    public Roster DropDismissed() => this with
    {
        Version = Version + 1,
        Members = Members.RemoveAll(member => Dismissed.Contains(member.Ordinal)),
        Leaving = Leaving - Dismissed,
        Former = [.. Former.Concat(Members.Where(member => Dismissed.Contains(member.Ordinal))).TakeLast(FormerMembersMax)],
    };

    public override string ToString() =>
        $"v{Version} members {Ordinals} old {Quorum.Old} new {Quorum.New} target {TargetVoters} leaving {Leaving}";
}
