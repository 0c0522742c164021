using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace AkkaKv.Lua;

public sealed partial class LuaMachine
{
    /// <summary>
    /// Executes instructions until control returns to the calling host function. Frequent, simple cases are handled inline. The others may
    /// change the running function or reallocate the stack, so the cached state is reloaded after them.
    /// </summary>
    private void Execute()
    {
        var meter = _meter;
        var prices = meter.Prices.ByOpcode;
    Enter:
        var coroutine = _current;
        var frame = coroutine.Frames[coroutine.Depth - 1];
        if (frame.Kind == FrameKind.Host) return;
        var closure = frame.Closure!;
        var code = closure.Prototype.Code;
        var constants = closure.Prototype.Constants;
        var r = coroutine.Stack.AsSpan(frame.Base);
        var pc = frame.Pc;
        while (true)
        {
            ref readonly var i = ref code[pc++];
            frame.Pc = pc;
            meter.Charge(prices[(int)i.Code]);
            switch (i.Code)
            {
                case Opcode.Move:
                    r[i.A] = r[i.B];
                    continue;
                case Opcode.LoadConstant:
                    r[i.A] = constants[i.C];
                    continue;
                case Opcode.LoadNil:
                    r.Slice(i.A, i.B + 1).Clear();
                    continue;
                case Opcode.LoadBoolean:
                    r[i.A] = new LuaValue(i.B != 0);
                    pc += i.C;
                    continue;
                case Opcode.NewCell:
                    meter.ChargeMemory(Meter.StringBytes);
                    r[i.A] = new LuaValue((object)new Cell { Value = r[i.A] });
                    continue;
                case Opcode.GetCell:
                    r[i.A] = ((Cell)r[i.B].Object!).Value;
                    continue;
                case Opcode.SetCell:
                    ((Cell)r[i.A].Object!).Value = Operand(r, constants, i.C);
                    continue;
                case Opcode.GetUpvalue:
                    r[i.A] = closure.Upvalues[i.B].Value;
                    continue;
                case Opcode.SetUpvalue:
                    closure.Upvalues[i.B].Value = Operand(r, constants, i.C);
                    continue;
                case Opcode.GetGlobal:
                    {
                        var value = closure.Globals.Get(Unsafe.As<LuaString>(constants[i.C].Object!));
                        if (value.IsNil && closure.Globals.Metatable is not null) break;
                        r[i.A] = value;
                        continue;
                    }

                case Opcode.GetField:
                    {
                        if (r[i.B].Object is not LuaTable table) break;
                        var value = table.Get(Unsafe.As<LuaString>(constants[i.C].Object!));
                        if (value.IsNil && table.Metatable is not null) break;
                        r[i.A] = value;
                        continue;
                    }

                case Opcode.GetTable:
                    {
                        if (r[i.B].Object is not LuaTable table) break;
                        var value = table.Get(Operand(r, constants, i.C));
                        if (value.IsNil && table.Metatable is not null) break;
                        r[i.A] = value;
                        continue;
                    }

                case Opcode.SetTable:
                    {
                        if (r[i.A].Object is not LuaTable { Metatable: null } table) break;
                        ref readonly var key = ref Operand(r, constants, i.B);
                        ref readonly var value = ref Operand(r, constants, i.C);
                        if (!key.IsNumber || !table.TrySetInArray(key.Number, value)) table.Set(key, value);
                        continue;
                    }

                case Opcode.Add:
                    {
                        ref readonly var left = ref Operand(r, constants, i.B);
                        ref readonly var right = ref Operand(r, constants, i.C);
                        if (!left.IsNumber || !right.IsNumber) break;
                        r[i.A].SetNumber(left.Number + right.Number);
                        continue;
                    }

                case Opcode.Subtract:
                    {
                        ref readonly var left = ref Operand(r, constants, i.B);
                        ref readonly var right = ref Operand(r, constants, i.C);
                        if (!left.IsNumber || !right.IsNumber) break;
                        r[i.A].SetNumber(left.Number - right.Number);
                        continue;
                    }

                case Opcode.Multiply:
                    {
                        ref readonly var left = ref Operand(r, constants, i.B);
                        ref readonly var right = ref Operand(r, constants, i.C);
                        if (!left.IsNumber || !right.IsNumber) break;
                        r[i.A].SetNumber(left.Number * right.Number);
                        continue;
                    }

                case Opcode.Divide or Opcode.Modulo:
                    {
                        ref readonly var left = ref Operand(r, constants, i.B);
                        ref readonly var right = ref Operand(r, constants, i.C);
                        if (!left.IsNumber || !right.IsNumber) break;
                        r[i.A].SetNumber(Calculate(i.Code, left.Number, right.Number));
                        continue;
                    }

                case Opcode.Not:
                    r[i.A] = new LuaValue(!r[i.B].IsTrue);
                    continue;
                case Opcode.Jump:
                    // A jump to itself changes nothing until the steps run out. The outcome is the same without spending that time.
                    if (i.C == -1) meter.Charge(meter.StepsLeft + 1);
                    pc += i.C;
                    continue;
                case Opcode.Test:
                    pc += r[i.B].IsTrue == (i.A != 0) ? code[pc].C + 1 : 1;
                    continue;
                case Opcode.Equal:
                    {
                        ref readonly var left = ref Operand(r, constants, i.B);
                        ref readonly var right = ref Operand(r, constants, i.C);
                        if (left.Object is LuaTable && right.Object is LuaTable) break;
                        pc += AreEqual(left, right) == (i.A != 0) ? code[pc].C + 1 : 1;
                        continue;
                    }

                case Opcode.Less:
                    {
                        ref readonly var left = ref Operand(r, constants, i.B);
                        ref readonly var right = ref Operand(r, constants, i.C);
                        if (!left.IsNumber || !right.IsNumber) break;
                        pc += left.Number < right.Number == (i.A != 0) ? code[pc].C + 1 : 1;
                        continue;
                    }

                case Opcode.LessOrEqual:
                    {
                        ref readonly var left = ref Operand(r, constants, i.B);
                        ref readonly var right = ref Operand(r, constants, i.C);
                        if (!left.IsNumber || !right.IsNumber) break;
                        pc += left.Number <= right.Number == (i.A != 0) ? code[pc].C + 1 : 1;
                        continue;
                    }

                case Opcode.ForLoop:
                    {
                        var step = r[i.A + 2].Number;
                        var next = r[i.A].Number + step;
                        var limit = r[i.A + 1].Number;
                        if (!(step > 0 ? next <= limit : next >= limit)) continue;
                        r[i.A].Number = next;
                        r[i.A + 3].SetNumber(next);
                        pc += i.C;
                        continue;
                    }

                case Opcode.ForCall when i.C <= 2 && ReferenceEquals(r[i.A].Object, BaseLibrary.NextFunction):
                    {
                        if (r[i.A + 1].Object is not LuaTable table) break;

                        // The traversal cursor is cached in the unused number field of the iterator's slot.
                        var cursor = table.CursorAfter(r[i.A + 2], (int)r[i.A].Number);
                        table.TryAdvance(ref cursor, out r[i.A + 3], out r[i.A + 4]);
                        r[i.A].Number = cursor;
                        continue;
                    }

                case Opcode.ForTest:
                    if (r[i.A + 3].IsNil) continue;
                    r[i.A + 2] = r[i.A + 3];
                    pc += i.C;
                    continue;
                case Opcode.Call when r[i.A].Object is Closure callee:
                    {
                        var function = frame.Base + i.A;
                        PushFrame(callee, function, i.B != 0 ? i.B - 1 : _top - function - 1, new Destination(function, i.C - 1));
                        goto Enter;
                    }

                case Opcode.Return:
                    {
                        var first = frame.Base + i.A;
                        Return(first, i.B != 0 ? i.B - 1 : _top - first);
                        goto Enter;
                    }
            }

            meter.Charge(meter.Prices.SlowPathSteps);
            ExecuteSlowPath(i, frame);
            goto Enter;
        }
    }

    /// <summary>Resolves an RK operand to a register or a constant.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ref readonly LuaValue Operand(Span<LuaValue> registers, LuaValue[] constants, int operand)
    {
        if (operand < Instruction.FirstConstant) return ref registers[operand];
        return ref constants[operand - Instruction.FirstConstant];
    }

    /// <summary>
    /// Executes the instructions that <see cref="Execute"/> does not handle inline: those that are rare, are slow or involve a metamethod.
    /// </summary>
    private void ExecuteSlowPath(in Instruction i, Frame frame)
    {
        var closure = frame.Closure!;
        var constants = closure.Prototype.Constants;
        var r = _current.Stack.AsSpan(frame.Base);
        var function = frame.Base + i.A;
        switch (i.Code)
        {
            case Opcode.GetGlobal:
                Index(closure.Globals, constants[i.C], function, 0);
                break;
            case Opcode.GetField:
                Index(r[i.B], constants[i.C], function, i.B);
                break;
            case Opcode.GetTable:
                Index(r[i.B], Operand(r, constants, i.C), function, i.B);
                break;
            case Opcode.Self:
                r[i.A + 1] = r[i.B];
                Index(r[i.B], constants[i.C], function, i.B);
                break;
            case Opcode.SetGlobal:
                SetIndex(closure.Globals, constants[i.C], Operand(r, constants, i.B), 0);
                break;
            case Opcode.SetTable:
                SetIndex(r[i.A], Operand(r, constants, i.B), Operand(r, constants, i.C), i.A);
                break;
            case Opcode.NewTable:
                r[i.A] = new LuaTable(_meter, i.C, i.B);
                break;
            case Opcode.SetList:
                SetList(i, function);
                break;
            case >= Opcode.Add and <= Opcode.Power:
                Arithmetic(i, Operand(r, constants, i.B), Operand(r, constants, i.C), function);
                break;
            case Opcode.Negate:
                Arithmetic(i, r[i.B], r[i.B], function);
                break;
            case Opcode.Length:
                r[i.A] = LengthOf(r[i.B], i.B);
                break;
            case Opcode.Concat:
                Concat(i, frame);
                break;
            case Opcode.Equal:
                Equal(Operand(r, constants, i.B), Operand(r, constants, i.C));
                break;
            case Opcode.Less or Opcode.LessOrEqual:
                CompareOrder(i.Code, Operand(r, constants, i.B), Operand(r, constants, i.C));
                break;
            case Opcode.Call:
                Call(function, i.B != 0 ? i.B - 1 : _top - function - 1, new Destination(function, i.C - 1));
                break;
            case Opcode.TailCall:
                TailCall(function, i.B != 0 ? i.B - 1 : _top - function - 1, frame);
                break;
            case Opcode.ForPrepare:
                PrepareFor(r.Slice(i.A, 3));
                frame.Pc += i.C;
                break;
            case Opcode.ForCall:
                r.Slice(i.A, 3).CopyTo(r[(i.A + 3)..]);
                Call(function + 3, 2, new Destination(function + 3, i.C));
                break;
            case Opcode.Closure:
                r[i.A] = NewClosure(closure, closure.Prototype.Functions[i.C], r);
                break;
            case Opcode.Vararg:
                MoveResults(frame.Base - frame.Varargs, frame.Varargs, new Destination(function, i.B - 1));
                break;
            default:
                throw new UnreachableException(i.Code.ToString());
        }
    }

    private Closure NewClosure(Closure outer, Prototype prototype, Span<LuaValue> registers)
    {
        var sources = prototype.Upvalues;
        _meter.ChargeMemory(Meter.ObjectBytes + (sources.Length * sizeof(long)));
        var upvalues = sources.Length == 0 ? [] : new Cell[sources.Length];
        for (var i = 0; i < upvalues.Length; i++)
            upvalues[i] = sources[i].IsRegister ? (Cell)registers[sources[i].Index].Object! : outer.Upvalues[sources[i].Index];
        return new Closure(prototype, upvalues, outer.Globals);
    }

    private void SetList(in Instruction i, int function)
    {
        var table = (LuaTable)_current.Stack[function].Object!;
        var values = _current.Stack.AsSpan(function + 1, i.B != 0 ? i.B : _top - function - 1);
        table.EnsureArray(i.C + values.Length);
        for (var k = 0; k < values.Length; k++) table.Set(new LuaValue(i.C + k + 1.0), values[k]);
        _meter.Charge(values.Length / 2);
    }

    private void PrepareFor(Span<LuaValue> range)
    {
        ReadOnlySpan<string> names = ["initial value", "limit", "step"];
        for (var i = 0; i < range.Length; i++)
        {
            if (!TryToNumber(range[i], out var number)) throw new LuaException($"'for' {names[i]} must be a number");
            range[i] = number;
        }

        range[0] = range[0].Number - range[2].Number;
    }
}
