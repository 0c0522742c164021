namespace AkkaKv.Lua;

/// <summary>The strings that a library function need not pay for in advance, because their length does not determine its cost.</summary>
[Flags]
internal enum FreeStrings
{
    None = 0,

    /// <summary>The function reads only a part of its first argument, and charges for that part itself.</summary>
    First = 1 << 0,

    /// <summary>Like <see cref="First"/>, for the second argument.</summary>
    Second = 1 << 1,

    /// <summary>The function only passes strings on. It neither reads nor creates any.</summary>
    All = 1 << 2,
}

/// <summary>
/// Calls a host function with <see cref="LuaMetering.Complete"/>. It pays for all strings that it receives and returns unless it declares
/// them <see cref="FreeStrings"/>, so a function whose author has forgotten a charge is still bounded.
/// </summary>
internal static class HostCharges
{
    /// <summary>The bytes of arguments for each step. A loop over single bytes takes two to three times as long.</summary>
    private const int BytesPerStep = 8;

    private const int ArgumentsPerStep = 4;

    public static void Call(LuaHostFunction function, ref LuaCall call)
    {
        var meter = call.Meter;
        var live = meter.Live!;
        var (outerBytes, outerValues) = (meter.HostBytes, live.HeldCount);
        var paysForStrings = function.FreeStrings != FreeStrings.All;
        if (paysForStrings) ChargeArguments(function.FreeStrings, call);
        meter.IsInHost = true;
        function.Body(ref call);
        if (paysForStrings) ChargeResults(call);
        meter.IsInHost = false;
        meter.HostBytes = outerBytes;
        live.Release(outerValues);
    }

    private static void ChargeArguments(FreeStrings free, in LuaCall call)
    {
        var bytes = 0L;
        for (var i = 0; i < call.Count; i++)
        {
            var isFree = (i == 0 && free.HasFlag(FreeStrings.First)) || (i == 1 && free.HasFlag(FreeStrings.Second));
            if (!isFree && call[i].Object is LuaString text) bytes += text.Length;
        }

        call.Work((bytes / BytesPerStep) + (call.Count / ArgumentsPerStep));
    }

    /// <summary>A string that the run has not paid for may be shared with other runs, so it is replaced by a copy.</summary>
    private static void ChargeResults(in LuaCall call)
    {
        for (var i = 0; i < call.ResultCount; i++)
        {
            if (call.Result(i).Object is LuaString { Mark: LiveMemory.Foreign } text && !ReferenceEquals(text, call[0].Object))
                call.Replace(i, call.NewString(text.Span));
        }
    }
}
