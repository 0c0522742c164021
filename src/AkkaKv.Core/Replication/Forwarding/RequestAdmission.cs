using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Decides whether a client's request is forwarded, waits for eviction, or is refused because memory (rule R23) or the disks (rule R19) are
/// full.
/// </summary>
internal sealed class RequestAdmission(
    ReplicationSettings settings, ProtocolRules rules, IClock clock, ReplicaLog log, LogApplier applier, LeaderView leader,
    MemoryGuard memory, RequestForwarder forwarder)
{
    private readonly EvictionQueue _evictionQueue = new(settings, rules, forwarder);
    private readonly OperationReader _commands = new();

    /// <summary>The number of requests that wait for eviction or for their result.</summary>
    public int Count => forwarder.Count + _evictionQueue.Count;

    /// <summary>The service time at which requests that wait for eviction fail.</summary>
    public Instant Deadline => _evictionQueue.Deadline;

    /// <inheritdoc cref="ReplicaStatus.WaitsForEviction"/>
    public bool WaitsForEviction => _evictionQueue.IsDelaying(ServiceTime);

    public bool RefusesGrowth => leader.AreDisksFull == true && leader.IsActive;

    /// <summary>Requests in flight and unapplied entries count as data.</summary>
    public bool IsOutOfMemory => memory.IsExhausted(State, log.BytesAfter(State.AppliedIndex), forwarder.Bytes, clock.Now);

    private KeyValueState State => applier.State;

    private Instant ServiceTime => applier.ServiceClock.At(clock.Now);

    /// <summary>Sets the number of servers, which share the memory that is left.</summary>
    public void OnRoster(Roster roster) =>
        memory.Servers = _evictionQueue.Servers = forwarder.LargeCommands.Servers = roster.Members.Length;

    /// <param name="refusal">The reply to every request while the replica does not serve; otherwise null.</param>
    public void Submit(ClientRequest request, ReplyStatus? refusal)
    {
        if (!TryRefuse(request, refusal) && !_evictionQueue.TryHold(request, ServiceTime)) Forward(request);
    }

    /// <summary>Forwards the requests for which eviction has made room, and fails the others if it has stalled.</summary>
    /// <param name="refusal">As for <see cref="Submit"/>.</param>
    /// <param name="refusalWithoutLeader">The reply if eviction has stalled because no leader serves.</param>
    public void Advance(ReplyStatus? refusal, ReplyStatus refusalWithoutLeader, Instant now)
    {
        var serviceTime = applier.ServiceClock.At(now);
        _evictionQueue.Observe(memory.BacklogAt(State, now), leader.IsServing, serviceTime);
        while (_evictionQueue.TryRelease(serviceTime, out var request))
            if (!TryRefuse(request, refusal)) Forward(request);
        if (serviceTime >= Deadline) RefuseWaiting(leader.IsServing ? ReplyStatus.EvictionStalled : refusalWithoutLeader);
    }

    /// <summary>Refuses the requests that wait for eviction.</summary>
    public void RefuseWaiting(ReplyStatus status) => _evictionQueue.RefuseAll(status);

    /// <summary>Refuses the requests that need disk space and have not been sent to a leader.</summary>
    public void OnDisksFull() => forwarder.RefuseUnsent(request => IsRefused(request, Shortage.Disk), ReplyStatus.DiskFull);

    /// <summary>Cancels the scripts that have not been sent to a leader.</summary>
    public void Kill(KillScripts kill)
    {
        var (killed, left) = forwarder.RefuseUnsent(
            request => _commands.AnyIs(request.Commands.Span, CommandFlags.Script), ReplyStatus.Killed);
        kill.Done(killed + _evictionQueue.Refuse(CommandFlags.Script, ReplyStatus.Killed), left);
    }

    private bool TryRefuse(ClientRequest request, ReplyStatus? refusal)
    {
        if (refusal is null && ShortageFor(request) is { } shortage && IsRefused(request, shortage)) refusal = shortage.Status;
        if (refusal is { } status) request.Sink.OnReply(new ClientReply(status, default));
        return refusal is not null;
    }

    /// <summary>An upload is part of the state, and so of snapshots, whatever its command does.</summary>
    private bool IsRefused(ClientRequest request, Shortage shortage) =>
        _commands.AnyIs(request.Commands.Span, shortage.RefusedFlags) || (shortage == Shortage.Disk && NeedsUpload(request));

    private bool NeedsUpload(ClientRequest request) => State.Rules.HasLargeCommands && forwarder.LargeCommands.NeedsUpload(request);

    private Shortage? ShortageFor(ClientRequest request) =>
        RefusesGrowth ? Shortage.Disk : IsOutOfMemory || IsStagingOutOfMemory(request) ? Shortage.Memory : null;

    private bool IsStagingOutOfMemory(ClientRequest request) =>
        memory.IsFullForStaging(State, clock.Now) && _commands.AnyIs(request.Commands.Span, CommandFlags.Staging);

    private void Forward(ClientRequest request)
    {
        if (NeedsUpload(request)) forwarder.AddUpload(request);
        else forwarder.Add(request, ServiceTime);
    }
}
