using System.Diagnostics;
using AkkaKv.Core;

namespace AkkaKv.Gateway;

/// <summary>
/// What clients are told when a command was not carried out. The prefix says to programs, and the words to people, whether it was
/// executed.
/// </summary>
public static class ReplyTable
{
    public const string ReplyTooLarge = "ERR the reply would be larger than this server allows; ask for less at once";

    /// <summary>
    /// The error for a submission or a read that was not carried out, or not surely. A full queue has the prefix of what was certainly not
    /// executed and may be tried again, because clients act on prefixes they know: several repeat a TRYAGAIN by themselves, and none a
    /// BUSY, which is about scripts in Redis. A full disk has the one that Redis has when it cannot save: nothing comes of trying again.
    /// </summary>
    public static string Refusal(ReplyStatus status) => status switch
    {
        ReplyStatus.Loading => "LOADING this server is still recovering or catching up; the command was not executed",
        ReplyStatus.Diverged => "LOADING this server's data differs from the other servers' and must be repaired; "
            + "the command was not executed. Retry, or use another server",
        ReplyStatus.TryAgain => "TRYAGAIN no leader was found in time; the command was not executed",
        ReplyStatus.NoReplicas => "NOREPLICAS fewer than a majority of servers can be reached; the command was not executed",
        ReplyStatus.Uncertain => "UNCERTAIN the outcome could not be learned in time; the command may or may not take effect",
        ReplyStatus.Busy => "TRYAGAIN too many requests are waiting on this server; the command was not executed",
        ReplyStatus.DiskFull => "MISCONF the disks of the servers are full; the command was not executed. "
            + "Reads and deletions go on: delete something, or give the disks more room",
        ReplyStatus.OutOfMemory => "OOM command not allowed when used memory > 'maxmemory'.",
        ReplyStatus.Killed => "ERR Script killed by user with SCRIPT KILL.",
        ReplyStatus.Committed => throw new UnreachableException("A committed request has results."),
        _ => throw new UnreachableException($"There is no status {status}."),
    };

    /// <summary>Why commands that need memory are refused at this time; null when they are not.</summary>
    public static string? RefusalOfGrowth(ReplicaStatus status) =>
        status.RefusesGrowth ? Refusal(ReplyStatus.DiskFull) : status.IsOutOfMemory ? Refusal(ReplyStatus.OutOfMemory) : null;
}
