namespace AkkaKv.Lua;

/// <summary>Compiles conditions to jumps instead of values.</summary>
internal sealed partial class FunctionBuilder
{
    /// <summary>Emits code that jumps if the condition evaluates to <paramref name="when"/>, and otherwise falls through.</summary>
    private void JumpIf(Expression condition, bool when, List<int> jumps)
    {
        var firstFree = _freeRegister;
        _line = condition.Line;
        switch (condition)
        {
            case Expression.Parenthesized parenthesized:
                JumpIf(parenthesized.Inner, when, jumps);
                break;
            case Expression.Constant constant:
                if (constant.Value.IsTrue == when) EmitJump(jumps);
                break;
            case Expression.Unary { Code: Opcode.Not } not:
                JumpIf(not.Operand, !when, jumps);
                break;
            case Expression.Logical logical when logical.IsAnd != when:
                foreach (var part in logical.Parts) JumpIf(part, when, jumps);
                break;
            case Expression.Logical logical:
                var skip = new List<int>();
                for (var i = 0; i < logical.Parts.Count - 1; i++) JumpIf(logical.Parts[i], !when, skip);
                JumpIf(logical.Parts[^1], when, jumps);
                PatchJumps(skip);
                break;
            case Expression.Chain { Links: [.., var last] } chain when last.Operator.IsComparison():
                var left = AllocateRegisters();
                if (chain.Links.Count == 1) left = ToOperand(chain.First, left);
                else CompileChain(chain, chain.Links.Count - 1, left);
                var right = ToOperand(last.Right);
                _line = last.Line;
                EmitComparison(last.Operator, left, right, when);
                EmitJump(jumps);
                break;
            default:
                Emit(Opcode.Test, when ? 1 : 0, ToAnyRegister(condition, AllocateRegisters()));
                EmitJump(jumps);
                break;
        }

        _freeRegister = firstFree;
    }

    /// <summary>Compiles <c>and</c> and <c>or</c>, whose value is that of the deciding operand.</summary>
    private void CompileLogical(Expression.Logical logical, int target)
    {
        var decided = new List<int>();
        for (var i = 0; i < logical.Parts.Count - 1; i++)
        {
            var skip = new List<int>();
            var part = logical.Parts[i];
            if (part is Expression.Logical { IsAnd: true } inner && !logical.IsAnd)
            {
                // In "a and b or c", a false a leads straight to c, so its value is not needed.
                for (var k = 0; k < inner.Parts.Count - 1; k++) JumpIf(inner.Parts[k], false, skip);
                part = inner.Parts[^1];
            }

            CompileExpression(part, target);
            Emit(Opcode.Test, logical.IsAnd ? 0 : 1, target);
            EmitJump(decided);
            PatchJumps(skip);
        }

        CompileExpression(logical.Parts[^1], target);
        PatchJumps(decided);
    }
}
