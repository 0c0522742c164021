namespace AkkaKv.Lua;

/// <summary>The string library. Strings are bytes, and letters are ASCII letters regardless of the locale.</summary>
internal static class StringLibrary
{
    public static LuaTable Create() => Library.Of(
        "string", ("byte", Byte), ("char", Char), ("dump", Dump), ("find", StringSearch.Find), ("format", StringFormat.Format),
        ("gfind", StringSearch.MatchAll), ("gmatch", StringSearch.MatchAll), ("gsub", StringSearch.Replace),
        ("len", static (ref call) => call.Return((double)call.String(0).Length)), ("lower", Lower), ("match", StringSearch.Match),
        ("rep", Repeat), ("reverse", Reverse), ("sub", Substring), ("upper", Upper))
        .Free(FreeStrings.First, "byte", "find", "gfind", "gmatch", "len", "match", "sub");

    /// <summary>Converts a position that may be negative, counting from the end, to an absolute position.</summary>
    public static long AbsolutePosition(long position, int length) => position >= 0 ? position : Math.Max(0, position + length + 1);

    private static void Byte(ref LuaCall call)
    {
        var text = call.String(0);
        var first = AbsolutePosition(call.Integer(1, 1), text.Length);
        var last = Math.Min(text.Length, AbsolutePosition(call.Integer(2, first), text.Length));
        first = Math.Max(1, first);
        if (last - first >= LuaCall.ResultsMax) throw new LuaException("string slice too long");
        call.Work(Math.Max(0, last - first) / 4);
        for (var i = first; i <= last; i++) call.Push((double)text.Span[(int)i - 1]);
    }

    private static void Char(ref LuaCall call)
    {
        var bytes = call.Meter.NewBytes(call.Count);
        for (var i = 0; i < bytes.Length; i++)
            bytes[i] = call.Integer(i) is >= 0 and <= byte.MaxValue and var value ? (byte)value : throw call.Wrong(i, "invalid value");
        call.Return(call.Meter.Wrap(bytes, bytes.Length));
    }

    private static void Dump(ref LuaCall call)
    {
        call.Function(0);
        throw new LuaException("unable to dump given function");
    }

    private static void Lower(ref LuaCall call) =>
        MapBytes(ref call, static value => value is >= (byte)'A' and <= (byte)'Z' ? (byte)(value | 0x20) : value);

    private static void Upper(ref LuaCall call) =>
        MapBytes(ref call, static value => value is >= (byte)'a' and <= (byte)'z' ? (byte)(value & ~0x20) : value);

    private static void MapBytes(ref LuaCall call, Func<byte, byte> map)
    {
        var text = call.String(0).Span;
        var bytes = call.Meter.NewBytes(text.Length);
        call.Work(text.Length / 4);
        for (var i = 0; i < bytes.Length; i++) bytes[i] = map(text[i]);
        call.Return(call.Meter.Wrap(bytes, bytes.Length));
    }

    private static void Repeat(ref LuaCall call)
    {
        var text = call.String(0);
        var times = Math.Max(0, call.Integer(1));
        if (text.Length == 0 || times == 0)
        {
            call.Return(LuaString.Empty);
            return;
        }

        var bytes = call.Meter.NewBytes((long)Math.Min(long.MaxValue, (double)text.Length * times));
        text.Span.CopyTo(bytes);
        for (var done = text.Length; done < bytes.Length; done *= 2)
            bytes.AsSpan(0, Math.Min(done, bytes.Length - done)).CopyTo(bytes.AsSpan(done));
        call.Return(call.Meter.Wrap(bytes, bytes.Length));
    }

    private static void Reverse(ref LuaCall call)
    {
        var text = call.String(0);
        var bytes = call.Meter.NewBytes(text.Length);
        text.Span.CopyTo(bytes);
        bytes.AsSpan().Reverse();
        call.Return(call.Meter.Wrap(bytes, bytes.Length));
    }

    private static void Substring(ref LuaCall call)
    {
        var text = call.String(0);
        var first = Math.Max(1, AbsolutePosition(call.Integer(1), text.Length));
        var last = Math.Min(text.Length, AbsolutePosition(call.Integer(2, -1), text.Length));
        call.Return(first > last ? LuaString.Empty : call.NewString(text.Span[((int)first - 1)..(int)last]));
    }
}
