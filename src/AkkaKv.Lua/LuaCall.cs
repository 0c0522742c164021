using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Lua;

/// <summary>
/// A call of a host function: its arguments and its results. It allocates nothing and is valid only until the function returns. Read the
/// arguments before returning any result. To raise an error, throw a <see cref="LuaException"/>, or use the faster <see cref="Fail"/> for
/// errors that scripts raise and catch often.
/// </summary>
[SuppressMessage("Performance", "CA1815", Justification = "Calls are never compared.")]
public struct LuaCall
{
    /// <summary>The maximum number of results of one call, as in the reference implementation.</summary>
    internal const int ResultsMax = 8000;

    private readonly LuaMachine _machine;
    private readonly int _firstArgument;

    internal LuaCall(LuaMachine machine, int firstArgument, int count)
    {
        _machine = machine;
        _firstArgument = firstArgument;
        Count = count;
        FirstResult = firstArgument + count;
    }

    /// <summary>The number of arguments.</summary>
    public int Count { get; }

    /// <summary>The value of <see cref="LuaMachine.Host"/>.</summary>
    public readonly object? Host => _machine.Host;

    /// <summary>The remaining step budget of the run; see <see cref="LuaLimits.Steps"/>.</summary>
    public readonly long StepsLeft => Meter.StepsLeft;

    internal readonly LuaMachine Machine => _machine;

    internal readonly Meter Meter => _machine.Meter;

    internal readonly JsonSettings Json
    {
        get => _machine.Json;
        set => _machine.Json = value;
    }

    internal int FirstResult { get; private set; }

    internal int ResultCount { get; private set; }

    internal bool IsFailed { get; private set; }

    internal int FailureLevel { get; private set; }

    internal LuaValue Failure { get; private set; }

    /// <summary>The argument at a zero-based index, or nil if it is absent.</summary>
    public readonly LuaValue this[int index] => index < Count ? _machine.Coroutine.Stack[_firstArgument + index] : default;

    /// <summary>Returns a single value.</summary>
    public void Return(LuaValue value)
    {
        _machine.Coroutine.Stack[_firstArgument - 1] = value; // The result overwrites the function's own slot.
        (FirstResult, ResultCount) = (_firstArgument - 1, 1);
    }

    /// <summary>Appends a value to the results.</summary>
    /// <returns>The zero-based index of the new result.</returns>
    public int Push(in LuaValue value)
    {
        var slot = FirstResult + ResultCount;
        if (ResultCount == ResultsMax) throw new LuaException("too many results");
        _machine.Coroutine.EnsureStack(slot + 1);
        _machine.Coroutine.Stack[slot] = value;
        return ResultCount++;
    }

    /// <summary>Returns a result by its zero-based index.</summary>
    internal readonly LuaValue Result(int result) => _machine.Coroutine.Stack[FirstResult + result];

    /// <summary>Overwrites a result that was pushed earlier.</summary>
    internal readonly void Replace(int result, in LuaValue value) => _machine.Coroutine.Stack[FirstResult + result] = value;

    /// <summary>Removes the last result that was pushed.</summary>
    internal bool TryPop(out LuaValue value)
    {
        value = ResultCount > 0 ? _machine.Coroutine.Stack[FirstResult + ResultCount - 1] : default;
        return ResultCount > 0 && ResultCount-- > 0;
    }

    /// <summary>Returns the arguments from <paramref name="index"/> onwards as the results.</summary>
    internal void ReturnFrom(int index) =>
        (FirstResult, ResultCount) = (_firstArgument + Math.Min(index, Count), Math.Max(0, Count - index));

    /// <summary>
    /// Raises an error that scripts can catch. The effect is that of an exception, but it is about a hundred times faster.
    /// </summary>
    /// <param name="error">The error value, of any type.</param>
    /// <param name="level">
    /// For a string error, the stack level whose source location is prepended: 1 for the calling function, 0 for no location.
    /// </param>
    public void Fail(LuaValue error, int level = 0) => (Failure, FailureLevel, IsFailed) = (error, level, true);

    /// <summary>Aborts the run immediately. Scripts cannot catch this.</summary>
    [SuppressMessage("Performance", "CA1822", Justification = "It ends the run that this call belongs to.")]
    [DoesNotReturn]
    public readonly void Stop() => throw new LuaLimitException(LuaStatus.Stopped);

    /// <summary>Charges the run for work that the function is about to do, at one step per 5 ns or so.</summary>
    public readonly void Work(long steps) => Meter.Charge(steps);

    /// <summary>
    /// Declares that the host refers to a value until the run ends. With <see cref="LuaMetering.Complete"/>, the value would otherwise be
    /// taken for garbage.
    /// </summary>
    /// <param name="value">The value.</param>
    /// <param name="hostBytes">The memory that the host allocates for it, which is charged to the run.</param>
    public readonly void Keep(LuaValue value, int hostBytes = 0)
    {
        if (!Meter.IsComplete) return;
        Meter.ChargeMemory(Meter.ValueBytes + hostBytes);
        Meter.Live!.Keep(value, Meter.ValueBytes + hostBytes);
    }

    /// <summary>Creates a table that is charged to this run.</summary>
    public readonly LuaTable NewTable(int values = 0, int fields = 0) => _machine.NewTable(values, fields);

    /// <summary>Creates a string that is charged to this run.</summary>
    public readonly LuaString NewString(ReadOnlySpan<byte> bytes) => _machine.NewString(bytes);

    /// <summary>Returns an argument that must be a string. A number is converted to a string.</summary>
    public readonly LuaString String(int index)
    {
        var value = this[index];
        if (value.Object is LuaString text) return text;
        return value.IsNumber ? Meter.NewString(value.Number) : throw Expected(index, "string");
    }

    /// <summary>Returns an argument that must be a number. A numeric string is converted to a number.</summary>
    public readonly double Number(int index) =>
        _machine.TryToNumber(this[index], out var number) ? number : throw Expected(index, "number");

    /// <summary>Returns an argument that must be a number, truncated to an integer.</summary>
    public readonly long Integer(int index) => (long)Number(index);

    public readonly LuaTable Table(int index) => this[index].Object as LuaTable ?? throw Expected(index, "table");

    /// <summary>Returns a required argument of any type.</summary>
    public readonly LuaValue Any(int index) => index < Count ? this[index] : throw Wrong(index, "value expected");

    internal readonly long Integer(int index, long defaultValue) => this[index].IsNil ? defaultValue : Integer(index);

    /// <summary>Returns an argument that must be one of some words.</summary>
    internal readonly string Option(int index, params ReadOnlySpan<string> options)
    {
        var given = String(index);
        foreach (var option in options)
        {
            if (System.Text.Ascii.Equals(given.Span, option)) return option;
        }

        throw Wrong(index, $"invalid option '{given}'");
    }

    internal readonly LuaValue Function(int index) =>
        this[index].Object is LuaFunction ? this[index] : throw Expected(index, "function");

    /// <summary>Creates the error for an argument of the wrong type.</summary>
    public readonly LuaException Expected(int index, string type) =>
        Wrong(index, $"{type} expected, got {(index < Count ? this[index].TypeName : "no value")}");

    /// <summary>Creates the error for an invalid argument.</summary>
    [SuppressMessage("Performance", "CA1822", Justification = "It names an argument of this call.")]
    public readonly LuaException Wrong(int index, string reason) => new(reason) { Argument = index + 1 };

    /// <inheritdoc cref="Wrong(int, string)"/>
    [SuppressMessage("Performance", "CA1822", Justification = "It names an argument of this call.")]
    internal readonly LuaException Wrong(int index, LuaMessage reason) => new(reason) { Argument = index + 1 };

    /// <summary>Calls a Lua function and returns its first result.</summary>
    internal readonly LuaValue Call(in LuaValue function, params ReadOnlySpan<LuaValue> arguments)
    {
        var coroutine = _machine.Coroutine;
        var slot = FirstResult + ResultCount;
        coroutine.EnsureStack(slot + 1 + arguments.Length);
        coroutine.Stack[slot] = function;
        arguments.CopyTo(coroutine.Stack.AsSpan(slot + 1));
        return _machine.CallFromHost(slot, arguments.Length) > 0 ? coroutine.Stack[slot] : default;
    }

    /// <summary>Indexes a table as a script would, honouring <c>__index</c> metamethods.</summary>
    internal readonly LuaValue GetField(LuaValue target, in LuaValue key)
    {
        for (var i = 0; i < LuaMachine.IndexChainMax && target.Object is LuaTable table; i++)
        {
            Work(1);
            var value = table.Get(key);
            var handler = value.IsNil ? _machine.Metamethod(target, MetamethodNames.Index) : default;
            if (handler.IsNil) return value;
            if (handler.Object is LuaFunction) return Call(handler, target, key);
            target = handler;
        }

        throw new LuaException("loop in gettable");
    }
}
