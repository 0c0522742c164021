namespace AkkaKv.Lua;

/// <summary>The budget of a run. A run that reaches a limit is aborted, and scripts cannot catch that.</summary>
/// <param name="Steps">The budget for instructions and for the equivalent work of library functions. A step takes about 5 ns.</param>
/// <param name="Bytes">The budget for memory. <see cref="Metering"/> determines whether that includes garbage.</param>
public sealed record LuaLimits(long Steps, long Bytes)
{
    /// <summary>The cost of each instruction, in steps.</summary>
    public LuaPrices Prices { get; init; } = LuaPrices.Flat;

    /// <summary>The rules by which everything else is charged.</summary>
    public LuaMetering Metering { get; init; }

    /// <summary>No limits, for the host's preparations before it runs a script.</summary>
    public static LuaLimits None { get; } = new(long.MaxValue, long.MaxValue);

    /// <summary>About 50 ms on current hardware, and 64 MiB.</summary>
    public static LuaLimits Default { get; } = new(10_000_000, 64 << 20);
}
