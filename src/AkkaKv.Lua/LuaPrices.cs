namespace AkkaKv.Lua;

/// <summary>What instructions cost, in steps. Hosts rely on it that a run costs the same for ever: these never change.</summary>
public sealed class LuaPrices
{
    private LuaPrices(Func<Opcode, byte> price, int ofDetour)
    {
        ByCode = Array.ConvertAll(Enum.GetValues<Opcode>(), code => price(code));
        OfDetour = ofDetour;
    }

    /// <summary>A step each: so one script may take six times as long for its steps as another.</summary>
    public static LuaPrices Flat { get; } = new(static _ => 1, ofDetour: 0);

    /// <summary>By the time that they were measured to take, 2 to 16 steps.</summary>
    public static LuaPrices ByTime { get; } = new(
        static code => code switch
        {
            Opcode.Call or Opcode.TailCall or Opcode.Return or Opcode.ForCall or Opcode.Self => 8,
            Opcode.GetGlobal or Opcode.SetGlobal or Opcode.GetField or Opcode.GetTable or Opcode.SetTable => 6,
            _ => 2,
        },
        ofDetour: 8);

    internal byte[] ByCode { get; }

    /// <summary>More for one that the loop of the interpreter does not do by itself: metamethods, functions of the host.</summary>
    internal int OfDetour { get; }
}
