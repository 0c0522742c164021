using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Health;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Members;

/// <summary>One server in a <see cref="MemberListing"/>.</summary>
/// <param name="Id">The id that operators use.</param>
/// <param name="Address">See <see cref="RosterMember.Address"/>.</param>
/// <param name="Role">What the server does now.</param>
/// <param name="Votes">Whether the server counts towards majorities now.</param>
/// <param name="WillVote">Whether it does once the current change is complete.</param>
internal sealed record ListedMember(int Id, string Address, RosterRole Role, bool Votes, bool WillVote)
{
    /// <summary>The leader's diagnosis; null if the listing server has none.</summary>
    public PeerCondition? Condition { get; init; }

    /// <summary>The log entries by which the server is behind the most advanced one.</summary>
    public long Lag { get; init; }

    /// <summary>The age of the oldest of these entries; null if the listing server does not know it.</summary>
    public TimeSpan? LagTime { get; init; }

    /// <summary>Whether the removal of the server is final, so that it shuts down.</summary>
    public bool IsDismissed => Role == RosterRole.Leaving && !Votes;
}

/// <summary>The committed roster and the state of its members, as one server knows them. It is the reply to MEMBER LIST.</summary>
/// <param name="Cluster">The cluster's id, which tells the listings of different clusters apart.</param>
/// <param name="Version">See <see cref="Roster.Version"/>.</param>
/// <param name="Members">The members, in the order of their ids.</param>
internal sealed record MemberListing(string Cluster, long Version, ImmutableArray<ListedMember> Members)
{
    /// <summary>Whether the listing server is ready. The listing of any other may be long out of date.</summary>
    public bool IsReady { get; init; }

    /// <summary>Whether the old and the new voters decide together.</summary>
    public bool IsJoint { get; init; }

    /// <summary>The id of the leader's server; 0 if none is known.</summary>
    public int Leader { get; init; }

    /// <summary>The ids of the servers that were removed last; null if the listing server's release does not say.</summary>
    public IReadOnlyList<int>? Former { get; init; }

    /// <summary>The id of the listing server; 0 if its release does not say.</summary>
    public int Server { get; init; }

    /// <summary>Whether the listing server has a store; null if its release does not say.</summary>
    public StoreStage? Stage { get; init; }

    /// <summary>What the listing server has of its store; null if its release does not say.</summary>
    public ServerState? State { get; init; }

    /// <summary>See <see cref="Readiness.OperatorReasonOf"/>.</summary>
    public string? OperatorReason { get; init; }

    /// <summary>Why the listing server is not ready, and what to do. It has no meaning while it is ready.</summary>
    public string NotReadyReason { get; init; } = "";

    /// <summary>The addresses, as <c>host:port</c>, at which the listing server looks for its cluster while it has no data.</summary>
    public IReadOnlyList<string> Join { get; init; } = [];

    /// <summary>Whether a request can begin a change, or amend the current one.</summary>
    public bool AcceptsChange => !IsJoint && !Members.Any(static member => member.IsDismissed);

    /// <summary>The members that the cluster has once the current change is complete.</summary>
    public ImmutableArray<DesiredMember> Target =>
    [
        .. Members.Where(static member => member.Role != RosterRole.Leaving)
            .Select(static member => new DesiredMember(member.Id, member.Address, member.WillVote)),
    ];

    public static MemberListing Of(Roster roster, ReplicaStatus status)
    {
        var members = roster.Members.OrderBy(static member => member.Id).Select(member =>
        {
            var ordinal = member.Ordinal;
            var listed = new ListedMember(
                member.Id, member.Address, roster.RoleOf(ordinal), roster.Voters.Contains(ordinal), roster.TargetVoters.Contains(ordinal));
            return status.Peers.Where(peer => peer.Id == ordinal)
                .Select(peer => listed with { Condition = peer.Condition, Lag = status.LagOf(peer), LagTime = peer.LagTime })
                .FirstOrDefault(listed);
        });
        return new(status.ClusterId.ToString(), roster.Version, [.. members])
        {
            IsReady = status.Ready,
            IsJoint = roster.IsJoint,
            Leader = status.Leader is { } leader ? roster.IdOf(leader) : 0,
            Former = [.. roster.Former.Select(static former => former.Id)],
            Server = roster.IdOf(status.Id),
            Stage = status.Stage,
            State = ServerFacts.StateOf(status),
            OperatorReason = Readiness.OperatorReasonOf(status),
            NotReadyReason = status.Ready ? "" : Readiness.Explain(status),
        };
    }

    /// <summary>Reads what <see cref="Write"/> has written, in RESP2 or RESP3. Unknown fields are ignored.</summary>
    /// <exception cref="IOException">The reply lacks a field.</exception>
    public static MemberListing Parse(RespValue reply)
    {
        var members = Field(reply, "members").Items.Select(static member => new ListedMember(
            (int)Field(member, "id").Integer, Field(member, "address").Text,
            Enum.GetValues<RosterRole>().FirstOrDefault(role => role.ToName() == Field(member, "role").Text),
            Flag(member, "votes"), Flag(member, "will-vote"))
        {
            Condition = Enum.GetValues<PeerCondition>().Cast<PeerCondition?>()
                .FirstOrDefault(condition => condition?.ToName() == Field(member, "condition").Text),
            Lag = Field(member, "lag").Integer,
            LagTime = FindField(member, "behind-ms") is { Integer: >= 0 and var time } ? TimeSpan.FromMilliseconds(time) : null,
        });
        var operatorReason = FindField(reply, "needs-operator")?.Text is { Length: > 0 } reason ? reason : null;
        return new(Field(reply, "cluster").Text, Field(reply, "version").Integer, [.. members])
        {
            IsReady = Flag(reply, "ready"),
            IsJoint = Flag(reply, "joint"),
            Leader = (int)Field(reply, "leader").Integer,
            Former = FindField(reply, "former")?.Items.Select(static id => (int)id.Integer).ToList(),
            Server = (int)(FindField(reply, "server")?.Integer ?? 0),
            Stage = Enum.TryParse<StoreStage>(FindField(reply, "store")?.Text, ignoreCase: true, out var stage) ? stage : null,
            State = ServerFacts.Parse<ServerState>(FindField(reply, "server-state")?.Text),
            OperatorReason = operatorReason,
            NotReadyReason = FindField(reply, "not-ready")?.Text ?? operatorReason ?? Readiness.Unexplained,
            Join = [.. FindField(reply, "join")?.Items.Select(static address => address.Text) ?? []],
        };
    }

    public ListedMember? Find(int id) => Members.FirstOrDefault(member => member.Id == id);

    public void Write(ReplyWriter reply)
    {
        reply.Map(13);
        reply.Field("cluster", Cluster);
        reply.Field("version", Version);
        reply.Field("ready", IsReady ? 1 : 0);
        reply.Field("joint", IsJoint ? 1 : 0);
        reply.Field("leader", Leader);
        reply.Bulk("members");
        reply.Array(Members.Length);
        foreach (var member in Members)
        {
            reply.Map(8);
            reply.Field("id", member.Id);
            reply.Field("address", member.Address);
            reply.Field("role", member.Role.ToName());
            reply.Field("votes", member.Votes ? 1 : 0);
            reply.Field("will-vote", member.WillVote ? 1 : 0);
            reply.Field("condition", member.Condition?.ToName() ?? "unknown");
            reply.Field("lag", member.Lag);
            reply.Field("behind-ms", (long?)member.LagTime?.TotalMilliseconds ?? -1);
        }

        reply.Field("server", Server);
        reply.Field("store", $"{Stage}".ToLowerInvariant());
        reply.Field("needs-operator", OperatorReason ?? "");
        reply.Bulk("former");
        reply.Array(Former?.Count ?? 0);
        foreach (var id in Former ?? [])
            reply.Integer(id);
        reply.Bulk("join");
        reply.Array(Join.Count);
        foreach (var address in Join)
            reply.Bulk(address);
        reply.Field("server-state", State is { } state ? ServerFacts.NameOf(state) : "");
        reply.Field("not-ready", NotReadyReason);
    }

    private static bool Flag(RespValue map, string name) => Field(map, name).Integer == 1;

    private static RespValue Field(RespValue map, string name) =>
        FindField(map, name) ?? throw new IOException($"The reply to MEMBER LIST has no field '{name}'.");

    private static RespValue? FindField(RespValue map, string name) =>
        map.Items.Chunk(2).FirstOrDefault(pair => pair[0].Text == name) is [_, var value] ? value : null;
}
