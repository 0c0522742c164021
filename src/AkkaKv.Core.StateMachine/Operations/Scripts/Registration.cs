using AkkaKv.Lua;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>A function that a library has registered.</summary>
/// <param name="Flags">One bit for each index of <see cref="FunctionFlags.Names"/>.</param>
internal sealed record RegisteredFunction(string Name, LuaValue Callback, int Flags, LuaString? Description)
{
    public bool OnlyReads => (Flags & 1) != 0;
}

/// <summary>Implements <c>redis.register_function</c>, which is allowed only while a library is loaded.</summary>
internal static class Registration
{
    /// <summary>The memory of a function's record, with the longest name.</summary>
    private const int FunctionBytes = 512;

    public static void Register(ref LuaCall call)
    {
        call.Work(((ScriptCalls)call.Host!).Registered?.Count ?? 0); // The name is compared with all earlier ones.
        if (((ScriptCalls)call.Host!).Registered is not { } functions)
            Fail(ref call, "redis.register_function can only be called on FUNCTION LOAD command");
        else if (Read(call, out var function) is { } error)
            Fail(ref call, error);
        else if (functions.Exists(other => other.Name.Equals(function!.Name, StringComparison.OrdinalIgnoreCase)))
            Fail(ref call, "Function already exists in the library");
        else
            Add(call, functions, function!);
    }

    private static void Add(in LuaCall call, List<RegisteredFunction> functions, RegisteredFunction function)
    {
        call.Keep(function.Callback, FunctionBytes);
        call.Keep(function.Description);
        functions.Add(function);
    }

    /// <summary>Decodes a name. One that is too long to be valid is not decoded, and becomes the empty string.</summary>
    private static string NameOf(LuaString text) => text.Length <= FunctionName.LengthMax ? text.ToString() : "";

    private static void Fail(ref LuaCall call, string reason) => call.Fail(ScriptReplies.Error(ref call, "ERR " + reason));

    private static string? Read(in LuaCall call, out RegisteredFunction? function)
    {
        function = null;
        var name = call[0];
        var callback = call[1];
        var flags = 0;
        LuaString? description = null;
        if (call.Count is 0 or > 2) return "wrong number of arguments to redis.register_function";
        if (call.Count == 1)
        {
            if (!call[0].TryGetTable(out var fields))
                return NamedArgumentsOnly;
            name = callback = LuaValue.Nil;
            for (var key = LuaValue.Nil; fields.TryNext(key, out key, out var value);)
            {
                call.Work(10);
                var field = key.TryGetString(out var text) ? NameOf(text) : "";
                if (field == "function_name") name = value;
                else if (field == "callback") callback = value;
                else if (field == "description" && value.TryGetString(out var descriptionText)) description = descriptionText;
                else if (field == "flags" && value.TryGetTable(out var list) && TryRead(call, list, out flags)) continue;
                else return ErrorFor(field);
            }

            if (name.IsNil) return "redis.register_function must get a function name argument";
            if (callback.IsNil) return "redis.register_function must get a callback argument";
        }

        if (!name.TryGetString(out var given)) return "function_name argument given to redis.register_function must be a string";
        var which = call.Count == 2 ? "second argument to" : "callback argument given to";
        if (callback.Type != LuaType.Function) return $"{which} redis.register_function must be a function";
        var shown = NameOf(given);
        function = new RegisteredFunction(shown, callback, flags, description);
        return FunctionName.Check(shown);
    }

    private const string NamedArgumentsOnly = "calling redis.register_function with a single argument is only applicable to Lua table "
        + "(representing named arguments).";

    private static string ErrorFor(string field) => field switch
    {
        "description" => "description argument given to redis.register_function must be a string",
        "flags" => "unknown flag given",
        _ => "unknown argument given to redis.register_function",
    };

    private static bool TryRead(in LuaCall call, LuaTable names, out int flags)
    {
        flags = 0;
        for (var i = 1; !names[i].IsNil; i++)
        {
            call.Work(10);
            var bit = names[i].TryGetString(out var name) ? Array.IndexOf(FunctionFlags.Names, NameOf(name)) : -1;
            if (bit < 0) return false;
            flags |= 1 << bit;
        }

        return true;
    }
}
