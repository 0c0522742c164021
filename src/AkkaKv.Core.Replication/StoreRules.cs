namespace AkkaKv.Core.Replication;

/// <summary>
/// Adds the decisions of the store to those of consensus: on reads, requests, memory and tiering. The product always uses
/// <see cref="Default"/>.
/// </summary>
internal class StoreRules : ProtocolRules
{
    public static StoreRules Default { get; } = new();

    /// <summary>
    /// R8: each incarnation starts its read ids at a random number. Otherwise a late reply to an earlier incarnation could pass for a reply
    /// to this one, with an index that is too old.
    /// </summary>
    public virtual long FirstReadId(long nonce) => nonce;

    /// <summary>R24: a starting replica asks the leader where its replay ends. An announced commit index may be outdated.</summary>
    public virtual bool ConfirmsEndOfReplay => true;

    /// <summary>R7: a read waits for every entry in the log that touches its key.</summary>
    public virtual LogIndex ReadIndexOf(LogIndex pending) => pending;

    /// <summary>R36: only a lease shows that the log has every change of users, and only applied changes are in the state.</summary>
    public virtual bool AreUsersCurrent(bool holdsLease, bool areChanging) => holdsLease && !areChanging;

    /// <summary>R8: the marks show which keys change up to a read index only if this log matches the leader's that far.</summary>
    public virtual bool KnowsMarksUpTo(LogIndex readIndex, LogIndex received) => readIndex <= received;

    /// <summary>R27: a request is resubmitted as a large command only if none of its commands was executed.</summary>
    public virtual bool MayResubmit(int replyBytes) => replyBytes == 0;

    /// <summary>S1: a request for a paused slot goes back to its client. The pause has no bound, and each attempt is logged.</summary>
    public virtual bool ReturnsPausedRequests => true;

    /// <summary>S4: no time limit refuses a step of a restore or a move, which may be past the point of no return.</summary>
    public virtual bool ExemptsStagingFromTimeLimit => true;

    /// <summary>R7, R28: the commit of an upload lists the keys that the uploaded command may write.</summary>
    public virtual bool UploadMarksKeys => true;

    /// <summary>R28: a server drops the buffer of an upload that it has given up, instead of waiting for it to expire.</summary>
    public virtual bool DropsAbandonedUploads => true;

    /// <summary>R27: a request stops waiting when its client has gone. Otherwise such requests would pile up without a bound.</summary>
    public virtual bool DropsWithdrawnRequests => true;

    /// <summary>R23: applying enforces the memory limits. Otherwise a burst of short commands would exceed them without a bound.</summary>
    public virtual bool LogsMemoryLimits => true;

    /// <summary>R38: the limits gain tiering only when all members have it, and lose it only when the data fits without it.</summary>
    public virtual bool GuardsTiering => true;

    /// <summary>R38: a large command has all memory for loads. Otherwise what precedes it in its entry could make it fail.</summary>
    public virtual bool BeginsEntryWithLargeCommand => true;

    /// <summary>R38: in a cache, values that must stay resident displace cold keys from at most half of the memory.</summary>
    public virtual bool SharesAlwaysResidentLimit => true;

    /// <summary>R38: an entry waits a while for a damaged value. Otherwise one bad sector on each server could cost all states.</summary>
    public virtual bool WaitsForRepair => true;

    /// <summary>R38: only what may dirty values waits for a checkpoint, and it is refused before the log while none fits.</summary>
    public virtual bool AlwaysAppliesDeletions => true;

    /// <summary>
    /// R19: a backup fails if applying needs the disk space that it keeps. Otherwise a stalled one would stop all writes.
    /// </summary>
    public virtual bool EndsReadersForSpace => true;

    /// <summary>R38: dirty values cause a checkpoint only while others must leave memory for them.</summary>
    public virtual bool CheckpointsOnlyUnderPressure => true;

    /// <summary>R23: applying waits while a snapshot or evicted clients still hold memory beyond their share of the heap.</summary>
    public virtual bool WaitsForMemory => true;

    /// <summary>
    /// R23: servers take turns at the memory that eviction frees. Otherwise the leader's clients would keep the others out.
    /// </summary>
    public virtual bool WaitsForTurn => true;

    /// <summary>R23: a server holds writes back while eviction is behind. Below feature level 7 nothing else bounds the data.</summary>
    public virtual bool WaitsForEviction(bool isBehind) => isBehind;

    /// <summary>R22: only the first command of an entry is certain to be executed (R18), and nobody would repeat this one.</summary>
    public virtual bool BeginsEntryWithRaiseLevel => true;

    /// <summary>R14: a request is forwarded only once the log says how far cluster time is ahead of the wall clocks.</summary>
    public virtual bool LogsClockLead => true;
}
