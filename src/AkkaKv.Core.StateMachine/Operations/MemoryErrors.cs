namespace AkkaKv.Core.Operations;

/// <summary>The errors of commands that meet the memory limits (rule R23). They are part of the replicated state machine.</summary>
internal static class MemoryErrors
{
    public const string Command = "OOM the command needs more memory than the servers have left beside their data; nothing of it was "
        + "executed. Change less at once, or delete keys";

    /// <summary>Deleting keys does not help with tiering, because other values take their memory.</summary>
    public const string TieredCommand = "OOM the command and the values that it uses need more memory than the servers keep free with "
        + "tiering; nothing of it was executed. Use fewer or smaller values at once, or give the servers more memory";

    public const string HardLimit =
        "OOM the command would grow the data beyond what the servers' memory can hold; nothing of it was executed";

    public static string CommandIn(bool isTiered) => isTiered ? TieredCommand : Command;
}
