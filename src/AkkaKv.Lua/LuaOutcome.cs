namespace AkkaKv.Lua;

/// <summary>How a run ended.</summary>
public enum LuaStatus
{
    /// <summary>The script returned.</summary>
    Returned,

    /// <summary>The script raised an error that was not caught.</summary>
    Failed,

    /// <summary>The run reached <see cref="LuaLimits.Steps"/>.</summary>
    OutOfSteps,

    /// <summary>The run reached <see cref="LuaLimits.Bytes"/>.</summary>
    OutOfMemory,

    /// <summary>The host stopped the run; see <see cref="LuaCall.Stop"/>.</summary>
    Stopped,
}

/// <summary>The result of a run. It is the same on every machine, including the cost.</summary>
/// <param name="Status">How the run ended.</param>
/// <param name="Value">The first value that the script returned, or the error value.</param>
/// <param name="Steps">The number of steps used.</param>
/// <param name="Bytes">The number of bytes allocated, without those that a count has found unreachable.</param>
/// <param name="Line">The source line at which the last error was raised, or 0 if there was none.</param>
public readonly record struct LuaOutcome(LuaStatus Status, LuaValue Value, long Steps, long Bytes, int Line = 0)
{
    public bool IsReturned => Status == LuaStatus.Returned;

    /// <summary>A human-readable error message, or null if the script returned.</summary>
    public string? Message => Status switch
    {
        LuaStatus.Returned => null,
        LuaStatus.Failed => LuaException.Describe(Value),
        LuaStatus.OutOfSteps => "script took too many steps",
        LuaStatus.Stopped => "script was stopped",
        _ => "script took too much memory",
    };
}
