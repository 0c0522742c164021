namespace AkkaKv.Lua;

internal sealed partial class FunctionBuilder
{
    /// <summary>The number of list items that a table constructor collects in registers before it stores them.</summary>
    private const int FieldsPerFlush = 50;

    /// <summary>Compiles an expression into a new register.</summary>
    private int Push(Expression expression)
    {
        var register = AllocateRegisters();
        CompileExpression(expression, register);
        return register;
    }

    /// <summary>Compiles an expression to one value in <paramref name="target"/>, which must be the topmost allocated register.</summary>
    private void CompileExpression(Expression expression, int target)
    {
        _line = expression.Line;
        switch (expression)
        {
            case Expression.Constant { Value: var value }:
                if (value.IsNil) Emit(Opcode.LoadNil, target);
                else if (value.Type == LuaType.Boolean) Emit(Opcode.LoadBoolean, target, value.IsTrue ? 1 : 0);
                else Emit(Opcode.LoadConstant, target, 0, AddConstant(value));
                break;
            case Expression.Local { Variable: var variable }:
                Emit(variable.IsCaptured ? Opcode.GetCell : Opcode.Move, target, variable.Register);
                break;
            case Expression.Upvalue upvalue:
                Emit(Opcode.GetUpvalue, target, upvalue.Index);
                break;
            case Expression.Global global:
                Emit(Opcode.GetGlobal, target, 0, AddConstant(global.Name));
                break;
            case Expression.Parenthesized parenthesized:
                CompileExpression(parenthesized.Inner, target);
                break;
            case Expression.Vararg:
                Emit(Opcode.Vararg, target, 2);
                break;
            case Expression.Function function:
                _functions.Add(Build(function.Syntax, _source, _meter));
                Emit(Opcode.Closure, target, 0, _functions.Count - 1);
                break;
            case Expression.Suffixed suffixed:
                CompileSuffixed(suffixed, target, results: 1);
                break;
            case Expression.Table table:
                CompileTable(table, target);
                break;
            case Expression.Unary unary:
                var operand = ToAnyRegister(unary.Operand, target);
                _line = unary.Line;
                Emit(unary.Code, target, operand);
                RecordName(operand, unary.Operand);
                break;
            case Expression.Chain chain:
                CompileChain(chain, chain.Links.Count, target);
                break;
            case Expression.Concat concat:
                CompileConcat(concat, target);
                break;
            case Expression.Logical logical:
                CompileLogical(logical, target);
                break;
        }
    }

    /// <summary>Compiles a call or <c>...</c> so that all its values go to the next register and those above it.</summary>
    private void PushAll(Expression expression)
    {
        var register = AllocateRegisters();
        _line = expression.Line;
        if (expression is Expression.Suffixed suffixed) CompileSuffixed(suffixed, register, results: -1);
        else Emit(Opcode.Vararg, register);
    }

    /// <summary>
    /// Returns an RK operand for an expression. Anything but a constant or a local variable is compiled into <paramref name="target"/>.
    /// </summary>
    private int ToOperand(Expression expression, int target)
    {
        if (expression is not Expression.Constant constant) return ToAnyRegister(expression, target);
        var operand = Instruction.FirstConstant + AddConstant(constant.Value);
        return operand <= ushort.MaxValue ? operand : ToAnyRegister(expression, target);
    }

    /// <summary>Returns an RK operand for an expression, allocating a register if necessary.</summary>
    private int ToOperand(Expression expression)
    {
        var register = AllocateRegisters();
        var operand = ToOperand(expression, register);
        if (operand != register) _freeRegister--;
        return operand;
    }

    private int ToAnyRegister(Expression expression, int target)
    {
        while (expression is Expression.Parenthesized parenthesized) expression = parenthesized.Inner;
        if (expression is Expression.Local { Variable: { IsCaptured: false } variable }) return variable.Register;
        CompileExpression(expression, target);
        return target;
    }

    private void CompileSuffixed(Expression.Suffixed suffixed, int target, int results)
    {
        for (var i = 0; i < suffixed.Suffixes.Count; i++)
        {
            var suffix = suffixed.Suffixes[i];
            if (suffix.Arguments is null || suffix.Key is not null)
            {
                var table = i == 0 ? ToAnyRegister(suffixed.Primary, target) : target;
                _line = suffix.Line;
                if (suffix.Arguments is not null) AllocateRegisters();
                EmitGetField(target, table, suffix);
                RecordName(table, NameOf(suffixed, i));
            }
            else if (i == 0)
            {
                CompileExpression(suffixed.Primary, target);
            }

            if (suffix.Arguments is not null) CompileCall(suffixed, i, target, i == suffixed.Suffixes.Count - 1 ? results : 1);
            _freeRegister = target + 1;
        }
    }

    private void EmitGetField(int target, int table, Suffix suffix)
    {
        if (suffix.Key is Expression.Constant { Value: { Object: LuaString } key })
        {
            Emit(suffix.Arguments is null ? Opcode.GetField : Opcode.Self, target, table, AddConstant(key));
            return;
        }

        var operand = ToOperand(suffix.Key!);
        _line = suffix.Line;
        Emit(Opcode.GetTable, target, table, operand);
    }

    private void CompileCall(Expression.Suffixed suffixed, int index, int target, int results)
    {
        var suffix = suffixed.Suffixes[index];
        var isVariadic = PushList(suffix.Arguments!);
        _line = suffix.Line;
        Emit(Opcode.Call, target, isVariadic ? 0 : _freeRegister - target, results + 1);
        RecordName(
            target, suffix.Key is Expression.Constant { Value.Object: LuaString method } ? ("method", method) : NameOf(suffixed, index));
    }

    /// <summary>
    /// Compiles expressions into consecutive registers. Returns true if the last one produces a variable number of values.
    /// </summary>
    private bool PushList(List<Expression> values)
    {
        for (var i = 0; i < values.Count; i++)
        {
            if (i == values.Count - 1 && values[i].HasMultipleResults)
            {
                PushAll(values[i]);
                return true;
            }

            Push(values[i]);
        }

        return false;
    }

    private void CompileTable(Expression.Table table, int target)
    {
        var fields = table.Items.Count(static item => item.Key is not null);
        var elements = table.Items.Count - fields;
        if (elements > 0 && table.Items[^1] is { Key: null, Value.HasMultipleResults: true }) elements--;
        Emit(Opcode.NewTable, target, Math.Min(fields, ushort.MaxValue), elements);
        var done = 0;
        for (var i = 0; i < table.Items.Count; i++)
        {
            var (key, value) = table.Items[i];
            if (key is not null)
            {
                var firstFree = _freeRegister;
                var keyOperand = ToOperand(key);
                var operand = ToOperand(value);
                _line = value.Line;
                Emit(Opcode.SetTable, target, keyOperand, operand);
                _freeRegister = firstFree;
                continue;
            }

            var isVariadic = i == table.Items.Count - 1 && value.HasMultipleResults;
            if (isVariadic) PushAll(value);
            else Push(value);
            if (isVariadic || _freeRegister - target > FieldsPerFlush) FlushList(target, isVariadic, ref done);
        }

        if (_freeRegister > target + 1) FlushList(target, isVariadic: false, ref done);
    }

    private void FlushList(int target, bool isVariadic, ref int done)
    {
        var count = _freeRegister - target - 1;
        Emit(Opcode.SetList, target, isVariadic ? 0 : count, done);
        done += count;
        _freeRegister = target + 1;
    }

    private void CompileConcat(Expression.Concat concat, int target)
    {
        CompileExpression(concat.Parts[0], target);
        for (var i = 1; i < concat.Parts.Count; i++) Push(concat.Parts[i]);
        _line = concat.Line;
        Emit(Opcode.Concat, target, target, _freeRegister - 1);
        for (var i = 0; i < concat.Parts.Count; i++) RecordName(target + i, concat.Parts[i]);
        _freeRegister = target + 1;
    }

    /// <summary>Compiles the first <paramref name="links"/> operations of a chain.</summary>
    private void CompileChain(Expression.Chain chain, int links, int target)
    {
        var left = ToOperand(chain.First, target);
        for (var i = 0; i < links; i++)
        {
            var link = chain.Links[i];
            var right = ToOperand(link.Right);
            _line = link.Line;
            if (link.Operator.IsComparison())
            {
                EmitComparison(link.Operator, left, right, when: true);
                Emit(Opcode.Jump, 0, 0, 1);
                Emit(Opcode.LoadBoolean, target, 0, 1);
                Emit(Opcode.LoadBoolean, target, 1);
                MarkJumpTarget();
            }
            else
            {
                Emit(link.Operator.ToOpcode(), target, left, right);
                if (i == 0) RecordName(left, chain.First);
                RecordName(right, link.Right);
            }

            _freeRegister = target + 1;
            left = target;
        }
    }

    /// <summary>
    /// Emits a comparison. The next instruction, which must be a jump, is executed if the result equals <paramref name="when"/>.
    /// </summary>
    private void EmitComparison(Operator op, int left, int right, bool when)
    {
        if (op is Operator.Greater or Operator.GreaterOrEqual) (left, right) = (right, left);
        if (op == Operator.NotEqual) when = !when;
        var code = op switch
        {
            Operator.Equal or Operator.NotEqual => Opcode.Equal,
            Operator.Less or Operator.Greater => Opcode.Less,
            _ => Opcode.LessOrEqual,
        };
        Emit(code, when ? 1 : 0, left, right);
    }
}
