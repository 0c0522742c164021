using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Holds the writes and reads of this server's clients from their submission to their reply.</summary>
internal sealed class ClientService(
    Ready ready, Follower follower, LogApplier applier, RequestForwarder forwarder, RequestAdmission admission, ReadQueue reads,
    ClockLeadGate clockLead)
{
    /// <inheritdoc cref="RequestAdmission"/>
    public RequestAdmission Admission => admission;

    /// <inheritdoc cref="ReadQueue"/>
    public ReadQueue Reads => reads;

    /// <summary>True while large commands or uploads of this server's clients wait.</summary>
    public bool HasLargeCommands => forwarder.LargeCommands.Count > 0;

    /// <summary>The time at which a request or read must be sent again, or times out.</summary>
    public Instant NextWake => applier.ServiceClock.RealTimeOf(
        Instant.Min(Instant.Min(forwarder.NextWake(MayForward), reads.NextWake(MayRequestReads)), admission.NextWake));

    private KeyValueState State => applier.State;

    private LeaderView Leader => follower.Leader;

    /// <summary>Selects the error of a request that times out. Servers without a leader keep inspecting each other (R29).</summary>
    private bool IsMajorityReachable => Leader.IsServing || follower.Rosters.Newest.Quorum.IsMetBy(follower.Contacts.Recent);

    private bool MayRequestReads => Leader.IsActive && Leader.AllowsServingAt(State.Level);

    private bool MayForward => Leader.IsServing && Leader.AllowsServingAt(State.Level);

    private ReplyStatus RefusalWithoutLeader => IsMajorityReachable ? ReplyStatus.TryAgain : ReplyStatus.NoReplicas;

    public void Read(ClientRead read, Instant now) => reads.Add(read, State, ReadsByLease(now), applier.ServiceClock.At(now));

    /// <summary>Without a leader, a new script waits for a read of the users (R36), and is not a request yet.</summary>
    public void Kill(KillScripts kill)
    {
        var unsubmitted = Leader.IsServing ? 0 : reads.KillScripts();
        admission.Kill(kill with { Done = (killed, left) => kill.Done(unsubmitted + killed, left) });
    }

    public void OnReadIndexed(Message.ReadIndexed indexed, Instant now) =>
        reads.OnReadIndexed(indexed.Id, indexed.Index, State, applier.ServiceClock.At(now));

    /// <summary>Takes the limits from a heartbeat.</summary>
    /// <param name="wereDisksFull">True if the previous heartbeat has reported full disks.</param>
    public void OnHeartbeat(Message.Heartbeat heartbeat, bool wereDisksFull)
    {
        if (heartbeat.DiskFull && !wereDisksFull) admission.OnDisksFull();
        forwarder.LargeCommands.OnClusterLimit(heartbeat.CommandMemoryBytesMax);
    }

    /// <summary>Serves the reads and admits the requests that can proceed.</summary>
    /// <param name="received">See <see cref="FollowerLog.Received"/>.</param>
    /// <param name="refusal">The reply to every request while the replica does not serve; otherwise null.</param>
    /// <param name="isReady">True if the replica is up to date, and will keep serving.</param>
    public void Advance(LogIndex received, ReplyStatus? refusal, bool isReady, Instant now)
    {
        var serviceTime = applier.ServiceClock.At(now);
        if (ReadsByLease(now)) reads.OnLease(State, serviceTime);
        reads.OnLogReceived(received, State, serviceTime);
        admission.Advance(refusal, RefusalWithoutLeader, now);
        if (isReady && !applier.IsBusy) forwarder.ReleaseUnusedMemory(State, serviceTime);
        if (refusal is null && MayForward && !applier.IsBusy)
            forwarder.ReleaseResults(State, follower.Acceptor.Promised, ready, serviceTime);
    }

    /// <summary>Sends what is due to the leader, if there is one, and fails the requests and reads that have timed out.</summary>
    public void Send(Instant now)
    {
        var serviceTime = applier.ServiceClock.At(now);
        var epoch = follower.Acceptor.Promised;
        if (MayForward && clockLead.TryPass(State, epoch, now)) forwarder.Send(epoch, ready, serviceTime);
        if (MayRequestReads) reads.SendRequests(epoch, ready, serviceTime);
        forwarder.Expire(IsMajorityReachable, serviceTime);
        reads.Expire(Leader.IsServing ? ReplyStatus.Loading : RefusalWithoutLeader, serviceTime);
    }

    /// <summary>Fails all requests, because the replica stops serving.</summary>
    public void FailRequests()
    {
        forwarder.FailAll(IsMajorityReachable);
        admission.RefuseWaiting(RefusalWithoutLeader);
    }

    /// <summary>
    /// A read under the lease waits for the uncommitted entries of the log (R7). Without disk space these may never be committed, so reads
    /// then wait only for the leader's commit index (R8).
    /// </summary>
    private bool ReadsByLease(Instant now) => follower.Leases.IsValid(now) && Leader.AreDisksFull != true;
}
