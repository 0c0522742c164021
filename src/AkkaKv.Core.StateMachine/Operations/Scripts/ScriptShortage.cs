namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// Applies a <see cref="Shortage"/> to a script (rule R24). A script that moves a job from one key to another must not end between the
/// removal and the addition. As in Redis, no call is therefore refused after the first write. Instead, the whole script is rolled back if
/// it has added too much.
/// </summary>
internal sealed class ScriptShortage(ScriptContext context)
{
    private Shortage? _shortage;
    private bool _admitsAllCalls;

    /// <summary>True if a call has run that the shortage refuses outside a script.</summary>
    private bool _hasAdded;

    /// <summary>The size of the data up to which such a script takes effect.</summary>
    private long _dataBytesMax;

    /// <summary>The error of a script that must be rolled back; otherwise null.</summary>
    public string? RollbackError => _hasAdded && DataBytes > _dataBytesMax ? _shortage!.ScriptError : null;

    private long DataBytes => context.Apply!.Databases.Memory.At(context.Features);

    /// <summary>Begins a script that may write.</summary>
    /// <param name="flags">The script's or function's <see cref="FunctionFlags"/>.</param>
    public void Begin(int flags)
    {
        _shortage = context.Apply is not { } log ? null : context.ValueLimit.Shortage ?? (log.IsFull ? Shortage.Memory : null);
        _admitsAllCalls = (flags & FunctionFlags.AllowOomBit) != 0;
        if (_shortage is not null)
            _dataBytesMax = DataBytes + (_shortage == Shortage.Disk ? 0 : context.Apply!.ScriptGrowthBytes);
    }

    public void End() => (_shortage, _hasAdded) = (null, false);

    /// <summary>Returns the error if the call is refused; otherwise null.</summary>
    public string? Check(Operation operation) =>
        _shortage?.Refuses(operation) == true && !(_admitsAllCalls && context.Features.KeepsScriptsWhole) ? _shortage.ScriptError : null;

    /// <summary>Is called for each write that runs, even if it changes nothing.</summary>
    public void OnWrite(Operation operation)
    {
        _admitsAllCalls = true;
        _hasAdded |= _shortage?.Refuses(operation) == true;
    }
}
