namespace AkkaKv.Lua;

/// <summary>The basic functions. Those that read files, print or load precompiled code are omitted.</summary>
internal static class BaseLibrary
{
    public static readonly LuaHostFunction NextFunction = new("next", Next) { FreeStrings = FreeStrings.All };
    private static readonly LuaHostFunction NextIndexFunction = new("ipairs.next", NextIndex) { FreeStrings = FreeStrings.All };

    private static readonly LuaString NilText = new("nil"u8);
    private static readonly LuaString TrueText = new("true"u8);
    private static readonly LuaString FalseText = new("false"u8);

    public static void AddTo(LuaTable globals)
    {
        globals["_VERSION"] = "Lua 5.1";
        globals["next"] = NextFunction;
        globals["pcall"] = new LuaHostFunction("pcall", ControlFunction.ProtectedCall);
        globals["xpcall"] = new LuaHostFunction("xpcall", ControlFunction.ProtectedCallWithHandler);
        ReadOnlySpan<(string, LuaBody)> functions =
        [
            ("assert", Assert), ("collectgarbage", CollectGarbage), ("error", Error), ("gcinfo", GarbageInfo),
            ("getfenv", GetEnvironment), ("getmetatable", GetMetatable), ("ipairs", IndexPairs), ("load", Load), ("loadstring", LoadString),
            ("pairs", Pairs), ("rawequal", RawEqual), ("rawget", RawGet), ("rawset", RawSet), ("select", Select),
            ("setfenv", SetEnvironment), ("setmetatable", SetMetatable), ("tonumber", ToNumber), ("tostring", ToLuaString), ("type", Type),
            ("unpack", Unpack),
        ];
        foreach (var (name, body) in functions) globals[name] = new LuaHostFunction(name, body);
        globals.Free(FreeStrings.All, "assert", "error", "getmetatable", "rawequal", "rawget", "rawset", "select", "type", "unpack");
        globals.Free(FreeStrings.First, "tostring");
    }

    /// <summary>Creates the metatable that makes reading an undefined global an error.</summary>
    public static LuaTable MetatableOfProtectedGlobals() => Library.Of("globals", ("__index", UndefinedGlobal));

    /// <summary>Converts a value as <c>tostring</c> does, honouring <c>__tostring</c>.</summary>
    public static LuaValue ToStringValue(ref LuaCall call, in LuaValue value)
    {
        var handler = call.Machine.Metamethod(value, MetamethodNames.ToStringEvent);
        if (!handler.IsNil) return call.Call(handler, value);
        if (value.IsNumber) return call.Meter.NewString(value.Number);
        return value.Object switch
        {
            LuaString text => text,
            null => NilText,
            LuaUserdata data => $"userdata: {data.Name}",
            LuaObject instance => $"{value.TypeName}: 0x{instance.EnsureId(call.Meter):x8}",
            _ => value.IsTrue ? TrueText : FalseText,
        };
    }

    /// <summary>Raises the same error as Redis.</summary>
    private static void UndefinedGlobal(ref LuaCall call) =>
        throw new LuaException($"Script attempted to access nonexistent global variable '{call[1].Object as LuaString}'");

    private static void Assert(ref LuaCall call)
    {
        if (call.Any(0).IsTrue) call.ReturnFrom(0);
        else call.Fail(call.Count < 2 ? "assertion failed!" : call.String(1), level: 1);
    }

    private static void Error(ref LuaCall call) => call.Fail(call[0], (int)call.Integer(1, 1));

    /// <summary>
    /// Accepts the options of <c>collectgarbage</c> but does nothing, since collection must not be observable. <c>count</c> reports the
    /// memory charged to the run.
    /// </summary>
    private static void CollectGarbage(ref LuaCall call)
    {
        var option = call[0].IsNil ? "collect" : call.Option(0, "collect", "count", "restart", "setpause", "setstepmul", "step", "stop");
        call.Return(option == "count" ? call.Meter.BytesUsed / 1024.0 : 0.0);
    }

    private static void GarbageInfo(ref LuaCall call) => call.Return((double)(call.Meter.BytesUsed / 1024));

    private static void GetEnvironment(ref LuaCall call) =>
        call.Return(ClosureAt(ref call, optional: true)?.Globals ?? call.Machine.Globals);

    private static void SetEnvironment(ref LuaCall call)
    {
        var environment = call.Table(1);
        var closure = ClosureAt(ref call, optional: false) ?? throw new LuaException("'setfenv' cannot change environment of given object");
        closure.Globals = environment;
        call.Return(closure);
    }

    /// <summary>
    /// Returns the function that the first argument denotes, directly or as a stack level, or null if it is not a Lua function.
    /// </summary>
    private static Closure? ClosureAt(ref LuaCall call, bool optional)
    {
        if (call[0].Object is LuaFunction function) return function as Closure;
        var level = optional ? call.Integer(0, 1) : call.Integer(0);
        if (level < 0) throw call.Wrong(0, "level must be non-negative");
        if (level == 0) return null;
        var frame = call.Machine.FrameAt((int)Math.Min(level, int.MaxValue));
        return frame is null ? throw call.Wrong(0, "invalid level") : frame.Kind == FrameKind.Lua ? frame.Closure : null;
    }

    private static void GetMetatable(ref LuaCall call)
    {
        var metatable = call.Machine.MetatableOf(call.Any(0));
        var protectedValue = metatable?.Get(MetamethodNames.Metatable) ?? default;
        call.Return(protectedValue.IsNil ? metatable : protectedValue);
    }

    private static void SetMetatable(ref LuaCall call)
    {
        var table = call.Table(0);
        if (call.Count < 2 || (!call[1].IsNil && call[1].Object is not LuaTable)) throw call.Wrong(1, "nil or table expected");
        if (table.Metatable?.Get(MetamethodNames.Metatable) is { IsNil: false })
        {
            throw new LuaException("cannot change a protected metatable");
        }

        if (table.IsReadOnly) throw new LuaException(LuaTable.ReadOnlyError);
        table.Metatable = call[1].Object as LuaTable;
        call.Return(table);
    }

    private static void Next(ref LuaCall call)
    {
        if (!call.Table(0).TryNext(call[1], out var key, out var value))
        {
            call.Return(default);
            return;
        }

        call.Push(key);
        call.Push(value);
    }

    private static void Pairs(ref LuaCall call)
    {
        call.Push(NextFunction);
        call.Push(call.Table(0));
        call.Push(default);
    }

    private static void IndexPairs(ref LuaCall call)
    {
        call.Push(NextIndexFunction);
        call.Push(call.Table(0));
        call.Push(0.0);
    }

    private static void NextIndex(ref LuaCall call)
    {
        var index = call.Integer(1) + 1;
        var value = call.Table(0).Get(index);
        if (value.IsNil)
        {
            call.Return(default);
            return;
        }

        call.Push((double)index);
        call.Push(value);
    }

    private static void LoadString(ref LuaCall call) =>
        Compile(ref call, call.String(0), call[1].IsNil ? call.String(0) : call.String(1));

    /// <summary>Implements <c>load</c>, which gets the source in pieces from a reader function.</summary>
    private static void Load(ref LuaCall call)
    {
        var reader = call.Function(0);
        var source = new ByteBuilder(call.Meter);
        while (call.Call(reader) is { IsNil: false } fragment)
        {
            var text = fragment.IsNumber ? call.Meter.NewString(fragment.Number) : fragment.Object as LuaString;
            if (text is null) throw new LuaException("reader function must return a string");
            if (text.Length == 0) break;
            source.Add(text.Span);
        }

        Compile(ref call, source.ToLuaString(), call[1].IsNil ? "=(load)" : call.String(1));
    }

    private static void Compile(ref LuaCall call, LuaString source, LuaValue name)
    {
        try
        {
            var main = Parser.Parse(source.Span, FormatChunkName((LuaString)name.Object!), call.Meter);
            call.Return(new Closure(main, [], call.Machine.Globals));
        }
        catch (LuaException error)
        {
            call.Work(LuaMachine.ExceptionSteps);
            call.Push(default);
            call.Push(error.Value);
        }
    }

    /// <summary>
    /// Formats a chunk name for error messages. A name that starts with = is shown as it is, and one that starts with @ is a path, of which
    /// the end is shown. Any other name is the source itself, of which the first line is shown.
    /// </summary>
    private static string FormatChunkName(LuaString name)
    {
        const int SourceMax = 43;
        const int PathMax = 52;
        const int NameMax = 59;
        var text = name.Span;
        if (text.StartsWith("="u8)) return Decode(text[1..Math.Min(text.Length, NameMax + 1)]);
        if (text.StartsWith("@"u8)) return text.Length <= PathMax + 1 ? Decode(text[1..]) : $"...{Decode(text[^PathMax..])}";
        var end = text.IndexOfAny((byte)'\n', (byte)'\r');
        var length = Math.Min(end < 0 ? text.Length : end, SourceMax);
        return $"[string \"{Decode(text[..length])}{(length < text.Length ? "..." : "")}\"]";

        static string Decode(ReadOnlySpan<byte> part) => System.Text.Encoding.UTF8.GetString(part);
    }

    private static void RawEqual(ref LuaCall call) => call.Return(call.Machine.AreEqual(call.Any(0), call.Any(1)));

    private static void RawGet(ref LuaCall call) => call.Return(call.Table(0).Get(call.Any(1)));

    private static void RawSet(ref LuaCall call)
    {
        var table = call.Table(0);
        table.Set(call.Any(1), call.Any(2));
        call.Return(table);
    }

    private static void Select(ref LuaCall call)
    {
        if (call[0].Object is LuaString { Length: 1 } text && text.Span[0] == '#')
        {
            call.Return(call.Count - 1.0);
            return;
        }

        var index = call.Integer(0);
        if (index < 0) index += call.Count;
        if (index < 1) throw call.Wrong(0, "index out of range");
        call.ReturnFrom((int)Math.Min(index, call.Count));
    }

    private static void ToNumber(ref LuaCall call)
    {
        var value = call.Any(0);
        var numberBase = call.Integer(1, 10);
        if (numberBase == 10)
        {
            call.Return(call.Machine.TryToNumber(value, out var number) ? number : default(LuaValue));
            return;
        }

        var text = call.String(0);
        if (numberBase is < 2 or > 36) throw call.Wrong(1, "base out of range");
        call.Return(TryParse(call, text.Span, (int)numberBase, out var parsed) ? parsed : default(LuaValue));
    }

    /// <summary>Parses an integer as strtoul does: overflow saturates at 64 bits, and negative numbers wrap around.</summary>
    private static bool TryParse(in LuaCall call, ReadOnlySpan<byte> text, int numberBase, out double number)
    {
        call.Work(text.Length);
        text = text.Trim(" \t\n\v\f\r"u8);
        var isNegative = !text.IsEmpty && text[0] == '-';
        if (!text.IsEmpty && text[0] is (byte)'-' or (byte)'+') text = text[1..];
        if (numberBase == 16 && text.Length > 2 && text[0] == '0' && (text[1] | 0x20) == 'x') text = text[2..];
        UInt128 sum = 0;
        foreach (var digit in text)
        {
            var value = char.IsAsciiLetterOrDigit((char)digit) ? NumberText.HexValue(digit) : numberBase;
            if (value >= numberBase)
            {
                number = 0;
                return false;
            }

            sum = UInt128.Min((sum * (uint)numberBase) + (uint)value, ulong.MaxValue);
        }

        number = isNegative && sum < ulong.MaxValue ? unchecked((ulong)-(long)(ulong)sum) : (ulong)sum;
        return !text.IsEmpty;
    }

    private static void ToLuaString(ref LuaCall call) => call.Return(ToStringValue(ref call, call.Any(0)));

    private static void Type(ref LuaCall call) => call.Return(TypeNames[(int)call.Any(0).Type]);

    private static readonly LuaString[] TypeNames =
        [.. Enum.GetValues<LuaType>().Select(static type => new LuaString(System.Text.Encoding.ASCII.GetBytes(LuaValue.NameOf(type))))];

    private static void Unpack(ref LuaCall call)
    {
        var table = call.Table(0);
        var first = call.Integer(1, 1);
        var last = call[2].IsNil ? table.Length : call.Integer(2);
        if (first > last) return;
        if ((ulong)(last - first) >= (ulong)(LuaCall.ResultsMax - call.Count)) throw new LuaException("too many results to unpack");
        var count = (int)(last - first) + 1;
        call.Work(count / 4);
        call.Meter.Surcharge(count);
        for (var i = 0; i < count; i++) call.Push(table.Get(first + i));
    }
}
