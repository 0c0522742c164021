namespace AkkaKv.Lua;

/// <summary>Builds a library table from a list of functions.</summary>
internal static class Library
{
    public static LuaTable Of(string name, params ReadOnlySpan<(string Name, LuaBody Body)> functions)
    {
        var table = new LuaTable();
        foreach (var (function, body) in functions) table[function] = new LuaHostFunction($"{name}.{function}", body);
        return table;
    }

    /// <summary>Declares the strings for which some functions of a library do not pay in advance.</summary>
    public static LuaTable Free(this LuaTable library, FreeStrings strings, params ReadOnlySpan<string> functions)
    {
        foreach (var name in functions) ((LuaHostFunction)library[name].Object!).FreeStrings = strings;
        return library;
    }
}
