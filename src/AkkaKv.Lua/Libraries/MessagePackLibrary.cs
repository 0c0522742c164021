namespace AkkaKv.Lua;

/// <summary>The cmsgpack library that Redis provides.</summary>
internal static class MessagePackLibrary
{
    public static LuaTable Create()
    {
        var library = Library.Of(
            "cmsgpack", ("pack", MessagePackWriter.Pack), ("unpack", Unpack), ("unpack_one", UnpackOne), ("unpack_limit", UnpackLimit));
        library.Free(FreeStrings.First, "unpack_one", "unpack_limit");
        library["_NAME"] = "cmsgpack";
        library["_VERSION"] = "lua-cmsgpack 0.4.0";
        library["_COPYRIGHT"] = "Copyright (C) 2012, Salvatore Sanfilippo";
        library["_DESCRIPTION"] = "MessagePack C implementation for Lua";
        return library;
    }

    private static void Unpack(ref LuaCall call)
    {
        var reader = new MessagePackReader(call.String(0).Span, call.Meter);
        while (!reader.IsAtEnd) call.Push(reader.Read());
    }

    private static void UnpackOne(ref LuaCall call) => UnpackFrom(ref call, 1, call.Integer(1, 0));

    private static void UnpackLimit(ref LuaCall call) => UnpackFrom(ref call, call.Integer(1), call.Integer(2, 0));

    /// <summary>Returns the offset of the next value, or -1 at the end of the input, followed by the decoded values.</summary>
    private static void UnpackFrom(ref LuaCall call, long limit, long offset)
    {
        var text = call.String(0);
        if (offset < 0 || limit < 0)
            throw new LuaException($"Invalid request to unpack with offset of {offset} and limit of {text.Length}.");
        if (offset > text.Length) throw new LuaException($"Start offset {offset} greater than input length {text.Length}.");
        if (limit == 0) limit = long.MaxValue;
        var offsetResult = call.Push(default);
        var reader = new MessagePackReader(text.Span[(int)offset..], call.Meter);
        for (; limit > 0 && !reader.IsAtEnd; limit--) call.Push(reader.Read());
        call.Replace(offsetResult, reader.IsAtEnd ? -1.0 : offset + reader.Position);
    }
}
