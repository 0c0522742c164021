using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checks;

/// <summary>
/// Checks liveness beside a <see cref="SickMinority"/>. I12: writes at healthy servers commit within a bound. I13: a working leader on a
/// healthy server is replaced only by a hand-over, and no hand-over cuts a server off.
/// </summary>
internal sealed class AvailabilityCheck(SimulatedCluster cluster, SickMinority minority)
{
    private const double ProbeMilliseconds = 50;

    /// <summary>How long after its start a leader may still meet a rival that had its votes by then.</summary>
    private const double RaceMilliseconds = 200;

    private readonly long[] _committedAt = new long[cluster.Servers.Length];
    private readonly OperationWriter _commands = new();
    private (SimulatedServer Server, Epoch Epoch, long Since)? _leader;
    private Epoch _handedOver;
    private long _anyCommittedAt;

    /// <summary>
    /// The longest pause of writes, counted from the last change of a fault. Each sick server may cost one lease wait: a second one's disk
    /// is found to hang only when it gets an entry, which may be after the wait for the first one's lease.
    /// </summary>
    private double PauseMillisecondsMax => 600 + (500 * cluster.Servers.Count(server => !minority.IsHealthy(server)));

    /// <summary>The number of leaders that took over by a pre-vote, and by a hand-over.</summary>
    public (int PreVotes, int HandOvers) Takeovers { get; private set; }

    public void Begin() => Probe();

    public void OnSend(SimulatedServer server, Outgoing sent)
    {
        if (sent.Message is not Message.HandOver) return;
        _handedOver = sent.Message.Epoch;
        if (cluster.IsHealed || cluster.Timeline.Now - minority.ChangedAt < Timeline.Milliseconds(PauseMillisecondsMax)) return;
        var successor = cluster.Servers[sent.To.Ordinal];
        if (Array.Find(cluster.Servers, other => minority.IsHealthy(other) && IsCut(successor, other) && !IsCut(server, other)) is { } lost)
            throw new SafetyViolationException($"I13: {server.Id} hands over to {successor.Id}, which cannot reach {lost.Id}");
    }

    public void OnNotice(SimulatedServer server, Notice notice)
    {
        var now = cluster.Timeline.Now;
        if (notice is Notice.Leading leading && !(_leader?.Epoch > leading.Epoch)) _leader = (server, leading.Epoch, now);
        if (notice is not Notice.TakeoverStarted || _leader is not var (leader, epoch, since)) return;
        var (preVotes, handOvers) = Takeovers;
        Takeovers = epoch == _handedOver ? (preVotes, handOvers + 1) : (preVotes + 1, handOvers);
        var isWorking = minority.IsHealthy(leader) && leader.Leader is { Phase: LeaderPhase.Leading } instance && instance.Epoch == epoch
            && cluster.Servers.All(other => !minority.IsHealthy(other) || other.Memory!.Promised == epoch);
        if (isWorking && epoch != _handedOver && now - since > Timeline.Milliseconds(RaceMilliseconds))
            throw new SafetyViolationException($"I13: {server.Id} takes over although {leader.Id} is a working leader");
    }

    private void Probe()
    {
        if (cluster.IsHealed) return;
        cluster.Timeline.After(Timeline.Milliseconds(ProbeMilliseconds), Probe);
        RequireCommit(_anyCommittedAt, "any healthy server");
        foreach (var server in cluster.Servers.Where(minority.IsHealthy))
        {
            // A sick leader that still has a majority is not replaced, even if it cannot reach this server.
            if (_leader is { Server: var leader } && IsCut(leader, server)) _committedAt[server.Id.Ordinal] = cluster.Timeline.Now;
            RequireCommit(_committedAt[server.Id.Ordinal], $"{server.Id}");
            _commands.Set("probe"u8, "1"u8);
            var (replica, request) = (server.Replica!, new ClientRequest(_commands.Take(), 1, new ProbeSink(this, server.Id)));
            server.PostToReplica(() => replica.Submit(request));
        }
    }

    private void RequireCommit(long committedAt, string where)
    {
        var pause = cluster.Timeline.Now - Math.Max(committedAt, minority.ChangedAt);
        if (pause > Timeline.Milliseconds(PauseMillisecondsMax))
            throw new SafetyViolationException($"I12: no write has committed at {where} for {pause / 1_000_000} ms");
    }

    private bool IsCut(SimulatedServer one, SimulatedServer other) =>
        one != other
        && (cluster.Network.IsCut(one.Id.Ordinal, other.Id.Ordinal) || cluster.Network.IsCut(other.Id.Ordinal, one.Id.Ordinal));

    private void OnCommitted(ReplicaId server) => _anyCommittedAt = _committedAt[server.Ordinal] = cluster.Timeline.Now;

    private sealed class ProbeSink(AvailabilityCheck check, ReplicaId server) : IClientReplySink
    {
        public void OnReply(ClientReply reply)
        {
            if (reply.Status == ReplyStatus.Committed) check.OnCommitted(server);
        }
    }
}
