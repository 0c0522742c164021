namespace AkkaKv.Lua;

/// <summary>Calls and returns, which push and pop frames without using the thread's stack.</summary>
public sealed partial class LuaMachine
{
    /// <summary>The slots reserved above a function's registers for a metamethod and its arguments.</summary>
    private const int ExtraSlots = 8;

    /// <summary>The maximum nesting of host functions that call back into Lua. Each level uses the thread's stack.</summary>
    private const int HostCallsMax = 100;

    /// <summary>The surcharge for a call from the host. If that calls a host function, no instruction pays for it.</summary>
    private const int CallbackSteps = 8;

    private int _hostCalls;

    /// <summary>Calls the value in a slot with the arguments above it. For a Lua function, this only pushes the frame.</summary>
    private void Call(int function, int count, Destination destination)
    {
        // This loops instead of recursing, because a script can chain thousands of functions that only call another one, such as pcall.
        while (true)
        {
            var stack = _current.Stack;
            switch (stack[function].Object)
            {
                case Closure closure:
                    PushFrame(closure, function, count, destination);
                    return;
                case LuaHostFunction { Control: ControlFunction.None } host:
                    CallHost(host, function, count, destination);
                    return;
                case LuaHostFunction host:
                    if (!ExecuteControl(host.Control, ref function, ref count, ref destination)) return;
                    break;
                case WrappedCoroutine wrapped:
                    if (!Resume(wrapped.Coroutine, function + 1, ref function, ref count, ref destination)) return;
                    break;
                default:
                    var handler = Metamethod(stack[function], MetamethodNames.Call);
                    if (handler.Object is not LuaFunction) throw TypeError("call", stack[function], OperandOfCall());
                    _meter.Surcharge(count / 4);
                    _current.EnsureStack(function + count + ExtraSlots);
                    stack = _current.Stack;
                    stack.AsSpan(function, count + 1).CopyTo(stack.AsSpan(function + 1));
                    stack[function] = handler;
                    count++;
                    break;
            }

            _meter.Charge(1);
        }
    }

    private void PushFrame(Closure closure, int function, int count, in Destination destination)
    {
        var prototype = closure.Prototype;
        var coroutine = _current;
        var first = function + 1;
        var isVararg = prototype.IsVararg;
        if (isVararg) first += count;
        coroutine.EnsureStack(first + prototype.RegisterCount + ExtraSlots);
        var frame = coroutine.Push(FrameKind.Lua, function, destination);
        frame.Closure = closure;
        frame.Base = first;
        frame.Pc = 0;
        frame.TailCalls = 0;
        frame.ConcatEnd = 0;
        if (isVararg)
        {
            AdjustVarargs(frame, function + 1, count);
            return;
        }

        for (var i = count; i < prototype.ParameterCount; i++) coroutine.Stack[first + i] = default;
    }

    /// <summary>Moves the fixed arguments to the registers. The extra arguments stay below them.</summary>
    private void AdjustVarargs(Frame frame, int arguments, int count)
    {
        var prototype = frame.Closure!.Prototype;
        var stack = _current.Stack;
        var named = Math.Min(count, prototype.ParameterCount);
        stack.AsSpan(arguments, named).CopyTo(stack.AsSpan(frame.Base));
        stack.AsSpan(frame.Base + named, prototype.ParameterCount - named).Clear();
        frame.Varargs = count - named;
        _meter.Charge(count / 4);
        if (!prototype.HasArgumentTable) return;
        var table = new LuaTable(_meter, frame.Varargs, 1);
        for (var i = 0; i < frame.Varargs; i++) table.Set(new LuaValue(i + 1.0), stack[frame.Base - frame.Varargs + i]);
        table.Set(MetamethodNames.ArgumentCount, new LuaValue((double)frame.Varargs));
        stack[frame.Base + prototype.ParameterCount] = table;
    }

    private void CallHost(LuaHostFunction host, int function, int count, in Destination destination)
    {
        _top = function + 1 + count;
        var call = new LuaCall(this, function + 1, count);
        if (_meter.IsComplete) HostCharges.Call(host, ref call);
        else host.Body(ref call);
        if (call.IsFailed) Raise(call.Failure, call.FailureLevel);
        else CompleteCall(call.FirstResult, call.ResultCount, destination);
    }

    private void TailCall(int function, int count, Frame frame)
    {
        if (_current.Stack[function].Object is not Closure closure)
        {
            // Only a Lua function can reuse the frame. Anything else is called normally, and its results are then returned.
            Call(function, count, new Destination(function, -1, Continuation.Return));
            return;
        }

        var (slot, destination, tailCalls) = (frame.Function, frame.Destination, frame.TailCalls);
        _current.Stack.AsSpan(function, count + 1).CopyTo(_current.Stack.AsSpan(slot));
        _current.Depth--;
        PushFrame(closure, slot, count, destination);
        frame.TailCalls = tailCalls + 1;
        _meter.Charge(count / 4);
    }

    /// <summary>Returns from the running function.</summary>
    private void Return(int first, int count)
    {
        var frame = _current.Frames[--_current.Depth];
        CompleteCall(first, count, frame.Destination);
    }

    /// <summary>
    /// Passes results to the waiting caller. A caller that has nothing left to do, such as <c>pcall</c>, returns them in turn.
    /// </summary>
    private void CompleteCall(int first, int count, in Destination results)
    {
        var destination = results;
        while (true)
        {
            var coroutine = _current;
            if (coroutine.Depth == 0)
            {
                FinishCoroutine(coroutine, ref first, ref count, ref destination);
                continue;
            }

            MoveResults(first, count, destination);
            var frame = coroutine.Frames[coroutine.Depth - 1];
            if (frame.Kind == FrameKind.Lua && destination.Continuation != Continuation.Return)
            {
                if (destination.Continuation != Continuation.None) FinishInstruction(destination, frame);
                return;
            }

            if (frame.Kind == FrameKind.Host) return;
            if (frame.Kind == FrameKind.Lua)
            {
                first = destination.Slot;
                count = _top - first;
            }
            else
            {
                first = frame.Function;
                coroutine.Stack[first] = frame.Kind != FrameKind.Handler;
                count = frame.Kind == FrameKind.Handler ? 2 : _top - first;
            }

            coroutine.Depth--;
            destination = frame.Destination;
        }
    }

    /// <summary>
    /// Copies results to their destination, padding with nil. If all results are wanted, the stack top is set after the last.
    /// </summary>
    private void MoveResults(int first, int count, in Destination destination)
    {
        var (slot, wanted, _) = destination;
        if (wanted == 1)
        {
            _current.Stack[slot] = count > 0 ? _current.Stack[first] : default;
            return;
        }

        var copied = wanted < 0 ? count : Math.Min(count, wanted);
        _current.EnsureStack(slot + Math.Max(copied, wanted) + ExtraSlots);
        _current.Stack.AsSpan(first, copied).CopyTo(_current.Stack.AsSpan(slot));
        if (wanted < 0) _top = slot + count;
        else _current.Stack.AsSpan(slot + copied, wanted - copied).Clear();
        if (copied > 4) _meter.Charge(copied / 4);
    }

    /// <summary>Finishes a comparison or concatenation after its metamethod has returned.</summary>
    private void FinishInstruction(in Destination destination, Frame frame)
    {
        if (destination.Continuation == Continuation.Concat)
        {
            frame.ConcatEnd = destination.Slot - frame.Base + 1;
            frame.Pc--;
            return;
        }

        var isTrue = _current.Stack[destination.Slot].IsTrue != (destination.Continuation == Continuation.TestNegated);
        FinishComparison(frame, isTrue);
    }

    /// <summary>Finishes a comparison by executing or skipping the jump that follows it.</summary>
    private static void FinishComparison(Frame frame, bool isTrue)
    {
        var code = frame.Closure!.Prototype.Code;
        if (isTrue != (code[frame.Pc - 1].A != 0)) frame.Pc++;
    }

    /// <summary>
    /// Calls a function from the host and runs it to completion. The results are in the slots from <paramref name="function"/> to the stack
    /// top. This is the only way in which running a script recurses on the thread's stack, so the nesting is limited.
    /// </summary>
    /// <returns>The number of results.</returns>
    internal int CallFromHost(int function, int count)
    {
        if (_hostCalls == HostCallsMax) throw new LuaException("C stack overflow");
        var coroutine = _current;
        coroutine.Push(FrameKind.Host, function, default);
        coroutine.HostCalls++;
        _hostCalls++;
        _meter.Surcharge(CallbackSteps);

        // The function may overwrite its parameters, while the host still refers to the arguments.
        var outerValues = _live.HeldCount;
        for (var i = 0; i <= count && _meter.IsComplete; i++) _live.Hold(coroutine.Stack[function + i].Object);
        var (wasInHost, hostBytes, hostValues) = (_meter.IsInHost, _meter.HostBytes, _live.HeldCount);
        _meter.IsInHost = false;
        LuaException? error = null;
        var isDone = false;
        while (!isDone)
        {
            try
            {
                if (error is null) Call(function, count, new Destination(function, -1));
                else if (!Unwind(error.Value)) break;
                error = null;
                Execute();
                isDone = true;
            }
            catch (LuaException thrown)
            {
                // The exception has ended the host functions above this one.
                (_meter.IsInHost, _meter.HostBytes) = (false, hostBytes);
                _live.Release(hostValues);
                error = WithLocation(thrown);
                _meter.Charge(ExceptionSteps);
            }
        }

        _meter.IsInHost = wasInHost;
        _live.Release(outerValues);
        _hostCalls--;
        coroutine.HostCalls--;
        coroutine.Depth--;
        return isDone ? _top - function : throw new LuaException(error!.Value);
    }
}
