namespace AkkaKv.Lua;

/// <summary>
/// The cost of each instruction, in steps. Hosts rely on a run always costing the same, so these prices must never change.
/// </summary>
public sealed class LuaPrices
{
    private LuaPrices(Func<Opcode, byte> price, int slowPathSteps)
    {
        ByOpcode = Array.ConvertAll(Enum.GetValues<Opcode>(), code => price(code));
        SlowPathSteps = slowPathSteps;
    }

    /// <summary>One step per instruction. With these prices, a step can take six times as long in one script as in another.</summary>
    public static LuaPrices Flat { get; } = new(static _ => 1, slowPathSteps: 0);

    /// <summary>Prices in proportion to measured execution time: 2 to 16 steps per instruction.</summary>
    public static LuaPrices ByTime { get; } = new(PriceByTime, slowPathSteps: 8);

    /// <summary>
    /// Like <see cref="ByTime"/>, and prices <c>find</c>, <c>match</c>, <c>gmatch</c> and <c>gsub</c> by their time too. With the other
    /// prices, a pattern can take many times as long as its steps.
    /// </summary>
    public static LuaPrices ByTimeWithPatterns { get; } = new(PriceByTime, slowPathSteps: 8) { HasPatternSurcharge = true };

    internal byte[] ByOpcode { get; }

    /// <summary>
    /// The surcharge for an instruction that leaves the interpreter's fast path, such as a call of a metamethod or host function.
    /// </summary>
    internal int SlowPathSteps { get; }

    /// <summary>True if pattern matching pays for the work that the other prices leave out.</summary>
    internal bool HasPatternSurcharge { get; private init; }

    private static byte PriceByTime(Opcode code) => code switch
    {
        Opcode.Call or Opcode.TailCall or Opcode.Return or Opcode.ForCall or Opcode.Self => 8,
        Opcode.GetGlobal or Opcode.SetGlobal or Opcode.GetField or Opcode.GetTable or Opcode.SetTable => 6,
        _ => 2,
    };
}
