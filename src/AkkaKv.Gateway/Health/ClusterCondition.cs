using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Gateway.Health;

/// <summary>The conditions of a cluster. docs/troubleshoot.md has a row for each.</summary>
internal enum ConditionKind : byte
{
    Healthy,
    Degraded,
    DisksFull,
    MemoryFull,
    Disputed,
    NoSlots,
    TimeAhead,
    DifferentClusters,
    Unreachable,
    NotCreated,
    Stopped,
    Blocked,
    NoLeader,
    NoMajority,
    MajorityLost,
    DataLost,
}

/// <summary>
/// The condition of one cluster, with its cause and the next step. The subcommands, the status page, the health checks and the log all
/// derive it with <see cref="Of"/>, which is pure. Advice gives up data only if the servers that would have it answer without it.
/// </summary>
/// <param name="Cause">A sentence without its full stop.</param>
/// <param name="Advice">What to do, in full sentences; empty if nothing is wrong.</param>
internal sealed record ClusterCondition(ConditionKind Kind, string Cause, string Advice = "")
{
    /// <summary>Ends the advice to start a server whose store has not finished its bootstrap, and so has no data to lose.</summary>
    public const string EvenEmpty = "with an empty data directory if its own is lost";

    private const string Guide = "\"A majority is lost\" in docs/troubleshoot.md";

    /// <summary>Less data than this is not what fills a disk, so deleting it would be in vain.</summary>
    private const long DeletableBytesMin = 16L << 20;

    /// <summary>A smaller lead of cluster time is gone within ten minutes.</summary>
    public static readonly TimeSpan ClockLeadMax = TimeSpan.FromSeconds(5);

    /// <summary>It names no server, because discarded files may hold more than an intact server that was behind.</summary>
    private const string RecoveryAdvice = "If a volume is not mounted, mount it and restart its server. Otherwise stop all servers, and "
        + "run `akkakv recover --salvage --data DIR --config FILE` on each, which reports its data and then asks. Confirm only where the "
        + "data is most recent, and start that server. Add any others with `akkakv member add`, move their data directories aside, and "
        + $"start them with --join. See {Guide}, and \"Damaged data\" there if a backup is more recent.";

    /// <summary>True if some server serves reads and all writes, and nothing is wrong with the cluster as a whole.</summary>
    public bool Serves => Kind is ConditionKind.Healthy or ConditionKind.Degraded;

    /// <summary>True if no wait, and no start of another server, can make the cluster serve again.</summary>
    public bool IsPermanent => Kind is ConditionKind.MajorityLost or ConditionKind.DataLost;

    /// <summary>Returns the condition as far as one server can tell.</summary>
    public static ClusterCondition SeenBy(ReplicaStatus status) => Of(ServerFacts.SeenBy(status));

    /// <summary>Like <see cref="SeenBy(ReplicaStatus)"/>, with the slots, which matter only while the server is ready.</summary>
    /// <param name="gateway">Null before the gateway has started.</param>
    public static ClusterCondition SeenBy(ReplicaStatus status, GatewayContext? gateway) =>
        Of(ServerFacts.SeenBy(status, ServerFacts.HasNoSlotsAt(gateway)));

    /// <param name="servers">All servers of one cluster, including those that do not answer.</param>
    public static ClusterCondition Of(IReadOnlyList<ServerFacts> servers)
    {
        var serving = In(servers, ServerState.Serving);
        return serving.Count > 0 ? WhileServing(serving, servers) : WhileDown([.. servers.DistinctBy(static server => server.Name)]);
    }

    public override string ToString() => $"{Cause}. {Advice}".TrimEnd();

    private static ClusterCondition WhileServing(List<ServerFacts> serving, IReadOnlyList<ServerFacts> servers)
    {
        var count = servers.Count;
        if (serving.Exists(static server => server.IsDisputed))
        {
            return new(
                ConditionKind.Disputed, "The servers' data differs, and no majority agrees",
                "Take a backup from each server, then start any server that is down. See \"Diverged data\" in docs/troubleshoot.md.");
        }

        if (serving.Exists(static server => server.Refusal == WriteRefusal.DisksFull))
        {
            // A server that has lost its files reports a full disk, so that it acknowledges nothing.
            var voters = servers.Where(static server => server.IsVoter).ToList();
            var lost = In(voters, ServerState.FilesLost);
            return voters.Count - lost.Count < Quorum.Size(voters.Count)
                ? FilesLost(lost)
                : DisksFull(serving.Max(static server => server.DataBytes));
        }

        if (serving.Exists(static server => server.Refusal == WriteRefusal.MemoryFull))
            return MemoryFull(serving);
        if (serving.Exists(static server => server.HasNoSlots))
        {
            return new(
                ConditionKind.NoSlots, "The store has no slots, because no deployment has added it, or its shard is replaced or outdated",
                "Name a new store in `akkakv shard add` or `akkakv shard replace`. For any other, run `akkakv status` at another shard.");
        }

        if (serving.Max(static server => server.ClockLead) is var lead && lead > ClockLeadMax)
            return TimeAhead(lead);
        return serving.Count == count
            ? new(ConditionKind.Healthy, "All servers serve reads and writes")
            : new(
                ConditionKind.Degraded, $"{serving.Count} of {count} servers serve reads and writes",
                "`akkakv status` names the others, and says what to do.");
    }

    private static ClusterCondition WhileDown(List<ServerFacts> servers)
    {
        var voters = servers.FindAll(static server => server.IsVoter);
        var majority = Quorum.Size(voters.Count);
        var silent = In(servers, ServerState.Silent);
        var empty = In(servers, ServerState.Empty, ServerState.Emptied);
        if (silent.Count == servers.Count)
            return new(ConditionKind.Unreachable, "No server answers", "Start the servers, or check their addresses.");
        if (In(servers, ServerState.FilesLost) is [_, ..] lost)
            return FilesLost(lost);
        if (In(servers, ServerState.Refusing) is [_, ..] refusing)
        {
            return new(
                ConditionKind.Unreachable, $"The condition is unknown, because the connection or the login is refused by {Names(refusing)}",
                "Check the TLS options and the login. A server that is behind may know only an earlier password, or that of its "
                + "configuration. Its /readyz needs no login.");
        }

        if (In(servers, ServerState.Stopped).Count > 0)
        {
            return new(
                ConditionKind.Stopped, "The store has stopped, because it bootstrapped at an address that another store lists",
                "Its servers name that store, and say how to return to it or to stay apart.");
        }

        if (In(servers, ServerState.Blocked).Count > 0)
        {
            return new(
                ConditionKind.Blocked, "No write is applied, because one command or index has been running for far too long",
                "`akkakv status` and the log of each blocked server name it, and say how to do without it.");
        }

        var hasExisted = In(servers, ServerState.Waiting, ServerState.Emptied).Count > 0;
        if (empty.Count == servers.Count && hasExisted)
            return new(ConditionKind.DataLost, "The store has existed, but none of its servers has data any more", RecoveryAdvice);
        if (empty.Count + silent.Count == servers.Count && !hasExisted)
            return NotCreated(silent);

        var emptyVoters = empty.FindAll(static server => server.IsVoter);
        if (hasExisted && emptyVoters.Count > 0 && voters.Count - emptyVoters.Count < majority)
            return MajorityLost(emptyVoters);
        if (In(voters, ServerState.Silent) is [_, ..] missing && In(voters, ServerState.Waiting, ServerState.Loading).Count < majority)
        {
            return new(
                ConditionKind.NoMajority,
                $"A leader needs {majority} of the {voters.Count} voters, but there is no answer from {Names(missing)}"
                    + (emptyVoters.Count > 0 ? $", and no data on {Names(emptyVoters)}" : ""),
                $"Start {Names(missing)}, or check the network. Only if that data is gone for good, use `akkakv recover`; see {Guide}.");
        }

        return new(
            ConditionKind.NoLeader, "The servers are loading their data, electing a leader, or catching up",
            "Wait. If this lasts, check their logs, their disks, and that their cluster and stream ports are open to each other."
            + (hasExisted || silent.Count == 0 ? "" : $" A new store also needs {Names(silent)} to end its bootstrap, {EvenEmpty}."));
    }

    private static ClusterCondition FilesLost(List<ServerFacts> lost) => new(
        ConditionKind.Blocked, $"No write is acknowledged, because the data directory has lost its files at {Names(lost)}",
        "Do not restart these servers, which may have the last copy. `akkakv status` and their logs say what to do.");

    private static ClusterCondition DisksFull(long dataBytes) => new(
        ConditionKind.DisksFull, "No majority has disk space, so commands that add data get MISCONF",
        "Start any server that is down, and remove other programs' files or add disk space."
        + (dataBytes < DeletableBytesMin ? "" : " Otherwise delete keys, which works while the disks' reserves last."));

    private static ClusterCondition MemoryFull(List<ServerFacts> serving)
    {
        var limiting = serving.FindAll(static server => server.MemoryBound is not (MemoryBound.None or MemoryBound.OtherServer));
        var bound = limiting.Count > 0 ? limiting[0].MemoryBound : serving.Max(static server => server.MemoryBound);
        limiting.RemoveAll(server => server.MemoryBound != bound);
        var where = limiting.Count == serving.Count ? "every server" : Names(limiting);
        return new(
            ConditionKind.MemoryFull, "The data has reached its memory limit, so commands that add data get OOM",
            MemoryAdvice.For(bound, where, serving.Exists(static server => server.HasEviction)));
    }

    /// <summary>The texts have whole seconds, so that they change rarely.</summary>
    private static ClusterCondition TimeAhead(TimeSpan lead)
    {
        lead = TimeSpan.FromSeconds(Math.Round(lead.TotalSeconds));
        return new(
            ConditionKind.TimeAhead,
            $"The cluster time is {DurationText.Of(lead)} ahead of the servers' clocks, because these have been set back",
            "If the clocks are wrong now, correct them. Otherwise the cluster time returns to them in "
            + $"{DurationText.Of(lead * ClusterClock.SlewDivisor)}, or at once with `akkakv recover --reset-time`. See \"Wrong clocks\" in "
            + "docs/troubleshoot.md.");
    }

    private static ClusterCondition NotCreated(List<ServerFacts> silent) => silent.Count > 0
        ? new(
            ConditionKind.NotCreated, $"No server that answers has data, and there is no answer from {Names(silent)}",
            $"Start {Names(silent)}. A new cluster needs all its servers, and an existing one may have its data there.")
        : new(
            ConditionKind.NotCreated, "No server has data",
            "If the store has had data, check that its volumes are mounted, and name all its servers to `akkakv status`, which knows more "
            + "than one server does. For a new store, run `akkakv init`.");

    private static ClusterCondition MajorityLost(List<ServerFacts> empty) => new(
        ConditionKind.MajorityLost, $"There is no data on {Names(empty)}, and too few voters remain to elect a leader that could copy it",
        RecoveryAdvice);

    private static List<ServerFacts> In(IEnumerable<ServerFacts> servers, params ServerState[] states) =>
        [.. servers.Where(server => states.Contains(server.State))];

    private static string Names(List<ServerFacts> servers) =>
        $"{(servers.Count > 1 ? "servers" : "server")} {string.Join(", ", servers.Select(static server => server.Name))}";
}
