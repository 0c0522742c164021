using System.Text;

namespace AkkaKv.Lua;

/// <summary>Functions that only transfer control: <c>pcall</c>, <c>xpcall</c>, and resuming and yielding coroutines.</summary>
public sealed partial class LuaMachine
{
    /// <summary>By status. They are shared, because a script can keep any number of them and is not charged for them.</summary>
    private static readonly LuaString[] ResumeErrors = Array.ConvertAll(
        Enum.GetValues<CoroutineStatus>(),
        static status => new LuaString(Encoding.ASCII.GetBytes($"cannot resume {status.ToString().ToLowerInvariant()} coroutine")));

    /// <summary>
    /// Executes a control function. Returns true if the caller must now make the call that the updated arguments describe.
    /// </summary>
    private bool ExecuteControl(ControlFunction control, ref int function, ref int count, ref Destination destination)
    {
        switch (control)
        {
            case ControlFunction.ProtectedCall:
                if (count == 0) throw MissingArgument(1);
                _current.Push(FrameKind.Protected, function, destination);
                count--;
                break;
            case ControlFunction.ProtectedCallWithHandler:
                if (count < 2) throw MissingArgument(2);
                _current.Push(FrameKind.ProtectedWithHandler, function, destination);
                _current.Stack[function] = _current.Stack[function + 2]; // The handler is stored here for Catch.
                count = 0;
                break;
            case ControlFunction.Resume:
                if (count == 0 || _current.Stack[function + 1].Object is not LuaCoroutine coroutine)
                    throw new LuaException("coroutine expected") { Argument = 1 };
                count--;
                return Resume(coroutine, function + 2, ref function, ref count, ref destination, isWrapped: false);
            default:
                Yield(function + 1, ref count, ref destination);
                return false;
        }

        function++;
        destination = new Destination(function, -1);
        return true;
    }

    private static LuaException MissingArgument(int argument) => new("value expected") { Argument = argument };

    /// <summary>Resumes a coroutine. Returns true if it is starting, in which case the caller must call its function.</summary>
    private bool Resume(
        LuaCoroutine coroutine, int first, ref int function, ref int count, ref Destination destination, bool isWrapped = true)
    {
        if (coroutine.Status != CoroutineStatus.Suspended)
        {
            FailResume(coroutine, function, destination, isWrapped);
            return false;
        }

        var resumer = _current;
        resumer.Status = CoroutineStatus.Normal;
        coroutine.Status = CoroutineStatus.Running;
        coroutine.Resumer = resumer;
        coroutine.ResumeSlot = function;
        coroutine.ResumeDestination = destination;
        coroutine.IsWrapped = isWrapped;
        _current = coroutine;
        _meter.Charge(1 + (count / 4));
        var hasStarted = coroutine.HasStarted;
        coroutine.HasStarted = true;
        function = hasStarted ? coroutine.YieldDestination.Slot : 0; // A new coroutine has its function in slot 0.
        coroutine.EnsureStack(function + 1 + count + ExtraSlots);
        resumer.Stack.AsSpan(first, count).CopyTo(coroutine.Stack.AsSpan(function + 1));
        destination = new Destination(0, -1);
        if (!hasStarted) return true;
        CompleteCall(function + 1, count, coroutine.YieldDestination);
        return false;
    }

    private void FailResume(LuaCoroutine coroutine, int function, in Destination destination, bool isWrapped)
    {
        var error = ResumeErrors[(int)coroutine.Status];
        if (isWrapped) throw new LuaException($"{error}");
        _current.Stack[function] = false;
        _current.EnsureStack(function + ExtraSlots);
        _current.Stack[function + 1] = error;
        CompleteCall(function, 2, destination);
    }

    private void Yield(int first, ref int count, ref Destination destination)
    {
        var coroutine = _current;
        if (coroutine.HostCalls > 0 || coroutine.Resumer is null)
            throw new LuaException("attempt to yield across metamethod/C-call boundary");
        coroutine.YieldDestination = destination;
        ReturnToResumer(coroutine, CoroutineStatus.Suspended, ref first, ref count, ref destination);
        CompleteCall(first, count, destination);
    }

    /// <summary>Ends a coroutine whose function has returned.</summary>
    private void FinishCoroutine(LuaCoroutine coroutine, ref int first, ref int count, ref Destination destination) =>
        ReturnToResumer(coroutine, CoroutineStatus.Dead, ref first, ref count, ref destination);

    /// <summary>Switches to the resumer and passes it the coroutine's values as the results of its call.</summary>
    private void ReturnToResumer(LuaCoroutine coroutine, CoroutineStatus status, ref int first, ref int count, ref Destination destination)
    {
        SwitchToResumer(coroutine, status);
        var resumer = _current;
        var slot = coroutine.ResumeSlot;
        resumer.EnsureStack(slot + 1 + count + ExtraSlots);
        var begin = slot;
        if (!coroutine.IsWrapped) resumer.Stack[begin++] = true;
        coroutine.Stack.AsSpan(first, count).CopyTo(resumer.Stack.AsSpan(begin));
        _meter.Charge(1 + (count / 4));
        (first, count, destination) = (slot, begin - slot + count, coroutine.ResumeDestination);
    }

    private void SwitchToResumer(LuaCoroutine coroutine, CoroutineStatus status)
    {
        coroutine.Status = status;
        _current = coroutine.Resumer!;
        _current.Status = CoroutineStatus.Running;
        coroutine.Resumer = null;
    }
}
