using System.Collections.Immutable;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Health;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands;

/// <summary>The state of a whole cluster, including the servers that the command line does not name.</summary>
/// <param name="Servers">The named servers in their order, then the other servers that answered.</param>
/// <param name="Unreached">The servers that are not named and did not answer.</param>
internal sealed record ClusterReport(ImmutableArray<ServerReport> Servers, ImmutableArray<UnreachedServer> Unreached)
{
    /// <summary>The leader counts a dead server as reachable until its lease has expired, which takes 400 ms by default.</summary>
    private static readonly TimeSpan ConfirmationDelay = TimeSpan.FromSeconds(1);

    /// <summary>The sick servers in the order of their ids, whether or not they answered.</summary>
    public ImmutableArray<SickServer> Sick { get; init; } = [];

    /// <summary>The members, as the best informed server lists them; empty if no server answered.</summary>
    public ImmutableArray<ClusterMember> Members { get; init; } = [];

    /// <summary>The named addresses that no member has, because the cluster's servers have changed. They are not in the report.</summary>
    public ImmutableArray<ServerAddress> Obsolete { get; init; } = [];

    /// <summary>The stores of all servers that answered, including those that are not in the report because they are no members.</summary>
    public ImmutableArray<ClusterSighting> Sightings { get; init; } = [];

    /// <summary>The problem that the servers belong to different clusters; null if they do not.</summary>
    public ClusterCondition? Conflict => ClusterConflict.Find(Sightings);

    public ClusterCondition Condition => Conflict ?? ClusterCondition.Of([.. Servers.Select(FactsOf), .. Unreached.Select(FactsOf)]);

    /// <summary>A remark on a leader that is a standby; null if the leader is not one.</summary>
    public Finding? StandbyLeader => !Servers.Any(static server => server.IsReady && server.Text("leader_standby") == "1") ? null : new(
        Severity.Warning, "The leader is a standby: it does not run on the cluster singleton's server",
        "This is normal for some seconds after a failover. It lasts while a server is sick or down.");

    /// <summary>A remark if no majority is as fast as the rules for sizing demand, which makes no server sick; else null.</summary>
    public Finding? SlowMajority
    {
        get
        {
            var witness = Servers.FirstOrDefault(static server => server.IsReady);
            var voters = Members.Where(static member => member.Role == RosterRole.Voter).ToList();
            var times = voters.Select(voter => (voter.Id, Peer: witness?.PeerOf(voter.Id)))
                .Where(static voter => voter.Peer is { IsReachable: true })
                .Select(static voter => (voter.Id, voter.Peer!.AckTime)).ToList();
            var time = times.Select(static voter => voter.AckTime).Order().Skip(voters.Count / 2).FirstOrDefault();
            return time <= SizingRules.SyncMax + SizingRules.RoundTripMax ? null : new(
                Severity.Warning,
                $"The last writes have waited {SizingRules.Format(time)} for a majority: "
                + string.Join(", ", times.Select(static voter => $"{SizingRules.Format(voter.AckTime)} for server {voter.Id}")),
                "Check the disks and the distance of the slow servers. See \"High latency\" in docs/troubleshoot.md.");
        }
    }

    public int Count => Servers.Length + Unreached.Length;

    public int ServingCount => Servers.Count(static server => server is { IsReady: true, State: not ServerState.Blocked })
        + Unreached.Count(static server => server.IsServing);

    public bool IsHealthy => Condition.Kind == ConditionKind.Healthy;

    public static Task<ClusterReport> CollectAsync(ImmutableArray<ServerAddress> named) =>
        CollectAsync(named, new ServerSurvey().QueryAsync, ConfirmationDelay);

    /// <summary>Queries the named servers, then every other member that they list.</summary>
    /// <param name="named">The servers of the command line.</param>
    /// <param name="query">Returns one report for each address.</param>
    /// <param name="confirmationDelay">The time after which the leader's view is read again, if it may be outdated.</param>
    public static async Task<ClusterReport> CollectAsync(
        ImmutableArray<ServerAddress> named, Func<ImmutableArray<ServerAddress>, Task<ServerReport[]>> query, TimeSpan confirmationDelay)
    {
        var servers = (await query(named).ConfigureAwait(false)).ToList();
        if (FindBestInformed(servers) is not { } witness)
            return new ClusterReport([.. servers], []);

        var answers = servers.ToList();

        // Of the default addresses, `serve` without arguments uses only the first.
        if (witness.Members.Count() == 1 && ServerAddress.IsLocal(named))
            servers.RemoveAll(static report => report.Problem is not null);

        var obsolete = witness.HasRosterChanged ? servers.FindAll(report => IsObsolete(report, witness)) : [];
        servers.RemoveAll(obsolete.Contains);

        var unnamed = UnnamedMembers(witness, servers);
        var probes = await query([.. unnamed.Select(static member => member.Address).OfType<ServerAddress>()]).ConfigureAwait(false);
        var unreached = new List<(ClusterMember Member, string Reason)>();
        foreach (var member in unnamed)
        {
            var probe = probes.FirstOrDefault(report => report.Server == member.Address);
            if (probe is not null && IsFrom(probe, member, witness))
                servers.Add(probe);
            else
                unreached.Add((member, probe is null ? "its address is unknown" : probe.Problem ?? "another server answers there"));
        }

        // The named servers may be the sick ones, which have no report from the leader.
        witness = FindBestInformed(servers)!;

        // An unreachable server counts as healthy only if it still answers the leader after a delay, and has caught up by then.
        // Likewise, a server that is ready may have recovered since the leader's last heartbeat.
        var commitIndex = witness.Number("commit_index");
        if (unreached.Exists(server => witness.PeerOf(server.Member.Id) is { IsReachable: true })
            || witness.SickServers.Any(sick => servers.Exists(server => server.IsReady && server.Id == sick.Member.Id)))
        {
            await Task.Delay(confirmationDelay).ConfigureAwait(false);
            witness = (await query([witness.Server]).ConfigureAwait(false))[0];
        }

        // If the leader reaches a member, then the stranger at that member's address is there only as seen from this machine.
        answers.AddRange(probes.Where(probe => servers.Contains(probe)
            || unreached.Exists(server => server.Member.Address == probe.Server && witness.PeerOf(server.Member.Id)?.IsReachable != true)));
        var judged = unreached.Select(
            server => new UnreachedServer(server.Member, server.Reason, StateOf(witness.PeerOf(server.Member.Id), commitIndex))
            {
                IsRefusing = probes.Any(probe => probe.Server == server.Member.Address && probe.IsRefusing),
            });
        return new ClusterReport([.. servers], [.. judged])
        {
            Sick = [.. FindSick(servers, witness)],
            Members = [.. witness.Members],
            Sightings = [.. answers.Select(static report => report.Sighting)],
            Obsolete = [.. obsolete.Select(static report => report.Server)],
        };
    }

    /// <summary>Returns the member that a report is from, or that has the address at which no server answered; null if unknown.</summary>
    public ClusterMember? MemberOf(ServerReport report) => Members.FirstOrDefault(member => IsOf(report, member));

    /// <summary>
    /// Returns the committed entries that a server lacks. The servers are asked at different instants, so their own indexes are compared
    /// only if it is not ready, and may still have to apply its log.
    /// </summary>
    public long LagOf(ServerReport report)
    {
        var voters = report.Members.Where(static member => member.Role == RosterRole.Voter).Select(member => report.PeerOf(member.Id));
        return report is { IsReady: true, Id: { } id } && report.PeerOf(id) is { } own
            ? PeerFacts.CommittedLagOf(own.MatchIndex, voters.Select(static peer => peer?.MatchIndex ?? 0))
            : Servers.Max(static server => server.Number("commit_index")) - report.Number("commit_index");
    }

    private ServerFacts FactsOf(ServerReport report)
    {
        var member = MemberOf(report);
        var state = report.IsRefusing ? StateOfRefusing(member) : report.State;
        return new($"{member?.Id ?? (object)report.Server}", state, IsVoter: member is { Role: RosterRole.Voter } || IsAlias(member))
        {
            Refusal = report.Refusal,
            DataBytes = report.DataBytes,
            MemoryBound = report.MemoryBound,
            HasEviction = report.HasEviction,
            IsDisputed = report.IsChecksumDisputed,
            ClockLead = report.ClockLead,
            HasNoSlots = report.IsCurrent && (report.Text("awaits_deployment") == "1" || report.Text("cluster_condition") == "no_slots"),
        };

        // An address that does not answer stands for a member only if one is missing from the report.
        bool IsAlias(ClusterMember? known) => known is null && (Members.IsEmpty || Count <= Members.Length);
    }

    private ServerFacts FactsOf(UnreachedServer server) => new(
        $"{server.Member.Id}",
        server.IsServing ? ServerState.Serving : server.IsRefusing ? StateOfRefusing(server.Member) : ServerState.Silent,
        IsVoter: server.Member.Role == RosterRole.Voter);

    /// <summary>A server without data refuses the users that its store had. Its peers can tell that it is empty.</summary>
    private ServerState StateOfRefusing(ClusterMember? member) => Servers
        .Select(report => ServerFacts.Parse<ServerState>(report.Text($"member{member?.Id}_state")))
        .FirstOrDefault(static state => state is ServerState.Empty or ServerState.Waiting) ?? ServerState.Refusing;

    private static bool IsOf(ServerReport report, ClusterMember member) =>
        report.Problem is null ? report.Id == member.Id : report.Server == member.Address;

    /// <summary>An unresponsive address may also be an alias of a member, which is then queried as an unnamed one.</summary>
    private static bool IsObsolete(ServerReport report, ServerReport witness) =>
        report != witness && witness.IsReady && !report.IsReady && !witness.Members.Any(member => IsOf(report, member));

    /// <summary>A server's diagnosis of itself takes precedence: only the server knows that one of its threads is stuck.</summary>
    private static IEnumerable<SickServer> FindSick(List<ServerReport> reports, ServerReport witness) => reports
        .Where(report => report.Id != witness.Id)
        .SelectMany(static report => report.SickServers.Where(sick => sick.Member.Id == report.Id && sick.IsLocal))
        .Concat(witness.SickServers).DistinctBy(static sick => sick.Member.Id).OrderBy(static sick => sick.Member.Id);

    private static ServerReport? FindBestInformed(List<ServerReport> reports) => reports
        .Where(static report => report.Problem is null)
        .MaxBy(static report =>
            (report.IsReady, report.Number("roster_version"), report.Members.Count(static member => member.Address is not null)));

    private static List<ClusterMember> UnnamedMembers(ServerReport witness, List<ServerReport> named)
    {
        var unresponsive = named.Where(static report => report.Problem is not null).Select(static report => report.Server).ToList();
        var missing = witness.Members.Where(member => !named.Exists(report => report.Id == member.Id)).ToList();

        // A server that does not respond cannot report its id, and may be named by an alias. If enough such servers have the port of some
        // missing members, they are assumed to be those members.
        return [.. missing.GroupBy(static member => member.Address?.Port)
            .Where(members => members.Count() > unresponsive.Count(server => members.Key is null || server.Port == members.Key))
            .SelectMany(static members => members)
            .Where(member => !unresponsive.Exists(server => server == member.Address))];
    }

    /// <summary>
    /// A member's address may lead to another cluster from here, for example when the named server is reached through a tunnel. The epoch
    /// can change between two queries, so it decides only for servers that report no cluster id.
    /// </summary>
    private static bool IsFrom(ServerReport probe, ClusterMember member, ServerReport witness) =>
        probe.Id == member.Id && !probe.IsOfOtherClusterThan(witness)
        && (probe.IsOfSameClusterAs(witness) || !probe.IsReady || !witness.IsReady || probe.Text("epoch") == witness.Text("epoch"));

    private static UnreachedState StateOf(PeerView? peer, long commitIndex) => peer switch
    {
        null => UnreachedState.Unknown,
        { IsReachable: false } => UnreachedState.Down,
        { IsDiverged: true } => UnreachedState.Diverged,
        { IsDiskStalled: true } => UnreachedState.DiskStalled,
        _ => peer.MatchIndex < commitIndex ? UnreachedState.CatchingUp : UnreachedState.Replicating,
    };
}
