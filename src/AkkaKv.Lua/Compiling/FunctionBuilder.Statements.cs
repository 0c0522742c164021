using System.Diagnostics;

namespace AkkaKv.Lua;

internal sealed partial class FunctionBuilder
{
    private void CompileBlock(List<Statement> statements)
    {
        var firstFree = _freeRegister;
        foreach (var statement in statements) CompileStatement(statement);
        _freeRegister = firstFree;
    }

    private void CompileLoopBody(List<Statement> body, Action? end = null)
    {
        var outer = _breaks;
        _breaks = [];
        CompileBlock(body);
        end?.Invoke();
        PatchJumps(_breaks);
        _breaks = outer;
    }

    private void CompileStatement(Statement statement)
    {
        _line = statement.Line;
        switch (statement)
        {
            case Statement.Local local:
                var first = PushExactly(local.Values, local.Variables.Count);
                for (var i = 0; i < local.Variables.Count; i++) BindVariable(local.Variables[i], first + i);
                break;
            case Statement.LocalFunction local:
                CompileLocalFunction(local);
                break;
            case Statement.Assign { Targets: [var target], Values: [var value] }:
                CompileAssignment(target, value);
                break;
            case Statement.Assign assign:
                CompileMultipleAssignment(assign);
                break;
            case Statement.Call call:
                CompileSuffixed(call.Expression, AllocateRegisters(), results: 0);
                _freeRegister--;
                break;
            case Statement.Do inner:
                CompileBlock(inner.Body);
                break;
            case Statement.While loop:
                var begin = MarkJumpTarget();
                var exits = new List<int>();
                JumpIf(loop.Condition, false, exits);
                CompileLoopBody(loop.Body, () => EmitJumpTo(begin));
                PatchJumps(exits);
                break;
            case Statement.Repeat loop:
                CompileRepeat(loop);
                break;
            case Statement.If conditional:
                CompileIf(conditional);
                break;
            case Statement.NumericFor loop:
                CompileNumericFor(loop);
                break;
            case Statement.GenericFor loop:
                CompileGenericFor(loop);
                break;
            case Statement.Return result:
                CompileReturn(result.Values);
                break;
            case Statement.Break:
                EmitJump(_breaks);
                break;
            default:
                throw new UnreachableException(statement.GetType().Name);
        }
    }

    /// <summary>
    /// Adjusts a list of expressions to <paramref name="count"/> registers: extra values are evaluated and discarded, and missing values
    /// are nil.
    /// </summary>
    private int PushExactly(List<Expression> values, int count)
    {
        var first = _freeRegister;
        for (var i = 0; i < values.Count; i++)
        {
            var missing = count - i;
            if (i == values.Count - 1 && missing > 1 && values[i].HasMultipleResults)
            {
                var register = AllocateRegisters();
                if (values[i] is Expression.Suffixed suffixed) CompileSuffixed(suffixed, register, missing);
                else Emit(Opcode.Vararg, register, missing + 1);
                AllocateRegisters(missing - 1);
                return first;
            }

            Push(values[i]);
            if (missing <= 0) _freeRegister--;
        }

        if (values.Count < count) Emit(Opcode.LoadNil, AllocateRegisters(count - values.Count), count - values.Count - 1);
        return first;
    }

    private void CompileLocalFunction(Statement.LocalFunction local)
    {
        var register = AllocateRegisters();
        if (local.Variable.IsCaptured) Emit(Opcode.LoadNil, register);
        BindVariable(local.Variable, register);
        var function = new Expression.Function(local.Line, local.Function);
        if (local.Variable.IsCaptured)
        {
            Emit(Opcode.SetCell, register, 0, Push(function));
            _freeRegister--;
        }
        else
        {
            CompileExpression(function, register);
        }
    }

    private void CompileAssignment(Expression target, Expression value)
    {
        var firstFree = _freeRegister;
        if (target is Expression.Local { Variable: { IsCaptured: false } variable })
        {
            var register = Push(value);
            if (!TryRetarget(register, variable.Register)) Emit(Opcode.Move, variable.Register, register);
        }
        else if (target is Expression.Suffixed suffixed)
        {
            var (table, key) = CompileIndexedTarget(suffixed, copyLocals: false);
            Store(suffixed, table, key, ToOperand(value));
        }
        else
        {
            Store(target, 0, 0, ToOperand(value));
        }

        _freeRegister = firstFree;
    }

    /// <summary>Compiles a multiple assignment. All targets and values are evaluated before the first target is written.</summary>
    private void CompileMultipleAssignment(Statement.Assign assign)
    {
        var firstFree = _freeRegister;
        var targets = assign.Targets.ConvertAll(
            target => target is Expression.Suffixed suffixed ? CompileIndexedTarget(suffixed, copyLocals: true) : default);
        var values = PushExactly(assign.Values, assign.Targets.Count);
        for (var i = targets.Count - 1; i >= 0; i--) Store(assign.Targets[i], targets[i].Table, targets[i].Key, values + i);
        _freeRegister = firstFree;
    }

    /// <summary>Returns the table and key operands of an indexed assignment target.</summary>
    /// <param name="suffixed">The target.</param>
    /// <param name="copyLocals">Whether to copy local variables to temporaries, because the same statement may assign to them.</param>
    private (int Table, int Key) CompileIndexedTarget(Expression.Suffixed suffixed, bool copyLocals)
    {
        var table = suffixed.Suffixes.Count == 1 ? suffixed.Primary : suffixed with { Suffixes = suffixed.Suffixes[..^1] };
        var key = suffixed.Suffixes[^1].Key!;
        if (copyLocals) return (Push(table), key is Expression.Constant ? ToOperand(key) : Push(key));
        var register = AllocateRegisters();
        var tableRegister = ToAnyRegister(table, register);
        if (tableRegister != register) _freeRegister--;
        return (tableRegister, ToOperand(key));
    }

    private void Store(Expression target, int table, int key, int value)
    {
        _line = target.Line;
        switch (target)
        {
            case Expression.Local { Variable: { IsCaptured: true } variable }:
                Emit(Opcode.SetCell, variable.Register, 0, value);
                break;
            case Expression.Local { Variable: var variable }:
                Emit(Opcode.Move, variable.Register, value);
                break;
            case Expression.Upvalue upvalue:
                Emit(Opcode.SetUpvalue, 0, upvalue.Index, value);
                break;
            case Expression.Global global:
                Emit(Opcode.SetGlobal, 0, value, AddConstant(global.Name));
                break;
            case Expression.Suffixed suffixed:
                _line = suffixed.Suffixes[^1].Line;
                Emit(Opcode.SetTable, table, key, value);
                RecordName(table, NameOf(suffixed, suffixed.Suffixes.Count - 1));
                break;
        }
    }

    private void CompileIf(Statement.If statement)
    {
        var ends = new List<int>();
        for (var i = 0; i < statement.Clauses.Count; i++)
        {
            var next = new List<int>();
            JumpIf(statement.Clauses[i].Condition, false, next);
            CompileBlock(statement.Clauses[i].Body);
            if (i < statement.Clauses.Count - 1 || statement.Else is not null) EmitJump(ends);
            PatchJumps(next);
        }

        if (statement.Else is not null) CompileBlock(statement.Else);
        PatchJumps(ends);
    }

    /// <summary>Compiles <c>repeat</c>. The condition can see the local variables of the body.</summary>
    private void CompileRepeat(Statement.Repeat loop)
    {
        var firstFree = _freeRegister;
        var begin = MarkJumpTarget();
        var outer = _breaks;
        _breaks = [];
        foreach (var statement in loop.Body) CompileStatement(statement);
        var backJumps = new List<int>();
        JumpIf(loop.Condition, false, backJumps);
        PatchJumps(backJumps, begin);
        PatchJumps(_breaks);
        _breaks = outer;
        _freeRegister = firstFree;
    }

    private void CompileNumericFor(Statement.NumericFor loop)
    {
        var first = _freeRegister;
        foreach (var bound in loop.Range) Push(bound);
        _line = loop.Line;
        var begin = Emit(Opcode.ForPrepare, first);
        var variable = AllocateRegisters();
        MarkJumpTarget();
        BindVariable(loop.Variable, variable);
        CompileLoopBody(loop.Body, () =>
        {
            PatchJumps([begin]);
            _line = loop.Line;
            Emit(Opcode.ForLoop, first, 0, begin - _code.Count);
        });
        _freeRegister = first;
    }

    private void CompileGenericFor(Statement.GenericFor loop)
    {
        var first = PushExactly(loop.Values, 3);
        EnsureRegisters(3); // The iterator is called in the registers above the loop's control variables.
        var begin = new List<int>();
        EmitJump(begin);
        var variables = AllocateRegisters(loop.Variables.Count);
        var body = MarkJumpTarget();
        for (var i = 0; i < loop.Variables.Count; i++) BindVariable(loop.Variables[i], variables + i);
        CompileLoopBody(loop.Body, () =>
        {
            PatchJumps(begin);
            _line = loop.Line;
            Emit(Opcode.ForCall, first, 0, loop.Variables.Count);
            Emit(Opcode.ForTest, first, 0, body - _code.Count - 1);
        });
        _freeRegister = first;
    }

    private void CompileReturn(List<Expression> values)
    {
        var firstFree = _freeRegister;
        if (values is [Expression.Local { Variable: { IsCaptured: false } variable }])
        {
            Emit(Opcode.Return, variable.Register, 2);
            return;
        }

        if (values is [Expression.Suffixed { IsCall: true } suffixed])
        {
            CompileSuffixed(suffixed, AllocateRegisters(), results: -1);
            var call = _code[^1];
            _code[^1] = new Instruction(Opcode.TailCall, call.A, call.B, 0);
        }
        else
        {
            var isVariadic = PushList(values);
            Emit(Opcode.Return, firstFree, isVariadic ? 0 : _freeRegister - firstFree + 1);
        }

        _freeRegister = firstFree;
    }
}
