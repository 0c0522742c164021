using System.Text.Json;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Gateway.Health;

/// <summary>What a server has of its store. INFO, SHARD STATE and the status page report the names.</summary>
internal enum ServerState : byte
{
    /// <summary>It does not answer, so nothing is known of its data.</summary>
    Silent,

    /// <summary>It refuses the connection or the login, so it may even be serving.</summary>
    Refusing,

    /// <summary>It has not read its data directory yet, or its cluster is being created.</summary>
    Loading,

    /// <summary>It has no data, and may never have had any.</summary>
    Empty,

    /// <summary>It has no data, although its store has existed: it has discarded damaged files, or has only the list of members.</summary>
    Emptied,

    /// <summary>It has stopped serving a store that it bootstrapped by accident.</summary>
    Stopped,

    /// <summary>It has data, but does not serve.</summary>
    Waiting,

    /// <summary>It has data, but a command or an index keeps it from applying entries.</summary>
    Blocked,

    /// <summary>Files have left its data directory, so it may have data that a restart would lose.</summary>
    FilesLost,

    Serving,
}

/// <summary>Why a store refuses the commands that add data.</summary>
internal enum WriteRefusal : byte
{
    None,
    DisksFull,
    MemoryFull,
}

/// <summary>What is known of one server, as the input of <see cref="ClusterCondition"/>.</summary>
/// <param name="Name">Its id, or its address if the id is unknown.</param>
internal sealed record ServerFacts(string Name, ServerState State, bool IsVoter = true)
{
    public WriteRefusal Refusal { get; init; }

    /// <summary>The size of its data, including cold values.</summary>
    public long DataBytes { get; init; }

    /// <inheritdoc cref="ReplicaStatus.MemoryBound"/>
    public MemoryBound MemoryBound { get; init; }

    /// <summary>Its <c>max-memory-policy</c> evicts keys.</summary>
    public bool HasEviction { get; init; }

    /// <summary>It reports that the servers' data differs, and that no majority agrees.</summary>
    public bool IsDisputed { get; init; }

    /// <summary>It knows that its store waits to be added to a deployment, or has been suspended in one.</summary>
    public bool HasNoSlots { get; init; }

    /// <inheritdoc cref="ReplicaStatus.ClockLead"/>
    public TimeSpan ClockLead { get; init; }

    public static ServerState StateOf(ReplicaStatus status) => status switch
    {
        { LostFiles: not null } => ServerState.FilesLost,
        { Blockage: not null } => ServerState.Blocked,
        { Ready: true } => ServerState.Serving,
        { Stage: StoreStage.Loading } => ServerState.Loading,
        { Stage: StoreStage.Yielded } => ServerState.Stopped,
        { Mode: StoreMode.Voter, Last.Index.Value: > 0 } => ServerState.Waiting,
        _ when status.ClusterId != ClusterId.None => ServerState.Loading,
        { HasDiscardedData: true } or { Stage: StoreStage.Initialized } => ServerState.Emptied,
        _ => ServerState.Empty,
    };

    public static WriteRefusal RefusalOf(ReplicaStatus status) =>
        status.RefusesGrowth ? WriteRefusal.DisksFull : status.IsOutOfMemory ? WriteRefusal.MemoryFull : WriteRefusal.None;

    public static bool HasNoSlotsAt(GatewayContext? gateway) =>
        gateway is { UsersMonitor.HasCaughtUp: true } && (gateway.View.State.Shard?.IsSuspended ?? gateway.Settings.AwaitsDeployment);

    /// <summary>Returns all members as one server sees them: from its leader's report, or else from the messages of an election.</summary>
    public static IReadOnlyList<ServerFacts> SeenBy(ReplicaStatus status, bool hasNoSlots = false)
    {
        var own = StateOf(status);
        return status.Roster is not { } roster ? [new("", own)] :
        [
            .. roster.Members.Where(member => !roster.Dismissed.Contains(member.Ordinal)).Select(member => new ServerFacts(
                $"{member.Id}", member.Ordinal == status.Id ? own : StateOfPeer(status, member.Ordinal),
                IsVoter: roster.RoleOf(member.Ordinal) == RosterRole.Voter)
            {
                Refusal = RefusalOf(status),
                DataBytes = status.Memory.Bytes,
                MemoryBound = status.MemoryBound,
                HasEviction = status.EvictionPolicy != EvictionPolicy.NoEviction,
                IsDisputed = status.IsChecksumDisputed,
                HasNoSlots = hasNoSlots,
                ClockLead = status.ClockLead,
            }),
        ];
    }

    /// <summary>Returns the name of a value for programs, such as <c>disks_full</c>.</summary>
    public static string NameOf<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    /// <summary>Reverses <see cref="NameOf"/>. Returns null for a missing name, and for one of a later release.</summary>
    public static T? Parse<T>(string? name)
        where T : struct, Enum => Enum.GetValues<T>().Where(value => NameOf(value) == name).Cast<T?>().FirstOrDefault();

    private static ServerState StateOfPeer(ReplicaStatus status, ReplicaId id)
    {
        var peer = status.Peers.FirstOrDefault(peer => peer.Id == id);
        if (peer.Reachable)
            return peer.IsServing && status.HasServingLeader ? ServerState.Serving : ServerState.Waiting;

        // While a cluster is being created, its servers look empty to each other.
        if (peer.Condition == PeerCondition.Uninitialized || status.EmptyPeers.Contains(id))
            return StateOf(status) == ServerState.Loading ? ServerState.Loading : ServerState.Empty;
        if (status.SearchingPeers.Contains(id))
            return ServerState.Waiting;
        return !status.LeadingPeers.Contains(id) ? ServerState.Silent
            : status.Mode == StoreMode.Blank ? ServerState.Serving
            : ServerState.Waiting;
    }
}
