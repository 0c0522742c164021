using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// Applies a <see cref="Shortage"/> to a script (rule R24). A script that moves a job from one key to another must not end between the
/// removal and the addition. As in Redis, no call is therefore refused after the first write. Instead, the whole script may be rolled back.
/// </summary>
internal sealed class ScriptShortage(ScriptContext context)
{
    /// <summary>Scripts may exceed a limit by this fraction, so that workers can take jobs. It fits the margin of a restore.</summary>
    private const int MarginDivisor = 32;

    private Shortage? _shortage;
    private bool _admitsAllCalls;

    /// <summary>True if a call has run that the shortage refuses outside a script.</summary>
    private bool _hasAdded;

    /// <summary>
    /// The error of a script that must be rolled back; otherwise null. Full disks have no margin, because no replicated figure tells how
    /// much a script adds to the files.
    /// </summary>
    public string? RollbackError => _hasAdded && (_shortage == Shortage.Disk || IsBeyondMargin) ? _shortage!.ScriptError : null;

    /// <summary>
    /// Only the size after the script counts. Its growth would not bound that, because locks and indexes also grow outside scripts.
    /// </summary>
    private bool IsBeyondMargin =>
        context.Apply?.Gate?.Use is { } use && (ExceedsMargin(use.Data, use.Heap) || ExceedsMargin(use.AlwaysResident, use.Heap));

    /// <param name="onlyReads">True if the script must not write.</param>
    /// <param name="flags">The script's or function's <see cref="FunctionFlags"/>.</param>
    public void Begin(bool onlyReads, int flags)
    {
        _shortage = onlyReads || context.Apply is not { } log ? null : context.ValueLimit.Shortage ?? (log.IsFull ? Shortage.Memory : null);
        _admitsAllCalls = (flags & FunctionFlags.AllowOomBit) != 0;
        _hasAdded = false;
    }

    /// <summary>Returns the error if the call is refused; otherwise null.</summary>
    public string? Check(Operation operation) =>
        _shortage?.Refuses(operation) == true && !(_admitsAllCalls && context.Features.KeepsScriptsWhole) ? _shortage.ScriptError : null;

    /// <summary>Is called for each write that runs, even if it changes nothing.</summary>
    public void OnWrite(Operation operation)
    {
        _admitsAllCalls = true;
        _hasAdded |= _shortage?.Refuses(operation) == true;
    }

    /// <summary>Half of the room below the hard limit stays for locks.</summary>
    private static bool ExceedsMargin(Occupancy size, HeapLimit heap) =>
        size.Max > 0 && size.Bytes > size.Max + Math.Min(size.Max / MarginDivisor, heap.CommandBytes / 2);
}
