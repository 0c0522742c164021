namespace AkkaKv.Lua;

/// <summary>
/// Generates the bytecode of one function. Local variables occupy the lowest registers in declaration order. Above them is a stack of
/// temporaries, whose first free register is <see cref="_freeRegister"/>. A value is always computed in the topmost allocated register, so
/// that a called function and its arguments are in consecutive registers.
/// </summary>
internal sealed partial class FunctionBuilder
{
    private const int RegistersMax = 250;

    private readonly FunctionSyntax _function;
    private readonly string _source;
    private readonly Meter _meter;
    private readonly List<Instruction> _code = [];
    private readonly List<int> _lines = [];
    private readonly List<OperandName> _names = [];
    private readonly List<LuaValue> _constants = [];
    private readonly LuaTable _constantIndexes;
    private readonly List<Prototype> _functions = [];
    private List<int> _breaks = [];
    private int _freeRegister;
    private int _registerCount = 2;
    private int _line;

    /// <summary>The pc of the last jump target. That instruction can be reached from elsewhere than the one before it.</summary>
    private int _lastTarget;

    private FunctionBuilder(FunctionSyntax function, string source, Meter meter)
    {
        _function = function;
        _source = source;
        _meter = meter;
        _constantIndexes = new LuaTable(meter, 0, 0);
    }

    public static Prototype Build(FunctionSyntax function, string source, Meter meter) =>
        new FunctionBuilder(function, source, meter).Build();

    private Prototype Build()
    {
        _line = _function.Line;
        foreach (var parameter in _function.Parameters) BindVariable(parameter, AllocateRegisters());
        var table = _function.ArgumentTable is { IsUsed: true } variable ? variable : null;
        if (table is not null)
        {
            var register = AllocateRegisters();
            if (_function.UsesVararg) Emit(Opcode.LoadNil, register);
            BindVariable(table, register);
        }

        CompileBlock(_function.Body);
        _line = _function.LastLine;
        Emit(Opcode.Return, 0, 1);
        return new Prototype
        {
            Mark = _meter.NewMark,
            Code = [.. _code],
            Constants = [.. _constants],
            Functions = [.. _functions],
            Upvalues = CompleteUpvalues(),
            Lines = [.. _lines],
            OperandNames = [.. _names],
            Source = _source,
            ParameterCount = _function.Parameters.Count,
            RegisterCount = _registerCount,
            IsVararg = _function.IsVararg,
            HasArgumentTable = table is not null && !_function.UsesVararg,
        };
    }

    private UpvalueDescriptor[] CompleteUpvalues()
    {
        var next = 0;
        foreach (ref var upvalue in _function.Upvalues.AsSpan())
        {
            if (upvalue.IsRegister) upvalue = upvalue with { Index = (byte)_function.CapturedLocals[next++].Register };
        }

        return _function.Upvalues;
    }

    /// <summary>Binds a variable to a register. A captured variable is moved into a cell in that register.</summary>
    private void BindVariable(Variable variable, int register)
    {
        variable.Register = register;
        if (variable.IsCaptured) Emit(Opcode.NewCell, register);
    }

    private int AllocateRegisters(int count = 1)
    {
        var first = _freeRegister;
        _freeRegister += count;
        EnsureRegisters(0);
        return first;
    }

    /// <summary>Ensures that the frame has <paramref name="count"/> registers above the allocated ones.</summary>
    private void EnsureRegisters(int count)
    {
        _registerCount = Math.Max(_registerCount, _freeRegister + count);
        if (_registerCount > RegistersMax) throw new LuaException((LuaValue)$"{_source}:{_line}: function or expression too complex");
    }

    private int Emit(Opcode code, int a, int b = 0, int c = 0)
    {
        _code.Add(new Instruction(code, a, b, c));
        _lines.Add(_line);
        return _code.Count - 1;
    }

    private void EmitJump(List<int> jumps) => jumps.Add(Emit(Opcode.Jump, 0));

    private void EmitJumpTo(int target) => Emit(Opcode.Jump, 0, 0, target - _code.Count - 1);

    private int MarkJumpTarget() => _lastTarget = _code.Count;

    /// <summary>Patches jumps to target the next instruction.</summary>
    private void PatchJumps(List<int> jumps)
    {
        if (jumps.Count > 0) PatchJumps(jumps, MarkJumpTarget());
    }

    private void PatchJumps(List<int> jumps, int target)
    {
        foreach (var jump in jumps) _code[jump] = _code[jump] with { C = target - jump - 1 };
    }

    /// <summary>Changes the destination register of the last instruction, if that instruction alone produces the value.</summary>
    private bool TryRetarget(int from, int to)
    {
        if (_lastTarget == _code.Count) return false;
        var last = _code[^1];
        var producesOneValue = last.Code switch
        {
            Opcode.LoadNil => last.B == 0,
            Opcode.LoadBoolean => last.C == 0,
            Opcode.Move or Opcode.LoadConstant or Opcode.GetCell or Opcode.Closure or Opcode.NewTable => true,
            Opcode.GetUpvalue or Opcode.GetGlobal or Opcode.GetTable or Opcode.GetField => true,
            >= Opcode.Add and <= Opcode.Concat => true,
            _ => false,
        };
        if (!producesOneValue || last.A != from) return false;
        _code[^1] = last with { A = (byte)to };
        return true;
    }

    private int AddConstant(in LuaValue value)
    {
        // Nil cannot be a table key, so the table itself stands in for it. NaN never occurs as a constant.
        var key = value.IsNil ? new LuaValue((object)_constantIndexes) : value;
        if (_constantIndexes.Get(key) is { IsNil: false } known) return (int)known.Number;
        _constants.Add(value);
        _constantIndexes.Set(key, new LuaValue(_constants.Count - 1.0));
        return _constants.Count - 1;
    }

    /// <summary>Records the source name of an operand of the last instruction, for error messages.</summary>
    private void RecordName(int operand, Expression expression) => RecordName(operand, NameOf(expression));

    private void RecordName(int operand, (string Kind, LuaString Name)? name)
    {
        if (name is { } known) _names.Add(new OperandName(_code.Count - 1, operand, known.Kind, known.Name));
    }

    private static (string Kind, LuaString Name)? NameOf(Expression expression) => expression switch
    {
        Expression.Local local => ("local", local.Variable.Name),
        Expression.Upvalue upvalue => ("upvalue", upvalue.Name),
        Expression.Global global => ("global", global.Name),
        Expression.Parenthesized parenthesized => NameOf(parenthesized.Inner),
        Expression.Suffixed suffixed => NameOf(suffixed, suffixed.Suffixes.Count),
        _ => null,
    };

    /// <summary>Returns the source name of the value that the first <paramref name="count"/> suffixes of an expression produce.</summary>
    private static (string Kind, LuaString Name)? NameOf(Expression.Suffixed suffixed, int count)
    {
        if (count == 0) return NameOf(suffixed.Primary);
        var last = suffixed.Suffixes[count - 1];
        return last.Arguments is null && last.Key is Expression.Constant { Value.Object: LuaString name } ? ("field", name) : null;
    }
}
