namespace AkkaKv.Core.Operations;

/// <summary>A lack of memory (rule R23) or of disk space (rule R19), during which commands that add data are refused.</summary>
/// <param name="Status">The reply to a refused request.</param>
/// <param name="RefusedFlags">A command with one of these flags is refused.</param>
/// <param name="ScriptError">The error of a refused command inside a script. It is part of the replicated state machine.</param>
internal sealed record Shortage(ReplyStatus Status, CommandFlags RefusedFlags, string ScriptError)
{
    public static readonly Shortage Memory = new(
        ReplyStatus.OutOfMemory, CommandFlags.DenyOutOfMemory, "OOM command not allowed when used memory > 'maxmemory'.");

    public static readonly Shortage Disk = new(
        ReplyStatus.DiskFull, CommandFlags.DenyOutOfMemory | CommandFlags.DenyDiskFull,
        "MISCONF the disks of the servers are full. Reads and deletions still work: delete keys or add disk space");

    public bool Refuses(CommandSpec command) => command.Is(RefusedFlags);
}
