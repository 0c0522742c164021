namespace AkkaKv.Lua;

/// <summary>A value that a script can call.</summary>
public abstract class LuaFunction : LuaObject
{
    private protected LuaFunction()
    {
    }
}

/// <summary>The implementation of a host function; see <see cref="LuaCall"/>.</summary>
public delegate void LuaBody(ref LuaCall call);

/// <summary>A function implemented by the host or by a library. It is stateless, so runs on several threads can share it.</summary>
public sealed class LuaHostFunction : LuaFunction
{
    /// <summary>The memory of a function that a run creates, with its delegate and its variables.</summary>
    internal const int CapturingBytes = 3 * Meter.ObjectBytes;

    public LuaHostFunction(string name, LuaBody body)
        : this(name, body, ControlFunction.None)
    {
    }

    internal LuaHostFunction(string name, ControlFunction control)
        : this(name, static (ref _) => throw new System.Diagnostics.UnreachableException(), control)
    {
    }

    private LuaHostFunction(string name, LuaBody body, ControlFunction control)
    {
        Name = name;
        Body = body;
        Control = control;
        SetIdFromName(name);
    }

    public string Name { get; }

    internal LuaBody Body { get; }

    internal ControlFunction Control { get; }

    /// <summary>The strings for which <see cref="HostCharges"/> does not charge. It is set before the environment is frozen.</summary>
    internal FreeStrings FreeStrings { get; set; }

    /// <summary>The values that the body refers to, if a run has created the function; otherwise null.</summary>
    internal LuaValue[]? Captured { get; init; }
}

/// <summary>Functions that the interpreter implements itself, because they change which function runs next.</summary>
internal enum ControlFunction
{
    None,
    ProtectedCall,
    ProtectedCallWithHandler,
    Resume,
    Yield,
}

/// <summary>A Lua function together with its upvalues.</summary>
internal sealed class Closure(Prototype prototype, Cell[] upvalues, LuaTable globals) : LuaFunction
{
    public readonly Prototype Prototype = prototype;
    public readonly Cell[] Upvalues = upvalues;
    public LuaTable Globals = globals;
}

/// <summary>The function that <c>coroutine.wrap</c> returns.</summary>
internal sealed class WrappedCoroutine(LuaCoroutine coroutine) : LuaFunction
{
    public readonly LuaCoroutine Coroutine = coroutine;
}

/// <summary>Holds a local variable that nested functions capture as an upvalue. Its register holds the cell instead of the value.</summary>
internal sealed class Cell
{
    public LuaValue Value;

    /// <summary>See <see cref="LiveMemory"/>.</summary>
    public int Mark;
}
