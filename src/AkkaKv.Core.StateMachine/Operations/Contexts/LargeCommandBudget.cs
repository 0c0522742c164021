using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>
/// The limits of a large command (rule R27). The origin chooses them and they are logged with the command, so no replica consults its own
/// clock or memory.
/// </summary>
/// <param name="WorkBytes">The work that the command may do, see <see cref="EntryBudget"/>.</param>
/// <param name="MemoryBytes">The bound on new data, undo records and replies together, and separately on a script's allocations.</param>
internal readonly record struct LargeCommandLimits(long WorkBytes, long MemoryBytes)
{
    /// <summary>The highest work limit, which is about an hour.</summary>
    public const long WorkBytesMax = 1L << 41;

    /// <summary>The time for which the budget of an ordinary command, <see cref="Limits.TransactionWorkBytesMax"/>, stands.</summary>
    public static readonly TimeSpan OrdinaryTime = TimeSpan.FromMilliseconds(50);

    /// <summary>Converts <c>max-command-time</c> to work.</summary>
    public static long WorkOf(TimeSpan time) => (long)Math.Min(time / OrdinaryTime * Limits.TransactionWorkBytesMax, WorkBytesMax);

    /// <summary>Returns by how many times a budget exceeds the ordinary one; at least 1.</summary>
    public static long ScaleOf(long workBytes) => Math.Max(1, workBytes / Limits.TransactionWorkBytesMax);
}

/// <summary>Tracks the memory of a large command while it runs, by measures on which all replicas agree.</summary>
internal sealed class LargeCommandBudget(LargeCommandLimits limits, UndoLog undoLog)
{
    public const string TimeError =
        "ERR the command needs more time than max-command-time allows; nothing of it was executed";

    public const string MemoryError =
        "ERR the command needs more memory than max-command-memory allows; nothing of it was executed";

    public const string QueryError =
        "ERR the query needs more time or memory than max-command-time and max-command-memory allow; nothing of the command was executed";

    public static byte[] TimeErrorReply { get; } = System.Text.Encoding.ASCII.GetBytes($"-{TimeError}\r\n");

    public static byte[] MemoryErrorReply { get; } = System.Text.Encoding.ASCII.GetBytes($"-{MemoryError}\r\n");

    public LargeCommandLimits Limits => limits;

    /// <summary>True once the memory limit has been exceeded. It stays true after the rollback has released the memory.</summary>
    public bool IsOutOfMemory { get; set; }

    /// <summary>True once a query of derived state has exceeded a limit. Servers may differ in which one it reached first.</summary>
    public bool HasExhaustedQuery { get; set; }

    /// <summary>The error of a command that has exceeded a limit.</summary>
    public string Error => HasExhaustedQuery ? QueryError : !IsOutOfMemory ? TimeError : HeapError ?? MemoryError;

    /// <summary>The error if the heaps have no more memory than the limit, so that a higher setting would not help; else null.</summary>
    public string? HeapError { get; init; }

    /// <summary>The length of the command's arguments, which an upload holds in memory.</summary>
    public long InputBytes { get; init; }

    /// <summary>The memory that is left for replies and further writes; negative if the limit is exceeded.</summary>
    public long MemoryLeft => limits.MemoryBytes - undoLog.AllocatedBytes;

    /// <summary>Returns true if the memory limit is exceeded with replies of this length.</summary>
    public bool WouldExceedMemory(long replyBytes) => IsOutOfMemory || replyBytes > MemoryLeft;
}
