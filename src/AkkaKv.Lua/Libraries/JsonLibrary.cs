namespace AkkaKv.Lua;

/// <summary>The cjson settings. They last for one run, so that a script cannot affect another script's results.</summary>
internal sealed record JsonSettings
{
    public static JsonSettings Default { get; } = new();

    /// <summary>Whether excessively sparse arrays are encoded as objects instead of causing an error.</summary>
    public bool ConvertsSparse { get; init; }

    /// <summary>
    /// An array is excessively sparse if its largest index exceeds this multiple of its element count; 0 disables the check.
    /// </summary>
    public int SparseRatio { get; init; } = 2;

    /// <summary>An array whose largest index is at most this value is never excessively sparse.</summary>
    public int SparseSafe { get; init; } = 10;

    public int EncodeDepth { get; init; } = 1000;

    public int DecodeDepth { get; init; } = 1000;

    public int Precision { get; init; } = 14;

    public bool KeepsBuffer { get; init; } = true;

    /// <summary>How NaN and infinity are encoded: "false" raises an error, "true" writes them anyway, and "null" writes null.</summary>
    public string EncodeInvalid { get; init; } = "false";

    public bool DecodesInvalid { get; init; } = true;
}

/// <summary>The cjson library that Redis provides.</summary>
internal static class JsonLibrary
{
    public static readonly LuaUserdata Null = new("(nil)");

    public static LuaTable Create()
    {
        var library = Library.Of(
            "cjson", ("encode", JsonEncoder.Encode), ("decode", JsonDecoder.Decode), ("encode_sparse_array", SparseArray),
            ("encode_max_depth", static (ref call) => IntegerSetting(
                ref call, int.MaxValue, call.Json.EncodeDepth, static (json, number) => json with { EncodeDepth = number })),
            ("decode_max_depth", static (ref call) => IntegerSetting(
                ref call, int.MaxValue, call.Json.DecodeDepth, static (json, number) => json with { DecodeDepth = number })),
            ("encode_number_precision", static (ref call) => IntegerSetting(
                ref call, 14, call.Json.Precision, static (json, number) => json with { Precision = number })),
            ("encode_keep_buffer", static (ref call) => ChoiceSetting(
                ref call, ["false", "true"], call.Json.KeepsBuffer ? "true" : "false",
                static (json, choice) => json with { KeepsBuffer = choice == "true" })),
            ("encode_invalid_numbers", static (ref call) => ChoiceSetting(
                ref call, ["false", "true", "null"], call.Json.EncodeInvalid,
                static (json, choice) => json with { EncodeInvalid = choice })),
            ("decode_invalid_numbers", static (ref call) => ChoiceSetting(
                ref call, ["false", "true"], call.Json.DecodesInvalid ? "true" : "false",
                static (json, choice) => json with { DecodesInvalid = choice == "true" })));
        library["new"] = new LuaHostFunction("cjson.new", (ref call) => call.Return(library));
        library["null"] = Null;
        library["_NAME"] = "cjson";
        library["_VERSION"] = "2.1.0";
        return library;
    }

    private static void SparseArray(ref LuaCall call)
    {
        if (!call[0].IsNil) call.Json = call.Json with { ConvertsSparse = call[0].IsTrue };
        if (!call[1].IsNil) call.Json = call.Json with { SparseRatio = IntegerInRange(call, 1, 0, int.MaxValue) };
        if (!call[2].IsNil) call.Json = call.Json with { SparseSafe = IntegerInRange(call, 2, 0, int.MaxValue) };
        call.Push(call.Json.ConvertsSparse);
        call.Push((double)call.Json.SparseRatio);
        call.Push((double)call.Json.SparseSafe);
    }

    private static int IntegerInRange(in LuaCall call, int index, int min, int max) =>
        call.Integer(index) is var number && number >= min && number <= max
            ? (int)number
            : throw call.Wrong(index, $"expected integer between {min} and {max}");

    private static void IntegerSetting(ref LuaCall call, int max, int current, Func<JsonSettings, int, JsonSettings> change)
    {
        if (!call[0].IsNil) call.Json = change(call.Json, current = IntegerInRange(call, 0, 1, max));
        call.Return((double)current);
    }

    private static void ChoiceSetting(
        ref LuaCall call, ReadOnlySpan<string> choices, string current, Func<JsonSettings, string, JsonSettings> change)
    {
        if (!call[0].IsNil)
        {
            current = call[0].Type == LuaType.Boolean ? call[0].IsTrue ? "true" : "false" : call.Option(0, choices);
            call.Json = change(call.Json, current);
        }

        call.Return(current == "null" ? current : current == "true");
    }
}
