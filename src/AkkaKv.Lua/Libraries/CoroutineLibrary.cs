namespace AkkaKv.Lua;

internal static class CoroutineLibrary
{
    public static LuaTable Create()
    {
        var library = Library.Of("coroutine", ("create", Create), ("running", Running), ("status", Status), ("wrap", Wrap));
        library["resume"] = new LuaHostFunction("coroutine.resume", ControlFunction.Resume);
        library["yield"] = new LuaHostFunction("coroutine.yield", ControlFunction.Yield);
        return library;
    }

    private static LuaCoroutine NewCoroutine(in LuaCall call)
    {
        var function = call.Function(0);
        var coroutine = new LuaCoroutine(call.Meter);
        coroutine.Stack[0] = function;
        return coroutine;
    }

    private static void Create(ref LuaCall call) => call.Return(NewCoroutine(call));

    private static void Wrap(ref LuaCall call) => call.Return(new WrappedCoroutine(NewCoroutine(call)));

    private static void Running(ref LuaCall call) =>
        call.Return(call.Machine.Coroutine is { Resumer: not null } coroutine ? coroutine : default(LuaValue));

    private static void Status(ref LuaCall call)
    {
        if (call[0].Object is not LuaCoroutine coroutine) throw call.Wrong(0, "coroutine expected");
        call.Return(coroutine.Status.ToString().ToLowerInvariant());
    }
}
