namespace AkkaKv.Lua;

/// <summary>The metatable keys that have a meaning to the interpreter.</summary>
internal static class MetamethodNames
{
    public static readonly LuaString Index = new("__index"u8);
    public static readonly LuaString NewIndex = new("__newindex"u8);
    public static readonly LuaString Call = new("__call"u8);
    public static readonly LuaString Concat = new("__concat"u8);
    public static readonly LuaString Equal = new("__eq"u8);
    public static readonly LuaString Less = new("__lt"u8);
    public static readonly LuaString LessOrEqual = new("__le"u8);
    public static readonly LuaString Negate = new("__unm"u8);
    public static readonly LuaString ToStringEvent = new("__tostring"u8);
    public static readonly LuaString Metatable = new("__metatable"u8);

    /// <summary>The key under which the <c>arg</c> table stores the number of extra arguments.</summary>
    public static readonly LuaString ArgumentCount = new("n"u8);

    private static readonly LuaString[] Operators =
        [new("__add"u8), new("__sub"u8), new("__mul"u8), new("__div"u8), new("__mod"u8), new("__pow"u8), Negate];

    public static LuaString Of(Opcode arithmetic) => Operators[arithmetic - Opcode.Add];
}
