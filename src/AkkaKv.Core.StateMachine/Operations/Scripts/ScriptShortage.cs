namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// Decides which calls of a script a <see cref="Shortage"/> refuses (rule R24). A script that moves a job from one key to another must not
/// end between the removal and the addition. As in Redis, a lack of memory therefore refuses nothing after the first write, and the hard
/// limit bounds the growth. Full disks have no such bound, so a script that fails for them is rolled back.
/// </summary>
internal sealed class ScriptShortage(ScriptContext context)
{
    private bool _mayAddData;
    private bool _hasLackedDiskSpace;

    /// <summary>True if a reply with an error rolls the script back. A script that replies otherwise has handled the refusal.</summary>
    public bool RollsBackErrors => _hasLackedDiskSpace && context.Features.KeepsScriptsWhole;

    /// <param name="flags">The script's or function's <see cref="FunctionFlags"/>.</param>
    public void Begin(int flags) => (_mayAddData, _hasLackedDiskSpace) = ((flags & FunctionFlags.AllowOomBit) != 0, false);

    /// <summary>Returns the error if the call is refused; otherwise null.</summary>
    public string? Check(Operation operation)
    {
        var logged = context.ValueLimit.Shortage;
        if (logged == Shortage.Disk && Shortage.Disk.Refuses(operation))
        {
            _hasLackedDiskSpace = true;
            return Shortage.Disk.ScriptError;
        }

        var isFull = logged == Shortage.Memory || context.Apply is { IsFull: true };
        var isExempt = _mayAddData && context.Features.KeepsScriptsWhole;
        return isFull && !isExempt && Shortage.Memory.Refuses(operation) ? Shortage.Memory.ScriptError : null;
    }

    /// <summary>Is called for each write that runs, even if it changes nothing.</summary>
    public void OnWrite() => _mayAddData = true;
}
