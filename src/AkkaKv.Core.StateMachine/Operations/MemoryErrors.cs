namespace AkkaKv.Core.Operations;

/// <summary>The errors of commands that meet the memory limits (rule R23). They are part of the replicated state machine.</summary>
internal static class MemoryErrors
{
    public const string Command = "OOM the command needs more memory than the servers have left beside their data; nothing of it was "
        + "executed. Change less at once, or delete keys";

    public const string HardLimit =
        "OOM the command would grow the data beyond what the servers' memory can hold; nothing of it was executed";
}
