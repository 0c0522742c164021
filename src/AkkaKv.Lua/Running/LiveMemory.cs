namespace AkkaKv.Lua;

/// <summary>
/// Counts the memory that a run can still reach, so that its limit need not cover garbage. It frees nothing: .NET's collector does that
/// whenever it likes. The count follows references in a fixed order, so its result and its cost are the same on every machine. It errs on
/// the high side: a stale register counts, because it keeps its value from being collected.
/// </summary>
/// <remarks>
/// Objects carry the number of the last count that has reached them. Whatever runs share, such as libraries and compiled scripts, is
/// neither counted nor written to.
/// </remarks>
internal sealed class LiveMemory(LuaMachine machine)
{
    /// <summary>The mark of a string or a prototype for which the run has not paid.</summary>
    public const int Foreign = 0;

    /// <summary>The mark of a string or a prototype of the run that no count has reached yet.</summary>
    public const int Uncounted = -1;

    /// <summary>The steps for reaching an object, which is usually not in the CPU's cache.</summary>
    private const int ObjectSteps = 8;

    /// <summary>The longest list of values that is kept for the next run.</summary>
    private const int RetainedValuesMax = 256;

    /// <summary>The values that only active host functions refer to, the innermost last.</summary>
    private List<object?> _held = [];

    /// <summary>The values that the host refers to until the run ends.</summary>
    private List<object?> _kept = [];
    private long _keptBytes;

    private Stack<object>? _pending;
    private int _number;
    private long _bytes;

    /// <summary>The position to which <see cref="Release"/> returns.</summary>
    public int HeldCount => _held.Count;

    public void Reset()
    {
        Clear(ref _held);
        Clear(ref _kept);
        _keptBytes = 0;
        _pending = null;
    }

    /// <summary>Makes a value, or an array of values, count until its host function returns.</summary>
    public void Hold(object? value) => _held.Add(value);

    public void Release(int heldCount) => _held.RemoveRange(heldCount, _held.Count - heldCount);

    /// <summary>Makes a value, and memory of the host's own, count until the run ends.</summary>
    public void Keep(in LuaValue value, long hostBytes)
    {
        _kept.Add(value.Object);
        _keptBytes += hostBytes;
    }

    /// <summary>Returns the bytes that the run can reach, and charges it for the count.</summary>
    public long Count()
    {
        _number = _number == int.MaxValue ? 1 : _number + 1;
        _bytes = _keptBytes;
        _pending = new Stack<object>();
        Visit(machine.OwnGlobals);
        Visit(machine.Coroutine);
        foreach (var value in _held) Visit(value);
        foreach (var value in _kept) Visit(value);
        machine.Meter.Charge(_held.Count + _kept.Count);
        while (_pending.TryPop(out var next)) Expand(next);
        _pending = null;
        return _bytes;
    }

    /// <summary>Counts a string or a cell at once, and queues anything else that has not been reached yet.</summary>
    public void Visit(object? value)
    {
        switch (value)
        {
            case LuaString { Mark: not Foreign } text when text.Mark != _number:
                text.Mark = _number;
                Add(Meter.StringBytes + Meter.ArrayBytes + text.Capacity, references: 0);
                break;
            case Cell cell when cell.Mark != _number:
                cell.Mark = _number;
                _bytes += Meter.StringBytes;
                Visit(cell.Value.Object);
                break;
            case LuaObject instance when IsOfRun(instance) && instance.Mark != _number:
                instance.Mark = _number;
                _pending!.Push(instance);
                break;
            case Prototype { Mark: not Foreign } prototype when prototype.Mark != _number:
                prototype.Mark = _number;
                _pending!.Push(prototype);
                break;
            case LuaValue[] values:
                _pending!.Push(values);
                break;
        }
    }

    public void Visit(ReadOnlySpan<LuaValue> values)
    {
        foreach (ref readonly var value in values)
        {
            if (!value.IsNumber && !value.IsNil) Visit(value.Object);
        }
    }

    /// <summary>Counts the memory of one object, and charges for following its references.</summary>
    public void Add(long bytes, int references)
    {
        _bytes += bytes;
        machine.Meter.Charge(ObjectSteps + references);
    }

    private static void Clear(ref List<object?> values)
    {
        if (values.Capacity > RetainedValuesMax) values = [];
        else values.Clear();
    }

    private bool IsOfRun(LuaObject instance) => instance switch
    {
        LuaTable table => table.Owner == machine.Meter,
        LuaHostFunction function => function.Captured is not null,
        _ => instance is not LuaUserdata,
    };

    private void Expand(object value)
    {
        switch (value)
        {
            case LuaTable table:
                table.CountInto(this);
                break;
            case LuaCoroutine coroutine:
                coroutine.CountInto(this);
                break;
            case Prototype prototype:
                prototype.CountInto(this);
                break;
            case Closure closure:
                Add(Meter.ObjectBytes + (closure.Upvalues.Length * sizeof(long)), closure.Upvalues.Length);
                foreach (var cell in closure.Upvalues) Visit(cell);
                Visit(closure.Globals);
                Visit(closure.Prototype);
                break;
            case WrappedCoroutine wrapped:
                Add(Meter.StringBytes, references: 1);
                Visit(wrapped.Coroutine);
                break;
            case LuaHostFunction { Captured: { } captured }:
                Add(LuaHostFunction.CapturingBytes, captured.Length);
                Visit(captured.AsSpan());
                break;
            case LuaValue[] values:
                Add(bytes: 0, values.Length); // The array itself is among the bytes of its host function.
                Visit(values.AsSpan());
                break;
        }
    }
}
