using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Gateway.Health;

namespace AkkaKv.Gateway.Replies;

/// <summary>
/// The errors for commands that did not complete. Both the prefix and the text state whether the command may have been executed.
/// </summary>
internal static class StatusErrors
{
    public const string Suspended =
        "TRYAGAIN this store is about to replace a lost shard, has been replaced, or has outdated data; the command was not executed";

    public const string DiskStalled = "TRYAGAIN this server's disk has not returned a value in time; read from another server";
    public const string DiskBehind = "TRYAGAIN this server's disk has not stored the next change in time; read from another server";

    public const string ReplyTooLarge = "ERR the reply would be larger than max-command-memory allows; request less data at once";

    public const string TransactionMoved = "TRYAGAIN the slot has just moved to another shard; the transaction was not executed";

    public const string LocalReplyTooLarge =
        "ERR the reply would be larger than max-command-memory allows for connection and server commands";

    /// <summary>
    /// Returns the error for a submission or read that failed or has an unknown outcome. A full queue uses TRYAGAIN, which several clients
    /// retry automatically; Redis's BUSY refers to scripts, and no client retries it. A full disk uses MISCONF, as Redis does when it
    /// cannot save, because retrying does not help.
    /// </summary>
    public static string For(ReplyStatus status) => status switch
    {
        ReplyStatus.Loading => "LOADING this server is still recovering or catching up; the command was not executed",
        ReplyStatus.Diverged => "LOADING this server's data differs from the other servers' and must be repaired; "
            + "the command was not executed. Retry, or use another server",
        ReplyStatus.TryAgain => "TRYAGAIN no leader was found in time; the command was not executed",
        ReplyStatus.NoReplicas => "NOREPLICAS fewer than a majority of servers can be reached; the command was not executed",
        ReplyStatus.Uncertain => "UNCERTAIN the outcome could not be learned in time; the command may or may not take effect",
        ReplyStatus.Busy => "TRYAGAIN too many requests are waiting on this server; the command was not executed",
        ReplyStatus.DiskFull => "MISCONF the disks of the servers are full or unusable; the command was not executed. "
            + "'akkakv status' names the cause, and says what helps",
        ReplyStatus.OutOfMemory => "OOM command not allowed when used memory > 'maxmemory'.",
        ReplyStatus.EvictionStalled => "TRYAGAIN max-memory is reached, and eviction made no room in time; the command was not executed",
        ReplyStatus.SlotPaused => "TRYAGAIN the slot is moving, and the other shard does not reply; the command was not executed",
        ReplyStatus.Killed => "ERR Script killed by user with SCRIPT KILL.",
        ReplyStatus.Committed => throw new UnreachableException("A committed request has results."),
        _ => throw new UnreachableException($"Unknown reply status {status}."),
    };

    /// <summary>Like <see cref="For(ReplyStatus)"/>, but names the cause if the server waits for an operator.</summary>
    public static string For(ReplyStatus status, IReplicaView? replica) =>
        status == ReplyStatus.Loading && replica is not null && Readiness.OperatorReasonOf(replica.Status) is { } reason
            ? $"LOADING {reason}. The command was not executed"
            : For(status);

    /// <summary>
    /// Returns the error of a store that waits to be added to a deployment. A server that is not ready may belong to a shard without
    /// knowing it yet.
    /// </summary>
    public static string ForNoSlots(IReplicaView replica) => replica.Status.Ready
        ? "CLUSTERDOWN Hash slot not served: with redis-cluster = shard, this store has no slots until 'akkakv shard add' adds it"
        : For(ReplyStatus.Loading, replica);
}
