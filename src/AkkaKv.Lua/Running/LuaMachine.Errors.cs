namespace AkkaKv.Lua;

/// <summary>Raising, describing and catching errors.</summary>
public sealed partial class LuaMachine
{
    /// <summary>The cost in steps of an error that is thrown as an exception, which takes a few microseconds.</summary>
    internal const int ExceptionSteps = 1000;

    /// <summary>A longer message is not built before the run has paid for it.</summary>
    private const int ShortMessageBytesMax = 1024;

    private static readonly LuaString ErrorInHandler = new("error in error handling"u8);
    private static readonly LuaString ErrorField = new("err"u8);
    private static readonly LuaString UnknownName = new("?"u8);

    /// <summary>The source line at which the last error was raised.</summary>
    private int _errorLine;

    /// <summary>The frame of the running instruction. Code that a host function can reach uses <see cref="CallingFrame"/>.</summary>
    private Frame TopFrame => _current.Frames[_current.Depth - 1];

    /// <summary>The top frame if it is that of a Lua function. A coroutine that runs a host function has none at all.</summary>
    private Frame? CallingFrame => _current.Depth > 0 && TopFrame is { Kind: FrameKind.Lua } frame ? frame : null;

    /// <summary>Raises an error, without an exception unless it has to cross a host function.</summary>
    /// <param name="error">The error value.</param>
    /// <param name="level">
    /// For a string error, the stack level whose source location is prepended: 1 for the calling function, 0 for no location.
    /// </param>
    private void Raise(LuaValue error, int level)
    {
        _errorLine = LineOf(1);
        if (level > 0 && error.IsNumber) error = _meter.NewString(error.Number);
        if (level > 0 && error.Object is LuaString text) error = Join(LocationOf(level), text.Span);
        if (!Unwind(error)) throw new LuaException(error);
    }

    /// <summary>
    /// Pops frames until one catches the error. Returns false on reaching a host function, which only an exception can unwind.
    /// </summary>
    private bool Unwind(LuaValue error)
    {
        while (true)
        {
            var coroutine = _current;
            while (coroutine.Depth > 0)
            {
                var frame = coroutine.Frames[coroutine.Depth - 1];
                if (frame.Kind == FrameKind.Host) return false;
                coroutine.Depth--;
                _meter.Charge(1);
                if (frame.Kind == FrameKind.Lua) continue;
                Catch(frame, error);
                return true;
            }

            // The error ends the coroutine. Its resumer either receives the error as a result or fails with it.
            SwitchToResumer(coroutine, CoroutineStatus.Dead);
            if (coroutine.IsWrapped)
            {
                if (error.Object is LuaString text) error = Join(LocationOf(1), text.Span);
                continue;
            }

            var stack = _current.Stack;
            stack[coroutine.ResumeSlot] = false;
            stack[coroutine.ResumeSlot + 1] = error;
            CompleteCall(coroutine.ResumeSlot, 2, coroutine.ResumeDestination);
            return true;
        }
    }

    private void Catch(Frame frame, in LuaValue error)
    {
        var (function, destination) = (frame.Function, frame.Destination);
        var stack = _current.Stack;
        stack[function + 1] = frame.Kind == FrameKind.Handler ? ErrorInHandler : error;
        if (frame.Kind == FrameKind.ProtectedWithHandler)
        {
            // The handler is stored in the slot of xpcall itself.
            (stack[function + 1], stack[function + 2]) = (stack[function], error);
            _current.Push(FrameKind.Handler, function, destination);
            Call(function + 1, 1, new Destination(function + 1, 1));
            return;
        }

        if (_environment.IsLikeRedis && frame.Kind == FrameKind.Protected && error.Object is LuaTable table)
        {
            var text = table.Get(ErrorField);
            if (text.Object is LuaString) stack[function + 1] = text;
        }

        stack[function] = false;
        CompleteCall(function, 2, destination);
    }

    /// <summary>
    /// Adds to an error from C# code what only the interpreter knows: the source location and the script's name for the function.
    /// </summary>
    private LuaException WithLocation(LuaException error)
    {
        if (error.Text is not { } text) return error;
        _errorLine = LineOf(1);
        return new LuaException(Join(LocationOf(1), error.Argument == 0 ? text : DescribeArgument(error.Argument, text)));
    }

    private LuaMessage DescribeArgument(int argument, LuaMessage reason)
    {
        var name = OperandOfCall() is { } operand ? TopFrame.Closure!.Prototype.NameOf(TopFrame.Pc - 1, operand) : null;
        if (name?.Kind == "method") argument--;
        if (argument == 0) return $"calling '{name?.Name}' on bad self ({reason})";
        return $"bad argument #{argument} to '{name?.Name ?? UnknownName}' ({reason})";
    }

    /// <summary>
    /// Returns the register of the function that the current instruction calls, or null if the instruction is not a call.
    /// </summary>
    private int? OperandOfCall()
    {
        if (CallingFrame is not { Pc: > 0 } frame) return null;
        var instruction = frame.Closure!.Prototype.Code[frame.Pc - 1];
        return instruction.Code is Opcode.Call or Opcode.TailCall ? instruction.A : null;
    }

    /// <summary>Creates the error for an operation on a value of the wrong type.</summary>
    private LuaException TypeError(string action, in LuaValue value, int? operand)
    {
        var name = CallingFrame is { } frame && operand is { } known ? frame.Closure!.Prototype.NameOf(frame.Pc - 1, known) : null;
        return name is { } source
            ? new LuaException($"attempt to {action} {source.Kind} '{source.Name}' (a {value.TypeName} value)")
            : new LuaException($"attempt to {action} a {value.TypeName} value");
    }

    /// <summary>
    /// Returns the source location of a stack level, such as <c>script:7: </c>, or an empty string if it is not a Lua function.
    /// </summary>
    /// <param name="level">1 for the caller of the running host function, 2 for that function's caller, and so on.</param>
    private LuaString LocationOf(int level)
    {
        var frame = FrameAt(level);
        if (frame?.Kind != FrameKind.Lua || frame.Pc == 0) return LuaString.Empty;
        var prototype = frame.Closure!.Prototype;
        return new LuaString(System.Text.Encoding.UTF8.GetBytes($"{prototype.Source}:{prototype.Lines[frame.Pc - 1]}: "));
    }

    /// <summary>Returns the current line of a stack level, or 0 if it is not a Lua function.</summary>
    private int LineOf(int level) =>
        FrameAt(level) is { Kind: FrameKind.Lua, Pc: > 0 } frame ? frame.Closure!.Prototype.Lines[frame.Pc - 1] : 0;

    /// <summary>Returns the frame at a stack level. Frames that tail calls have replaced count as levels, but yield null.</summary>
    internal Frame? FrameAt(int level)
    {
        _meter.Surcharge(Math.Min(level, _current.Depth) / 2);
        for (var i = _current.Depth - 1; i >= 0; i--)
        {
            var frame = _current.Frames[i];
            if (--level == 0) return frame;
            if (frame.Kind == FrameKind.Lua && (level -= frame.TailCalls) <= 0) return null;
        }

        return null;
    }

    private LuaString Join(LuaString location, LuaMessage message)
    {
        var length = message.Measure(cutsQuotes: _meter.IsComplete);
        if (length <= ShortMessageBytesMax)
        {
            var text = new byte[length];
            message.Write(text, cutsQuotes: _meter.IsComplete);
            return Join(location, text);
        }

        var bytes = _meter.NewBytes(location.Length + length);
        location.Span.CopyTo(bytes);
        message.Write(bytes.AsSpan(location.Length), cutsQuotes: _meter.IsComplete);
        return _meter.Wrap(bytes, bytes.Length);
    }

    private LuaString Join(LuaString location, ReadOnlySpan<byte> text) =>
        location.Length == 0 ? _meter.NewString(text) : location.Append(text, _meter);
}
