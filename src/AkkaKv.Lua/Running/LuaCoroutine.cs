namespace AkkaKv.Lua;

internal enum CoroutineStatus
{
    Suspended,
    Running,

    /// <summary>The coroutine is waiting for another one that it has resumed.</summary>
    Normal,
    Dead,
}

/// <summary>A coroutine: a value stack and a call stack. None of its state is on a thread's stack.</summary>
public sealed class LuaCoroutine : LuaObject
{
    /// <summary>The maximum call depth, as in the reference implementation.</summary>
    private const int FramesMax = 20_000;

    private const int FrameBytes = 88;

    private const int InitialFrames = 8;

    private readonly Meter _meter;

    internal LuaValue[] Stack = [];
    internal Frame[] Frames;

    /// <summary>The number of frames in use.</summary>
    internal int Depth;

    private readonly int _initialSlots;

    internal LuaCoroutine(Meter meter, int slots = 32)
    {
        _meter = meter;
        _initialSlots = slots;
        meter.ChargeMemory(Meter.ObjectBytes + (InitialFrames * FrameBytes));
        EnsureStack(slots);
        Frames = new Frame[InitialFrames];
    }

    internal CoroutineStatus Status { get; set; }

    /// <summary>
    /// The coroutine that resumed this one. <see cref="ResumeSlot"/> and <see cref="ResumeDestination"/> determine where it receives the
    /// yielded values.
    /// </summary>
    internal LuaCoroutine? Resumer { get; set; }

    internal int ResumeSlot { get; set; }

    internal Destination ResumeDestination { get; set; }

    /// <summary>Whether it was resumed through a <c>coroutine.wrap</c> function, which propagates errors to the resumer.</summary>
    internal bool IsWrapped { get; set; }

    /// <summary>The destination of the values passed to the next resume, once the coroutine has yielded.</summary>
    internal Destination YieldDestination { get; set; }

    internal bool HasStarted { get; set; }

    /// <summary>
    /// The number of active host functions that have called back into Lua. They use the thread's stack, so the coroutine cannot yield
    /// across them.
    /// </summary>
    internal int HostCalls { get; set; }

    /// <summary>Ensures that the stack has at least <paramref name="slots"/> slots.</summary>
    internal void EnsureStack(int slots)
    {
        if (slots <= Stack.Length) return;
        var size = Math.Max(slots, 2 * Stack.Length);
        _meter.ChargeMemory(((long)size - Stack.Length) * Meter.ValueBytes);
        Array.Resize(ref Stack, size);
    }

    internal Frame Push(FrameKind kind, int function, in Destination destination)
    {
        if (Depth == Frames.Length) Grow();
        var frame = Frames[Depth++] ??= new Frame();
        frame.Kind = kind;
        frame.Function = function;
        frame.Destination = destination;
        return frame;
    }

    /// <summary>Frames and slots that are not in use count too, because they keep their values from being collected.</summary>
    internal void CountInto(LiveMemory live)
    {
        var bytes = Meter.ObjectBytes + ((long)Frames.Length * FrameBytes) + ((long)Stack.Length * Meter.ValueBytes);
        live.Add(bytes, Frames.Length + Stack.Length);
        live.Visit(Stack.AsSpan());
        foreach (var frame in Frames) live.Visit(frame?.Closure);
        live.Visit(Resumer);
    }

    /// <summary>Restores the initial state and capacity, so that the cost of a run does not depend on the previous run.</summary>
    internal void Clear()
    {
        if (Stack.Length > _initialSlots) Stack = new LuaValue[_initialSlots];
        else Array.Clear(Stack);
        if (Frames.Length > InitialFrames) Array.Resize(ref Frames, InitialFrames);
        foreach (var frame in Frames) frame?.Closure = null;
        Depth = 0;
        HostCalls = 0;
    }

    private void Grow()
    {
        if (Depth >= FramesMax) throw new LuaException("stack overflow");
        var size = Math.Min(2 * Frames.Length, FramesMax);
        _meter.ChargeMemory((long)(size - Frames.Length) * FrameBytes);
        Array.Resize(ref Frames, size);
    }
}
