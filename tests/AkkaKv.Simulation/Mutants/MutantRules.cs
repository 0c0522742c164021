using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.Mutants;

/// <summary>Protocol rules of which any can be replaced. A property that is null or false leaves its rule unchanged.</summary>
internal sealed class MutantRules : StoreRules
{
    public Func<bool>? Vote { get; init; }

    public Func<long, long, bool>? Durable { get; init; }

    public Func<Instant, Instant, TimeSpan>? TimeSinceAck { get; init; }

    public Func<LogIndex, LogIndex, LogIndex>? CommitLimit { get; init; }

    public bool KeepsUnloadedEntries { get; init; }

    public bool KeepsBacklog { get; init; }

    public bool QueuesWithoutLimit { get; init; }

    public bool ReleasesUnwrittenEntries { get; init; }

    public bool LeaseSurvivesPromise { get; init; }

    public bool CountsRepeatedHeartbeats { get; init; }

    public bool TakesGrantsOfEarlierRuns { get; init; }

    public bool CountsLeaseFromGrant { get; init; }

    public bool RevokeKeepsAnchors { get; init; }

    public bool ReusesReadIds { get; init; }

    public bool TrustsFirstCommit { get; init; }

    public bool ResubmitsPausedRequests { get; init; }

    public bool LimitsTimeOfStaging { get; init; }

    public bool ReadsIgnorePending { get; init; }

    public Func<bool, bool, bool>? CurrentUsers { get; init; }

    public bool TrustsMarksOfShortLog { get; init; }

    public bool ResubmitsExecutedCommands { get; init; }

    public bool UploadsMarkNoKeys { get; init; }

    public bool KeepsAbandonedUploads { get; init; }

    public bool KeepsWithdrawnRequests { get; init; }

    public bool IgnoresHeapShares { get; init; }

    public bool OutrunsEviction { get; init; }

    public bool OmitsMemoryLimits { get; init; }

    public bool SwitchesTieringAtOnce { get; init; }

    public bool BatchesLargeCommands { get; init; }

    public bool EvictsAnyKeyForMemory { get; init; }

    public bool AppliesDespiteDamage { get; init; }

    public bool HoldsDeletionsBack { get; init; }

    public bool WaitsForReaders { get; init; }

    public bool CheckpointsDataThatFits { get; init; }

    public bool IgnoresTurns { get; init; }

    public bool KeepsStalledTransfers { get; init; }

    public bool BlamesPrimaryForPause { get; init; }

    public Func<Message.Promised, Message.Promised, bool>? Better { get; init; }

    public bool UsesOwnWallClock { get; init; }

    public bool FollowsClockStepsAtOnce { get; init; }

    public bool IgnoresClockLead { get; init; }

    public bool CountsLatePromises { get; init; }

    public bool WaitsForNoLease { get; init; }

    public Func<int, int, bool>? All { get; init; }

    public bool CountsOldEntries { get; init; }

    public bool IgnoresHolders { get; init; }

    public Func<ulong, ulong, bool>? Evidence { get; init; }

    public bool GrantsToLaggingReplicas { get; init; }

    public Func<Instant, TimeSpan, Instant>? LeaseEnd { get; init; }

    public bool KnowsCommitAtOnce { get; init; }

    public bool ConfirmsByOldHeartbeats { get; init; }

    public Func<bool, int, int, int, bool>? Seed { get; init; }

    public bool KeepsReceivedOfEarlierRuns { get; init; }

    public bool IgnoresRecentPromise { get; init; }

    public override bool PromiseCountsAsLeader => !IgnoresRecentPromise;

    public override bool RetainsUnwrittenEntries => !ReleasesUnwrittenEntries;

    public override bool MayVote(StoreMode mode) => Vote?.Invoke() ?? base.MayVote(mode);

    public override bool IsDurable(long ticket, long persisted) => Durable?.Invoke(ticket, persisted) ?? base.IsDurable(ticket, persisted);

    public override TimeSpan SinceAck(Instant now, Instant lastAck) => TimeSinceAck?.Invoke(now, lastAck) ?? base.SinceAck(now, lastAck);

    public override LogIndex CommitUpTo(LogIndex announced, LogIndex verified) =>
        CommitLimit?.Invoke(announced, verified) ?? base.CommitUpTo(announced, verified);

    public override bool MayTruncate(bool isUnloaded) => !(KeepsUnloadedEntries && isUnloaded);

    public override bool UnloadsBacklog => !KeepsBacklog;

    public override bool LimitsUnwrittenEntries => !QueuesWithoutLimit;

    public override bool PromiseEndsLease => !LeaseSurvivesPromise;

    public override bool IsNewHeartbeat(ulong sequence, ulong highestSeen) =>
        CountsRepeatedHeartbeats || base.IsNewHeartbeat(sequence, highestSeen);

    public override bool IsOwnGrant(LeaseGrant grant, long incarnation) => TakesGrantsOfEarlierRuns || base.IsOwnGrant(grant, incarnation);

    public override Instant LeaseStart(Instant anchor, Instant now) => CountsLeaseFromGrant ? now : base.LeaseStart(anchor, now);

    public override bool RevokeForgetsAnchors => !RevokeKeepsAnchors;

    public override long FirstReadId(long nonce) => ReusesReadIds ? 0 : base.FirstReadId(nonce);

    public override bool ConfirmsEndOfReplay => !TrustsFirstCommit;

    public override bool AreUsersCurrent(bool holdsLease, bool areChanging) =>
        CurrentUsers?.Invoke(holdsLease, areChanging) ?? base.AreUsersCurrent(holdsLease, areChanging);

    public override bool KnowsMarksUpTo(LogIndex readIndex, LogIndex received) =>
        TrustsMarksOfShortLog || base.KnowsMarksUpTo(readIndex, received);

    public override bool ReturnsPausedRequests => !ResubmitsPausedRequests;

    public override bool ExemptsStagingFromTimeLimit => !LimitsTimeOfStaging;

    public override bool MayResubmit(int replyBytes) => ResubmitsExecutedCommands || base.MayResubmit(replyBytes);

    public override bool UploadMarksKeys => !UploadsMarkNoKeys;

    public override bool DropsAbandonedUploads => !KeepsAbandonedUploads;

    public override bool DropsWithdrawnRequests => !KeepsWithdrawnRequests;

    public override bool WaitsForMemory => !IgnoresHeapShares;

    public override bool EndsTransfer(bool isStalledOrSuperseded) => isStalledOrSuperseded && !KeepsStalledTransfers;

    public override bool WaitsForPrimary(bool couldNotHear) => couldNotHear && !BlamesPrimaryForPause;

    public override bool WaitsForEviction(bool isBehind) => isBehind && !OutrunsEviction;

    public override bool LogsMemoryLimits => !OmitsMemoryLimits;

    public override bool GuardsTiering => !SwitchesTieringAtOnce;

    public override bool BeginsEntryWithLargeCommand => !BatchesLargeCommands;

    public override bool SharesAlwaysResidentLimit => !EvictsAnyKeyForMemory;

    public override bool WaitsForRepair => !AppliesDespiteDamage;

    public override bool AlwaysAppliesDeletions => !HoldsDeletionsBack;

    public override bool EndsReadersForSpace => !WaitsForReaders;

    public override bool CheckpointsOnlyUnderPressure => !CheckpointsDataThatFits;

    public override bool WaitsForTurn => !IgnoresTurns;

    public override LogIndex ReadIndexOf(LogIndex pending) => ReadsIgnorePending ? LogIndex.Zero : base.ReadIndexOf(pending);

    public override bool IsPromiseLate(Instant now, Instant deadline) => !CountsLatePromises && base.IsPromiseLate(now, deadline);

    public override TimeSpan DelayOfClockStep(TimeSpan configured) => FollowsClockStepsAtOnce ? TimeSpan.Zero : configured;

    public override bool LogsClockLead => !IgnoresClockLead;

    public override long TimestampOf(long time, long wall) => UsesOwnWallClock ? wall : base.TimestampOf(time, wall);

    public override bool IsBetter(Message.Promised candidate, Message.Promised best) =>
        Better?.Invoke(candidate, best) ?? base.IsBetter(candidate, best);

    public override Instant LeasesEnd(Instant received, TimeSpan sinceAck, TimeSpan wait) =>
        WaitsForNoLease ? received : base.LeasesEnd(received, sinceAck, wait);

    public override bool AllPromised(int promisedOrUninitialized, int replicas) =>
        All?.Invoke(promisedOrUninitialized, replicas) ?? base.AllPromised(promisedOrUninitialized, replicas);

    public override bool MayCount(LogIndex index, LogIndex barrier) => CountsOldEntries || base.MayCount(index, barrier);

    public override bool HolderAgrees(LogIndex index, LogIndex held, Instant now, Instant until) =>
        IgnoresHolders || base.HolderAgrees(index, held, now, until);

    public override bool HasEvidence(ulong acknowledgedByMajority, ulong sentWhenAcknowledged) =>
        Evidence?.Invoke(acknowledgedByMajority, sentWhenAcknowledged) ?? base.HasEvidence(acknowledgedByMajority, sentWhenAcknowledged);

    public override bool IsCaughtUp(LogIndex held, LogIndex commit, LogIndex barrier) =>
        GrantsToLaggingReplicas ? barrier <= commit : base.IsCaughtUp(held, commit, barrier);

    public override Instant AssumeLeaseUntil(Instant acknowledged, TimeSpan wait) =>
        LeaseEnd?.Invoke(acknowledged, wait) ?? base.AssumeLeaseUntil(acknowledged, wait);

    public override bool KnowsCommit(LogIndex commit, LogIndex barrier) => KnowsCommitAtOnce || base.KnowsCommit(commit, barrier);

    public override ulong ConfirmingSequence(ulong lastSent) => ConfirmsByOldHeartbeats ? 1 : base.ConfirmingSequence(lastSent);

    public override bool MaySeed(bool knownUninitializedBefore, int promised, int uninitialized, int replicas) =>
        Seed?.Invoke(knownUninitializedBefore, promised, uninitialized, replicas)
            ?? base.MaySeed(knownUninitializedBefore, promised, uninitialized, replicas);

    public override LogIndex Received(LogIndex known, long knownIncarnation, LogIndex reported, long incarnation) =>
        KeepsReceivedOfEarlierRuns ? LogIndex.Max(known, reported) : base.Received(known, knownIncarnation, reported, incarnation);
}
