namespace AkkaKv.Lua;

/// <summary>What a run may cost. Who reaches a limit is ended there, and no script can catch that.</summary>
/// <param name="Steps">Instructions, and their like for what library functions do: some 5 ns each.</param>
/// <param name="Bytes">Memory that is taken, whether or not it is still used.</param>
public sealed record LuaLimits(long Steps, long Bytes)
{
    /// <summary>How many steps an instruction is.</summary>
    public LuaPrices Prices { get; init; } = LuaPrices.Flat;

    /// <summary>For what a host does before it has a script run.</summary>
    public static LuaLimits None { get; } = new(long.MaxValue, long.MaxValue);

    /// <summary>Some 50 ms on a machine of today, and 64 MiB.</summary>
    public static LuaLimits Default { get; } = new(10_000_000, 64 << 20);
}
