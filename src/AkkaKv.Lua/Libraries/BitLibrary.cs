using System.Buffers.Binary;
using System.Numerics;

namespace AkkaKv.Lua;

/// <summary>Bitwise operations on 32-bit integers, as in LuaJIT and Redis. Results are signed.</summary>
internal static class BitLibrary
{
    public static LuaTable Create() => Library.Of(
        "bit", ("tobit", static (ref call) => call.Return((double)Bits(call, 0))),
        ("bnot", static (ref call) => call.Return((double)~Bits(call, 0))),
        ("band", static (ref call) => Combine(ref call, static (left, right) => left & right)),
        ("bor", static (ref call) => Combine(ref call, static (left, right) => left | right)),
        ("bxor", static (ref call) => Combine(ref call, static (left, right) => left ^ right)),
        ("lshift", static (ref call) => call.Return((double)(Bits(call, 0) << Bits(call, 1)))),
        ("rshift", static (ref call) => call.Return((double)(Bits(call, 0) >>> Bits(call, 1)))),
        ("arshift", static (ref call) => call.Return((double)(Bits(call, 0) >> Bits(call, 1)))),
        ("rol", static (ref call) => call.Return((double)(int)BitOperations.RotateLeft((uint)Bits(call, 0), Bits(call, 1)))),
        ("ror", static (ref call) => call.Return((double)(int)BitOperations.RotateRight((uint)Bits(call, 0), Bits(call, 1)))),
        ("bswap", static (ref call) => call.Return((double)BinaryPrimitives.ReverseEndianness(Bits(call, 0)))),
        ("tohex", ToHexadecimal));

    /// <summary>Returns the low 32 bits of a numeric argument of any size.</summary>
    private static int Bits(in LuaCall call, int index)
    {
        const double Range = 1L << 32;
        var number = Math.Round(call.Number(index));
        return double.IsFinite(number) ? unchecked((int)(uint)(number - (Math.Floor(number / Range) * Range))) : 0;
    }

    private static void Combine(ref LuaCall call, Func<int, int, int> combine)
    {
        var bits = Bits(call, 0);
        call.Work(call.Count / 4);
        for (var i = 1; i < call.Count; i++) bits = combine(bits, Bits(call, i));
        call.Return((double)bits);
    }

    /// <summary>Formats a number with the requested number of hexadecimal digits, in upper case if that count is negative.</summary>
    private static void ToHexadecimal(ref LuaCall call)
    {
        var digits = call[1].IsNil ? 8 : Bits(call, 1);
        var text = ((uint)Bits(call, 0)).ToString(digits < 0 ? "X8" : "x8", null);
        call.Return(text[^(int)Math.Min(text.Length, Math.Abs((long)digits))..]);
    }
}
