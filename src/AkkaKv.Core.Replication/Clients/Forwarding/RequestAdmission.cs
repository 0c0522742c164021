using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Decides whether a client's request is forwarded, waits for eviction or a checkpoint, or is refused because memory (rule R23) or the
/// disks (rule R19) are full. If the state has memory limits, applying enforces them, and this only spares the log what it would turn away.
/// Otherwise nothing else protects the heaps, so writes that are not applied yet count as data.
/// </summary>
internal sealed class RequestAdmission(
    ReplicationSettings settings, StoreRules rules, IClock clock, ReplicaLog log, LogApplier applier, LeaderView leader,
    MemoryGuard memory, RequestForwarder forwarder)
{
    private readonly AdmissionQueue _waiting = new(settings);
    private readonly OperationReader _commands = new();
    private readonly ValueDemand _demand = new(settings.Operations);

    /// <summary>The number of servers, whose clients may all write at the same time.</summary>
    private int _servers = 1;

    /// <summary>The <see cref="MemoryUse.BytesBeforeWaiting"/> after the last entries; null if no request waits for eviction.</summary>
    private long? _bytesBeforeWaiting;

    /// <summary>When the queues were last searched for withdrawn requests.</summary>
    private Instant _searchedAt = Instant.LongAgo;

    private delegate bool CommandTest(in OperationFrame command);

    /// <summary>The number of requests that wait for eviction or for their result.</summary>
    public int Count => forwarder.Count + _waiting.Count;

    /// <summary>The service time at which <see cref="Advance"/> is due.</summary>
    public Instant NextWake => _waiting.Count == 0 ? Instant.Never : Instant.Min(_waiting.Deadline, forwarder.Turns.TurnEnd);

    /// <inheritdoc cref="ReplicaStatus.WaitsForEviction"/>
    public bool WaitsForEviction => _waiting.IsDelaying(ServiceTime);

    public bool RefusesGrowth => leader.AreDisksFull == true && leader.IsActive;

    /// <summary>True if commands that create data are refused.</summary>
    public bool IsOutOfMemory
    {
        get
        {
            var now = clock.Now;
            var use = memory.UseAt(State, now);
            if (use.Max > 0 && State.Staging.IsRestoring) return StagingLimits.RefusesWrites(State, use);
            if (use.Pressure == MemoryPressure.Full) return true;
            if (IsEnforced || use.Max == 0 || use.Evicts) return false;

            // A single request may always exceed what is left.
            var left = use.Max - Math.Max(use.Bytes, memory.AnnouncedBytesAt(now)) - log.BytesAfter(State.AppliedIndex);
            return left <= 0 || forwarder.Bytes * _servers > left;
        }
    }

    private KeyValueState State => applier.State;

    private bool IsEnforced => State.HasMemoryLimits;

    private Instant ServiceTime => applier.ServiceClock.At(clock.Now);

    /// <summary>
    /// True if eviction has left room beside the requests in flight. The next request may exceed it, so that any size fits.
    /// </summary>
    private bool MaySend => _bytesBeforeWaiting is not { } freeBytes
        || (forwarder.OrdinaryBytes * (IsEnforced ? 1 : _servers) <= freeBytes && (forwarder.HasTurn || !rules.WaitsForTurn));

    /// <summary>
    /// True while applying waits until dirty values are written. A short command can dirty a large value, so a backlog of them could exceed
    /// the disk and the heap.
    /// </summary>
    private bool AwaitsCheckpoint => applier.Wait is ApplyWait.Checkpoint or ApplyWait.DiskSpace && State.Residency is { HasTiering: true };

    public void OnRoster(Roster roster)
    {
        _servers = forwarder.LargeCommands.Servers = roster.Members.Length;
        memory.IsAlone = _servers == 1;
    }

    /// <param name="refusal">The reply to every request while the replica does not serve; otherwise null.</param>
    public void Submit(ClientRequest request, ReplyStatus? refusal)
    {
        if (TryRefuse(request, refusal)) return;
        if (!MustWait(request)) Forward(request);
        else if (!_waiting.TryAdd(request, ServiceTime)) forwarder.Refuse(request, ReplyStatus.Busy);
    }

    /// <summary>
    /// Starts large commands, submits again what the log has not executed, and forwards the requests for which eviction has made room. If
    /// that has stalled, they fail.
    /// </summary>
    /// <param name="refusal">As for <see cref="Submit"/>.</param>
    /// <param name="refusalWithoutLeader">The reply if eviction has stalled because no leader serves.</param>
    public void Advance(ReplyStatus? refusal, ReplyStatus refusalWithoutLeader, Instant now)
    {
        var serviceTime = applier.ServiceClock.At(now);
        DropWithdrawn(now);
        if (!applier.IsBusy) _bytesBeforeWaiting = BytesBeforeWaitingAt(now);
        forwarder.Turns.Advance(hasRoom: _bytesBeforeWaiting is not < 0, serviceTime);
        while (forwarder.LargeCommands.TryBegin(State, serviceTime, out var request)) Resubmit(request, wasTurnedAway: false, refusal);
        while (forwarder.TryTakeUnexecuted(out var request, out var wasTurnedAway)) Resubmit(request, wasTurnedAway, refusal);
        if (_waiting.Count == 0 || applier.IsBusy) return;

        _waiting.OnRemoved(State.EvictedCount + State.ExpiredCount + State.ExpiredFieldsCount, serviceTime);
        while (MaySend && !AwaitsCheckpoint && _waiting.TryTake(leader.IsServing, serviceTime, out var request))
            if (!TryRefuse(request, refusal)) Forward(request);
        if (serviceTime < _waiting.Deadline) return;
        RefuseWaiting(!leader.IsServing ? refusalWithoutLeader : AwaitsCheckpoint ? ReplyStatus.Busy : ReplyStatus.EvictionStalled);
    }

    /// <summary>Refuses the requests that wait for eviction or a checkpoint.</summary>
    public void RefuseWaiting(ReplyStatus status) => RefuseWaiting(static _ => true, status);

    /// <summary>Refuses the requests that need disk space and have not been sent to a leader.</summary>
    public void OnDisksFull() => forwarder.RefuseUnsent(NeedsDiskSpace, ReplyStatus.DiskFull);

    /// <summary>Cancels the scripts that have not been sent to a leader.</summary>
    public void Kill(KillScripts kill)
    {
        var (killed, sent) = KillUnsent(HasScript);
        kill.Done(killed, sent);

        bool HasScript(ClientRequest request) => _commands.AnyIs(request.Commands.Span, CommandFlags.Script);
    }

    /// <summary>Requests that wait for eviction or behind large commands have no deadline, so only their clients bound them.</summary>
    private void DropWithdrawn(Instant now)
    {
        if (_waiting.Count + forwarder.LargeCommands.Count == 0 || now < _searchedAt + settings.RetryInterval) return;
        _searchedAt = now;
        if (rules.DropsWithdrawnRequests) KillUnsent(static request => request.Sink.IsWithdrawn);
    }

    /// <inheritdoc cref="RequestForwarder.RefuseUnsent"/>
    private (int Killed, int Sent) KillUnsent(Predicate<ClientRequest> match)
    {
        var (killed, sent) = forwarder.RefuseUnsent(match, ReplyStatus.Killed);
        return (killed + RefuseWaiting(match, ReplyStatus.Killed), sent);
    }

    private long? BytesBeforeWaitingAt(Instant now)
    {
        if (memory.UseAt(State, now) is not { Max: > 0, Evicts: true } use) return null;

        // What cannot be evicted may not lag, because it would exceed the limit for good.
        return IsEnforced ? use.BytesBeforeWaiting : Math.Min(use.BytesBeforeWaiting, use.Max - use.UnevictableBytes);
    }

    /// <summary>Admits a request that has been admitted before, and goes ahead of new ones if it must wait.</summary>
    private void Resubmit(ClientRequest request, bool wasTurnedAway, ReplyStatus? refusal)
    {
        if (TryRefuse(request, refusal)) return;
        if (wasTurnedAway || MustWait(request)) _waiting.Return(request, ServiceTime);
        else Forward(request);
    }

    private int RefuseWaiting(Predicate<ClientRequest> match, ReplyStatus status)
    {
        var refused = _waiting.RemoveWhere(match);
        foreach (var request in refused) forwarder.Refuse(request, status);
        return refused.Count;
    }

    private bool MustWait(ClientRequest request) =>
        (rules.WaitsForEviction(isBehind: _waiting.Count > 0 || !MaySend) && Any(request, MemoryDemand.WaitsForEviction))
        || (AwaitsCheckpoint && MayDirtyValues(request));

    /// <summary>An upload is admitted as a whole.</summary>
    private bool MayDirtyValues(ClientRequest request) =>
        !forwarder.LargeCommands.IsPartOfUpload(request) && _demand.MayDirtyValues(request.Commands.Span, State);

    private bool TryRefuse(ClientRequest request, ReplyStatus? refusal)
    {
        // An upload is admitted as a whole.
        if (refusal is null && !forwarder.LargeCommands.IsPartOfUpload(request))
        {
            if (RefusesGrowth && NeedsDiskSpace(request)) refusal = ReplyStatus.DiskFull;
            else if (applier.Gate.RefusesDirtyValues && MayDirtyValues(request)) refusal = ReplyStatus.DiskFull;
            else if (LacksMemory(request)) refusal = ReplyStatus.OutOfMemory;
        }

        if (refusal is { } status) forwarder.Refuse(request, status);
        return refusal is not null;
    }

    /// <summary>An upload is part of the state, and so of snapshots, whatever its command does.</summary>
    private bool NeedsDiskSpace(ClientRequest request) =>
        _commands.AnyIs(request.Commands.Span, Shortage.Disk.RefusedFlags) || NeedsUpload(request);

    private bool LacksMemory(ClientRequest request)
    {
        var use = memory.UseAt(State, clock.Now);
        if (!IsEnforced && use.IsAtHardLimit && Any(request, MemoryDemand.MayGrow)) return true;

        // The log refuses the commands of a batch one by one, so that the deletions among them work.
        var isRefused = (IsOutOfMemory && (!IsEnforced || request.Count == 1))
            || (StagingLimits.IsFull(State, use) && _commands.AnyIs(request.Commands.Span, CommandFlags.Staging));
        return isRefused && Any(request, MemoryDemand.CreatesData);
    }

    private bool Any(ClientRequest request, CommandTest test)
    {
        for (var commands = request.Commands.Span; _commands.TryRead(ref commands, out var command);)
            if (test(command)) return true;
        return false;
    }

    private bool NeedsUpload(ClientRequest request) => State.Features.HasLargeCommands && forwarder.LargeCommands.NeedsUpload(request);

    private void Forward(ClientRequest request)
    {
        if (NeedsUpload(request) && !forwarder.LargeCommands.IsInFlight(request)) forwarder.AddUpload(request);
        else forwarder.Add(request, ServiceTime);
    }
}
