using System.Runtime.InteropServices;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checks;

/// <summary>
/// Checks the protocol's invariants across all servers after every step, and throws at the first violation. Only what the step can have
/// changed is checked.
/// </summary>
/// <remarks>
/// An entry is visible once any leader has committed it or any replica has applied it, so that a client may have seen it. The canonical log
/// consists of the visible entries in the order in which they became visible, and is append-only.
/// </remarks>
internal sealed class ClusterChecks(SimulatedCluster cluster)
{
    /// <summary>The interval between comparisons of the whole state, each of which takes several milliseconds.</summary>
    private const int EntriesPerComparison = 16;

    private readonly List<Entry> _canonical = [];
    private readonly List<(Epoch By, LogIndex UpTo)> _commits = [];
    private readonly List<(Epoch Epoch, LogPosition Adopted)> _adoptions = [];
    private readonly Dictionary<Epoch, (LeaderInstance Leader, ReplicaId Server)> _leaders = [];
    private readonly LogMatching _logs = new();
    private readonly LogPosition[] _applied = new LogPosition[cluster.Plan.Servers];

    /// <summary>The cumulative cost of the canonical log up to each entry.</summary>
    private readonly List<long> _work = [];

    /// <summary>
    /// For each server, the part of that cumulative cost that its state did not count, because it was loaded from a snapshot.
    /// </summary>
    private readonly (KeyValueState? State, long Before)[] _workBefore = new (KeyValueState?, long)[cluster.Plan.Servers];

    /// <summary>The result of applying the canonical log without any faults.</summary>
    public ReferenceState Reference { get; } = new(cluster.Plan.Budget, cluster.Mutant.Operations ?? Upgrades.Next);

    public TimestampChecks Timestamps { get; } = new(cluster);

    /// <summary>Verifies that the collection read most recently has not changed.</summary>
    public Action? RecheckLongRead { get; set; }

    /// <summary>The last visible entry.</summary>
    public LogPosition Visible => _canonical.Count > 0 ? _canonical[^1].Position : LogPosition.Start;

    /// <summary>The visible entries.</summary>
    public IReadOnlyList<Entry> Canonical => _canonical;

    /// <summary>The number of visible entries.</summary>
    public int Entries => _canonical.Count;

    public LogPosition PositionOf(LogIndex index) => index == LogIndex.Zero ? LogPosition.Start : _canonical[(int)index.Value - 1].Position;

    /// <summary>Checks I3, I4 and I5 for a record that a replica wants to persist.</summary>
    public void OnRecord(SimulatedServer server, in DurableRecord record)
    {
        var memory = server.Memory!;
        if (record.Kind == DurableRecordKind.Append)
        {
            _logs.OnAppend(server.Id, memory.Last, record.Entry!);
            if (record.Entry!.Kind == EntryKind.Barrier) cluster.Rosters.OnBarrierAppended(record.Entry, memory.Last);
        }
        else if (record.Kind == DurableRecordKind.Truncate)
        {
            var visible = Visible.Index;
            for (var index = record.From; index <= visible; index = index.Next)
            {
                if (memory[index]?.Position == PositionOf(index))
                    throw new SafetyViolationException($"I4: {server.Id} truncates {PositionOf(index)}, which is committed");
            }
        }
        else if (record.Kind == DurableRecordKind.Restart && !IsVisible(record.Base))
        {
            throw new SafetyViolationException($"I5: {server.Id} installs a snapshot of {record.Base}, which is not committed");
        }
    }

    /// <summary>Checks I2 (a promise is durable before it is sent) and R12 (uninitialized storage does not vote).</summary>
    public void OnSend(SimulatedServer server, Message message)
    {
        if (message is Message.Promised && server.Durable!.Promised < message.Epoch)
            throw new SafetyViolationException($"I2: {server.Id} sends a promise for {message.Epoch} that is not durable");
        if (message is Message.Promised or Message.Acknowledged && server.Durable!.Mode != StoreMode.Voter)
            throw new SafetyViolationException($"R12: {server.Id} has uninitialized storage and sends {message}");
    }

    /// <summary>Checks I4: the log that a new leader adopts contains everything that earlier leaders committed.</summary>
    public void OnNotice(Notice notice)
    {
        if (notice is not Notice.Leading leading) return;
        foreach (var (by, upTo) in _commits)
            if (by < leading.Epoch) CheckAdoption(leading.Epoch, leading.Adopted, by, upTo);
        cluster.Rosters.OnLeading(leading);
        _adoptions.Add((leading.Epoch, leading.Adopted));
    }

    public void OnLeaderStep(SimulatedServer server, LeaderInstance leader)
    {
        var epoch = leader.Epoch;
        if (epoch != Epoch.None)
        {
            ref var known = ref CollectionsMarshal.GetValueRefOrAddDefault(_leaders, epoch, out var exists);
            if (!exists) known = (leader, server.Id);
            else if (known.Leader != leader) throw new SafetyViolationException($"I1: two leaders have the epoch {epoch}");
        }

        if (leader.LastAppended is var (position, timestamp)) Timestamps.OnAppended(position, timestamp);
        var commit = new LogPosition(epoch, leader.CommitIndex);
        if (commit == server.LeaderCommitSeen || commit.Index == LogIndex.Zero) return;
        server.LeaderCommitSeen = commit;
        Commit(epoch, commit.Index);
    }

    public void OnReplicaStep(SimulatedServer server)
    {
        if (server.Replica is not { } replica) return;
        var applied = replica.State.Applied;
        if (applied != _applied[server.Id.Ordinal])
        {
            if (Visible.Index < applied.Index)
                throw new SafetyViolationException($"I7: {server.Id} exposes {applied}, which no leader committed");
            if (PositionOf(applied.Index) != applied)
                throw new SafetyViolationException($"I4: {server.Id} applied {applied}, but {PositionOf(applied.Index)} is committed");
            _applied[server.Id.Ordinal] = applied;
            if (!replica.IsExecutingLargeWork) server.Tiering.TryRead(() => CheckWork(server, replica.State));
            cluster.Trace.Add(4, server.Id.Ordinal, applied.Index.Value, (long)applied.Epoch.Round);
        }

        CheckLeaseHolder(server);
        if (replica.State.Level == FeatureLevel.Initial && (replica.Status.Ready || replica.HoldsLease)) CheckServes(server, replica.State);
    }

    /// <summary>Checks R22 for a state that a server serves: it has a feature level, unless a server runs the first release.</summary>
    public void CheckServes(SimulatedServer server, KeyValueState state)
    {
        if (state.Level == FeatureLevel.Initial && cluster.Members.All(static member => member.Software.Level > FeatureLevel.Initial))
            throw new SafetyViolationException($"R22: {server.Id} serves before the first feature level");
    }

    /// <summary>
    /// Checks a recovery: the disk returns everything it reported as durable, plus at most the records that were being written.
    /// </summary>
    public void OnRecovered(SimulatedServer server, RecoveredReplica recovered, List<DurableRecord> writing)
    {
        _applied[server.Id.Ordinal] = recovered.Snapshot;
        if (server.Durable is null)
        {
            if (recovered.Mode == StoreMode.Voter) throw new SafetyViolationException($"R12: {server.Id} is a voter on a new disk");
            return;
        }

        if (recovered.Promised < server.Durable.Promised && server.Durable.Mode == recovered.Mode)
        {
            throw new SafetyViolationException(
                $"I2: {server.Id} promised {server.Durable.Promised}, but recovered {recovered.Promised}");
        }

        var expected = server.Durable.Copy();
        if (expected.IsSameAs(recovered)) return;
        foreach (var record in writing)
        {
            expected.Apply(record);
            if (expected.IsSameAs(recovered)) return;
        }

        throw new SafetyViolationException(
            $"storage: {server.Id} had promised {server.Durable.Promised} and a log to {server.Durable.Last} on disk, and recovered "
            + $"{recovered.Promised} and {recovered.Entries.LastOrDefault()?.Position ?? recovered.Snapshot}");
    }

    private bool IsVisible(LogPosition position) => position.Index <= Visible.Index && PositionOf(position.Index) == position;

    /// <summary>Checks I6: a replica that could serve a read now has every visible entry in its log.</summary>
    private void CheckLeaseHolder(SimulatedServer server)
    {
        if (cluster.Plan.Restores) RestoredData.CheckRead(server, Reference.State, cluster.Plan);
        if (server.Replica is not { HoldsLease: true } || server.Memory!.Holds(Visible)) return;
        throw new SafetyViolationException(
            $"I6: {server.Id} holds a lease, but its log ends at {server.Memory.Last} and lacks {Visible}, which is visible");
    }

    private void Commit(Epoch by, LogIndex upTo)
    {
        cluster.Trace.Add(5, (long)by.Round, by.Ordinal, upTo.Value);
        _commits.Add((by, upTo));
        foreach (var (epoch, adopted) in _adoptions)
            if (by < epoch) CheckAdoption(epoch, adopted, by, upTo);

        // A later leader has already committed this index. The adoption check above ensures that it is the same entry.
        if (upTo <= Visible.Index) return;
        var log = FindMajority(by, upTo);
        for (var index = Visible.Index.Next; index <= upTo; index = index.Next)
        {
            var entry = log[index] ?? throw new SafetyViolationException($"{by} commits {index}, but no log retains that entry");
            _canonical.Add(entry);
            if (entry.Kind == EntryKind.Barrier) cluster.Rosters.OnBarrierCommitted(entry);
            Reference.Apply(entry, log.Cluster);
            _work.Add(Reference.State!.WorkDone);
            SimulatedTransfer.Check(Reference.State!);
            cluster.Search?.OnCommitted(Reference.State!);
            if (cluster.Plan.Restores) RestoredData.Check(Reference.State!, cluster.Plan);
        }

        foreach (var server in cluster.Servers) CheckLeaseHolder(server);
    }

    /// <summary>
    /// Checks R18: all replicas agree on the exact cost of an entry. If Lua scripts run, the whole state is also compared periodically.
    /// </summary>
    private void CheckWork(SimulatedServer server, KeyValueState state)
    {
        ref var known = ref _workBefore[server.Id.Ordinal];
        var before = _work[(int)state.AppliedIndex.Value - 1] - state.WorkDone;
        if (known.State != state) known = (state, before);
        if (known.Before != before)
            throw new SafetyViolationException($"R18: up to {state.Applied} {server.Id} charged {known.Before - before} extra bytes");
        if (cluster.Plan is { Scripters: 0, ChangesSettings: false } || state.IsMetadataOnly || state.Applied != Visible) return;
        if (state.AppliedIndex.Value % EntriesPerComparison != 0) return;
        if (ReferenceState.Difference(state, Reference.State!) is { } difference)
            throw new SafetyViolationException($"R24: {server.Id} and the visible log disagree: {difference}");
    }

    /// <summary>A leader commits entries of its own epoch, so a log has them only if it ends in that epoch or a later one (I3).</summary>
    private static void CheckAdoption(Epoch epoch, LogPosition adopted, Epoch by, LogIndex upTo)
    {
        if (adopted.Index < upTo || adopted.Epoch < by)
            throw new SafetyViolationException($"I4: {by} committed up to {upTo}, but {epoch} adopted a log that ends at {adopted}");
    }

    /// <summary>
    /// Checks durability: an entry that becomes visible is on a majority of disks. A disk that was lost after acknowledging counts, because
    /// the protocol must survive that loss. A disk that was rolled back to an older copy does not count.
    /// </summary>
    private MirrorLog FindMajority(Epoch by, LogIndex upTo)
    {
        foreach (var candidate in cluster.Servers)
        {
            var log = FindLogHolding(candidate, null, upTo);
            if (log?[upTo] is not { } entry) continue;
            var holders = cluster.Servers.Where(server => FindLogHolding(server, entry.Position, upTo) is not null);
            if (cluster.Rosters.Of(by).Quorum.IsMetBy(ReplicaSet.Of(holders.Select(static server => server.Id))))
                return FindLogHolding(candidate, entry.Position, upTo)!;
        }

        throw new SafetyViolationException($"durability: {by} commits {upTo}, which is not on the disks of a majority");
    }

    private static MirrorLog? FindLogHolding(SimulatedServer server, LogPosition? position, LogIndex upTo)
    {
        foreach (var log in new[] { server.Durable, server.WasRolledBack ? null : server.Lost })
        {
            if (log is null || log.Last.Index < upTo) continue;
            if (position is null || log.Holds(position.Value)) return log;
        }

        return null;
    }
}
