namespace AkkaKv.Lua;

/// <summary>The slow paths of instructions: metamethods and type coercion.</summary>
public sealed partial class LuaMachine
{
    /// <summary>
    /// The maximum length of an <c>__index</c> or <c>__newindex</c> chain. A longer one is treated as a loop, as in the reference
    /// implementation.
    /// </summary>
    internal const int IndexChainMax = 100;

    /// <summary>Returns a field of a value's metatable, or nil.</summary>
    internal LuaValue Metamethod(in LuaValue value, LuaString name) => MetatableOf(value)?.Get(name) ?? default;

    internal LuaTable? MetatableOf(in LuaValue value) => value.Object switch
    {
        LuaTable table => table.Metatable,
        LuaString => _environment.StringMetatable,
        _ => null,
    };

    internal bool TryToNumber(in LuaValue value, out double number)
    {
        number = value.Number;
        if (value.IsNumber) return true;
        if (value.Object is not LuaString text) return false;
        _meter.Charge(NumberText.Steps + (text.Length / 2));
        return NumberText.TryParse(text.Span, out number);
    }

    /// <summary>Indexes a value, honouring <c>__index</c>, and stores the result in a slot.</summary>
    private void Index(in LuaValue start, in LuaValue index, int slot, int operand)
    {
        var (target, key) = (start, index);
        for (var i = 0; i < IndexChainMax; i++)
        {
            LuaValue handler;
            if (target.Object is LuaTable table)
            {
                var value = table.Get(key);
                handler = value.IsNil && table.Metatable is { } metatable ? metatable.Get(MetamethodNames.Index) : default;
                if (handler.IsNil)
                {
                    _current.Stack[slot] = value;
                    return;
                }
            }
            else
            {
                handler = Metamethod(target, MetamethodNames.Index);
                if (handler.IsNil) throw TypeError("index", target, i == 0 ? operand : null);
            }

            if (handler.Object is LuaFunction)
            {
                CallMetamethod(handler, target, key, new Destination(slot, 1));
                return;
            }

            target = handler;
            _meter.Charge(1);
        }

        throw new LuaException("loop in gettable");
    }

    private void SetIndex(in LuaValue start, in LuaValue index, in LuaValue stored, int operand)
    {
        var (target, key, value) = (start, index, stored);
        for (var i = 0; i < IndexChainMax; i++)
        {
            LuaValue handler;
            if (target.Object is LuaTable table)
            {
                handler = table.Metatable is { } metatable ? metatable.Get(MetamethodNames.NewIndex) : default;
                if (handler.IsNil || !table.Get(key).IsNil)
                {
                    table.Set(key, value);
                    return;
                }
            }
            else
            {
                handler = Metamethod(target, MetamethodNames.NewIndex);
                if (handler.IsNil) throw TypeError("index", target, i == 0 ? operand : null);
            }

            if (handler.Object is LuaFunction)
            {
                CallMetamethod(handler, target, key, new Destination(FirstExtraSlot, 0), value);
                return;
            }

            target = handler;
            _meter.Charge(1);
        }

        throw new LuaException("loop in settable");
    }

    /// <summary>The first slot above the registers of the running function.</summary>
    private int FirstExtraSlot => TopFrame.Base + TopFrame.Closure!.Prototype.RegisterCount;

    private void CallMetamethod(
        in LuaValue handler, in LuaValue first, in LuaValue second, in Destination destination, LuaValue? third = null)
    {
        var slot = FirstExtraSlot;
        var stack = _current.Stack;
        stack[slot] = handler;
        stack[slot + 1] = first;
        stack[slot + 2] = second;
        if (third is { } value) stack[slot + 3] = value;
        Call(slot, third is null ? 2 : 3, destination);
    }

    private void Arithmetic(in Instruction i, in LuaValue left, in LuaValue right, int slot)
    {
        if (TryToNumber(left, out var leftNumber) && TryToNumber(right, out var rightNumber))
        {
            if (i.Code == Opcode.Power && rightNumber != 2) _meter.Charge(PreciseMath.Steps);
            _current.Stack[slot] = Calculate(i.Code, leftNumber, rightNumber);
            return;
        }

        var name = MetamethodNames.Of(i.Code);
        var handler = Metamethod(left, name);
        if (handler.IsNil) handler = Metamethod(right, name);
        if (!handler.IsNil)
        {
            CallMetamethod(handler, left, right, new Destination(slot, 1));
            return;
        }

        var isLeft = !TryToNumber(left, out _);
        throw TypeError("perform arithmetic on", isLeft ? left : right, isLeft ? i.B : i.C);
    }

    private static double Calculate(Opcode code, double left, double right) => code switch
    {
        Opcode.Add => left + right,
        Opcode.Subtract => left - right,
        Opcode.Multiply => left * right,
        Opcode.Divide => left / right,
        Opcode.Modulo => left - (Math.Floor(left / right) * right),
        Opcode.Power => PreciseMath.Power(left, right),
        _ => -left,
    };

    private double LengthOf(in LuaValue value, int operand) => value.Object switch
    {
        LuaTable table => table.Length,
        LuaString text => text.Length,
        _ => throw TypeError("get length of", value, operand),
    };

    private void Equal(in LuaValue left, in LuaValue right)
    {
        var frame = TopFrame;
        if (left.Object is LuaTable { Metatable: not null } && right.Object is LuaTable { Metatable: not null })
        {
            var handler = Metamethod(left, MetamethodNames.Equal);
            if (!handler.IsNil && IsSameHandler(handler, Metamethod(right, MetamethodNames.Equal)))
            {
                CallMetamethod(handler, left, right, new Destination(FirstExtraSlot, 1, Continuation.Test));
                return;
            }
        }

        FinishComparison(frame, AreEqual(left, right));
    }

    /// <summary>Compares without metamethods, charging for the length of strings.</summary>
    internal bool AreEqual(in LuaValue left, in LuaValue right)
    {
        if (left.Object is LuaString leftText && right.Object is LuaString rightText && leftText.Length == rightText.Length)
        {
            _meter.ChargeScan(leftText.Length);
        }

        return left.RawEquals(right);
    }

    private void CompareOrder(Opcode code, in LuaValue left, in LuaValue right)
    {
        var isLess = code == Opcode.Less;
        if (left.Object is LuaString leftText && right.Object is LuaString rightText)
        {
            _meter.ChargeScan(Math.Min(leftText.Length, rightText.Length));
            var order = leftText.CompareTo(rightText);
            FinishComparison(TopFrame, isLess ? order < 0 : order <= 0);
            return;
        }

        if (left.Type == right.Type)
        {
            if (!isLess && OrderMetamethod(left, right, MetamethodNames.LessOrEqual) is { IsNil: false } lessOrEqual)
            {
                CallMetamethod(lessOrEqual, left, right, new Destination(FirstExtraSlot, 1, Continuation.Test));
                return;
            }

            if (OrderMetamethod(left, right, MetamethodNames.Less) is { IsNil: false } less)
            {
                if (isLess) CallMetamethod(less, left, right, new Destination(FirstExtraSlot, 1, Continuation.Test));
                else CallMetamethod(less, right, left, new Destination(FirstExtraSlot, 1, Continuation.TestNegated));
                return;
            }
        }

        throw OrderError(left, right);
    }

    internal static LuaException OrderError(in LuaValue left, in LuaValue right) => new(
        left.Type == right.Type
            ? $"attempt to compare two {left.TypeName} values"
            : $"attempt to compare {left.TypeName} with {right.TypeName}");

    /// <summary>Returns the comparison metamethod that both operands share, or nil if theirs differ.</summary>
    internal LuaValue OrderMetamethod(in LuaValue left, in LuaValue right, LuaString name)
    {
        var handler = Metamethod(left, name);
        return IsSameHandler(handler, Metamethod(right, name)) ? handler : default;
    }

    /// <summary>A script may store any value as a metamethod, also a long string.</summary>
    private bool IsSameHandler(in LuaValue left, in LuaValue right) => _meter.IsComplete ? AreEqual(left, right) : left.RawEquals(right);

    /// <summary>
    /// Concatenates from right to left, as many operands at a time as possible. A metamethod's result replaces its two operands.
    /// </summary>
    private void Concat(in Instruction i, Frame frame)
    {
        var registers = _current.Stack.AsSpan(frame.Base);
        var end = frame.ConcatEnd != 0 ? frame.ConcatEnd - 1 : i.C;
        frame.ConcatEnd = 0;
        while (end > i.B)
        {
            var first = end;
            while (first >= i.B && IsConcatenable(registers[first])) first--;
            if (first < end - 1 || first < i.B)
            {
                registers[first + 1] = Join(registers[(first + 1)..(end + 1)]);
                end = first + 1;
                if (end == i.B) break;
            }

            var (left, right) = (registers[end - 1], registers[end]);
            var handler = Metamethod(left, MetamethodNames.Concat);
            if (handler.IsNil) handler = Metamethod(right, MetamethodNames.Concat);
            if (handler.IsNil)
            {
                var isLeft = !IsConcatenable(left);
                throw TypeError("concatenate", isLeft ? left : right, isLeft ? end - 1 : end);
            }

            CallMetamethod(handler, left, right, new Destination(frame.Base + end - 1, 1, Continuation.Concat));
            return;
        }

        registers[i.A] = registers[i.B];
    }

    private static bool IsConcatenable(in LuaValue value) => value.IsNumber || value.Object is LuaString;

    private LuaString Join(Span<LuaValue> parts)
    {
        foreach (ref var part in parts)
        {
            if (part.IsNumber) part = _meter.NewString(part.Number);
        }

        var first = (LuaString)parts[0].Object!;
        var length = 0L;
        foreach (ref readonly var part in parts) length += ((LuaString)part.Object!).Length;
        _meter.ChargeScan(length - first.Length);
        if (parts.Length == 2 || first.Length > length / 2)
        {
            // The first register receives the result anyway. Meanwhile it keeps the partial result reachable for a count.
            foreach (ref readonly var part in parts[1..]) parts[0] = first = first.Append(((LuaString)part.Object!).Span, _meter);
            return first;
        }

        var bytes = _meter.NewBytes(length);
        var remaining = bytes.AsSpan();
        foreach (ref readonly var part in parts)
        {
            var text = ((LuaString)part.Object!).Span;
            text.CopyTo(remaining);
            remaining = remaining[text.Length..];
        }

        return _meter.Wrap(bytes, bytes.Length);
    }
}
