namespace AkkaKv.Core.Operations;

/// <summary>A lack of memory (rule R23) or of disk space (rule R19), during which commands that add data are refused.</summary>
/// <param name="Status">The reply to a refused request.</param>
/// <param name="RefusedFlags">A command with one of these flags is refused.</param>
/// <param name="ScriptLimit">
/// What a script is logged with in place of the value size limit, so that every replica refuses the same commands inside it. No setting
/// allows so low a limit.
/// </param>
/// <param name="ScriptError">The error of a refused command inside a script. It is part of the replicated state machine.</param>
internal sealed record Shortage(ReplyStatus Status, CommandFlags RefusedFlags, int ScriptLimit, string ScriptError)
{
    public static readonly Shortage Memory = new(
        ReplyStatus.OutOfMemory, CommandFlags.DenyOutOfMemory, ScriptLimit: 0, "OOM command not allowed when used memory > 'maxmemory'.");

    public static readonly Shortage Disk = new(
        ReplyStatus.DiskFull, CommandFlags.DenyOutOfMemory | CommandFlags.DenyDiskFull, ScriptLimit: 1,
        "MISCONF the disks of the servers are full. Reads and deletions still work: delete keys or add disk space");

    /// <summary>Returns the shortage under which a script was submitted; null if it has a real value size limit.</summary>
    public static Shortage? OfScript(int loggedLimit) =>
        loggedLimit == Memory.ScriptLimit ? Memory : loggedLimit == Disk.ScriptLimit ? Disk : null;

    public bool Refuses(CommandSpec command) => command.Is(RefusedFlags);

    public int ScriptLimitAt(Features features) => features.TellsScriptsOfFullDisks ? ScriptLimit : Memory.ScriptLimit;
}
