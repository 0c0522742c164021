namespace AkkaKv.Lua;

/// <summary>The kind of call that a frame represents.</summary>
internal enum FrameKind : byte
{
    /// <summary>A Lua function.</summary>
    Lua,

    /// <summary>A call of <c>pcall</c>, which catches errors.</summary>
    Protected,

    /// <summary>A call of <c>xpcall</c>, which catches errors and passes them to its handler.</summary>
    ProtectedWithHandler,

    /// <summary>A call of <c>xpcall</c> whose handler is running.</summary>
    Handler,

    /// <summary>
    /// A host function that has called back into Lua. <see cref="LuaMachine.Execute"/> returns when it reaches this frame.
    /// </summary>
    Host,
}

/// <summary>The work that an instruction still has to do when its call returns.</summary>
internal enum Continuation : byte
{
    None,

    /// <summary>The instruction is a comparison: execute or skip the jump that follows it.</summary>
    Test,

    /// <summary>As <see cref="Test"/>, but with the result negated, because a &lt;= b was evaluated as not (b &lt; a).</summary>
    TestNegated,

    /// <summary>The instruction is a tail call: return the results to the caller.</summary>
    Return,

    /// <summary>The call has concatenated the last two operands: continue with the remaining ones.</summary>
    Concat,
}

/// <summary>Describes where the results of a call go.</summary>
/// <param name="Slot">The first slot, in the caller's stack.</param>
/// <param name="Count">The number of results wanted, or -1 for all.</param>
/// <param name="Continuation">The work to do once the results are stored.</param>
internal readonly record struct Destination(int Slot, int Count, Continuation Continuation = Continuation.None);

/// <summary>An active call. Frame objects are reused.</summary>
internal sealed class Frame
{
    public FrameKind Kind;

    /// <summary>The running function, if it is a Lua function.</summary>
    public Closure? Closure;

    /// <summary>The stack slot of the function. Its arguments follow, and then its registers.</summary>
    public int Function;

    /// <summary>The stack slot of the first register.</summary>
    public int Base;

    /// <summary>The number of extra arguments, which are stored below the registers.</summary>
    public int Varargs;

    /// <summary>The index of the next instruction.</summary>
    public int Pc;

    /// <summary>The number of frames that this one has replaced through tail calls.</summary>
    public int TailCalls;

    /// <summary>The register after the last remaining operand of a concatenation that a metamethod has interrupted; otherwise 0.</summary>
    public int ConcatEnd;

    public Destination Destination;
}
