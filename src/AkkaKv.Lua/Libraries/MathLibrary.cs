namespace AkkaKv.Lua;

/// <summary>The math library. Its results are the same on every machine; see <see cref="PreciseMath"/>.</summary>
internal static class MathLibrary
{
    /// <summary>The mask for the 48-bit state of the random number generator.</summary>
    public const long RandomMask = (1L << 48) - 1;

    public static LuaTable Create()
    {
        var library = Library.Of(
            "math", ("atan2", Atan2), ("fmod", Fmod), ("frexp", Frexp), ("ldexp", Ldexp), ("log", Log), ("max", Max),
            ("min", Min), ("modf", Modf), ("pow", Power), ("random", Random), ("randomseed", Seed));
        ReadOnlySpan<(string, Func<double, double>, bool)> unaryFunctions =
        [
            ("abs", Math.Abs, false), ("ceil", Math.Ceiling, false), ("floor", Math.Floor, false), ("sqrt", Math.Sqrt, false),
            ("deg", static x => x * (180 / Math.PI), false), ("rad", static x => x * (Math.PI / 180), false),
            ("acos", PreciseMath.Acos, true), ("asin", PreciseMath.Asin, true), ("atan", static x => PreciseMath.Atan2(x, 1), true),
            ("cos", PreciseMath.Cos, true), ("cosh", PreciseMath.Cosh, true), ("exp", PreciseMath.Exp, true),
            ("log10", PreciseMath.Log10, true), ("sin", PreciseMath.Sin, true), ("sinh", PreciseMath.Sinh, true),
            ("tan", PreciseMath.Tan, true), ("tanh", PreciseMath.Tanh, true),
        ];
        foreach (var (name, function, isSlow) in unaryFunctions)
        {
            library[name] = new LuaHostFunction($"math.{name}", (ref call) =>
            {
                var x = call.Number(0);
                if (isSlow) call.Work(Math.Abs(x) < PreciseMath.Large ? PreciseMath.Steps : PreciseMath.LargeArgumentSteps);
                call.Return(function(x));
            });
        }

        library["mod"] = library["fmod"];
        library["pi"] = Math.PI;
        library["huge"] = double.PositiveInfinity;
        return library;
    }

    private static void Log(ref LuaCall call)
    {
        call.Work(PreciseMath.Steps);
        call.Return(PreciseMath.Log(call.Number(0)));
    }

    private static void Atan2(ref LuaCall call)
    {
        call.Work(PreciseMath.Steps);
        call.Return(PreciseMath.Atan2(call.Number(0), call.Number(1)));
    }

    private static void Power(ref LuaCall call)
    {
        call.Work(PreciseMath.Steps);
        call.Return(PreciseMath.Power(call.Number(0), call.Number(1)));
    }

    private static void Fmod(ref LuaCall call) => call.Return(call.Number(0) % call.Number(1));

    private static void Frexp(ref LuaCall call)
    {
        var x = call.Number(0);
        var exponent = x == 0 || !double.IsFinite(x) ? 0 : Math.ILogB(x) + 1;
        call.Push(Math.ScaleB(x, -exponent));
        call.Push((double)exponent);
    }

    private static void Ldexp(ref LuaCall call) =>
        call.Return(Math.ScaleB(call.Number(0), (int)Math.Clamp(call.Integer(1), -5000, 5000)));

    private static void Modf(ref LuaCall call)
    {
        var x = call.Number(0);
        var integral = Math.Truncate(x);
        call.Push(integral);
        call.Push(double.IsInfinity(x) ? 0 : x - integral);
    }

    private static void Max(ref LuaCall call) => call.Return(FindExtreme(ref call, static (x, best) => x > best));

    private static void Min(ref LuaCall call) => call.Return(FindExtreme(ref call, static (x, best) => x < best));

    private static double FindExtreme(ref LuaCall call, Func<double, double, bool> isBetter)
    {
        var best = call.Number(0);
        call.Work(call.Count / 4);
        for (var i = 1; i < call.Count; i++)
        {
            var x = call.Number(i);
            if (isBetter(x, best)) best = x;
        }

        return best;
    }

    /// <summary>Generates the same sequence as Redis, which is that of lrand48.</summary>
    private static void Random(ref LuaCall call)
    {
        call.Machine.RandomState = unchecked((call.Machine.RandomState * 0x5DEECE66D) + 0xB) & RandomMask;
        var fraction = (double)((call.Machine.RandomState >> 17) % int.MaxValue) / int.MaxValue;
        if (call.Count == 0)
        {
            call.Return(fraction);
            return;
        }

        if (call.Count > 2) throw new LuaException("wrong number of arguments");
        var low = call.Count == 1 ? 1 : (int)call.Integer(0);
        var high = (int)call.Integer(call.Count - 1);
        if (low > high) throw call.Wrong(call.Count - 1, "interval is empty");
        call.Return(Math.Floor(fraction * ((double)high - low + 1)) + low);
    }

    private static void Seed(ref LuaCall call) =>
        call.Machine.RandomState = (((call.Integer(0) & 0xFFFFFFFF) << 16) + 0x330E) & RandomMask;
}
