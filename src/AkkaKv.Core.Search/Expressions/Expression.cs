using System.Runtime.CompilerServices;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>A parsed expression. It is immutable.</summary>
internal abstract class Expression
{
    /// <param name="row">The properties, at the positions that the <see cref="IExpressionScope"/> has given them.</param>
    public abstract Value Evaluate(Value[] row, Evaluation evaluation);
}

internal sealed class Constant(Value value) : Expression
{
    public override Value Evaluate(Value[] row, Evaluation evaluation) => value;
}

internal sealed class Property(int column) : Expression
{
    public override Value Evaluate(Value[] row, Evaluation evaluation) => row[column];
}

internal sealed class Negation(Expression operand) : Expression
{
    public override Value Evaluate(Value[] row, Evaluation evaluation)
    {
        if (!evaluation.Budget.Visit(1)) return Value.Of(false);
        var value = operand.Evaluate(row, evaluation);
        return evaluation.Lacks(value) ? evaluation.FailForAbsence() : Value.Of(!value.IsTrue);
    }
}

/// <summary>Binary operators that are applied from left to right. A long sum or disjunction is one node, and needs no recursion.</summary>
internal sealed class OperatorChain(Expression first, (Operator Operator, Expression Operand)[] rest) : Expression
{
    public override Value Evaluate(Value[] row, Evaluation evaluation)
    {
        var value = first.Evaluate(row, evaluation);
        foreach (var (next, operand) in rest)
        {
            if (!evaluation.Budget.Visit(1) || evaluation.IsStopped) break;
            value = next switch
            {
                Operator.And => Value.Of(value.IsTrue && operand.Evaluate(row, evaluation).IsTrue),
                Operator.Or => Value.Of(value.IsTrue || operand.Evaluate(row, evaluation).IsTrue),
                < Operator.Add when evaluation.Lacks(value) => Value.Of(false), // The other operand is skipped, and cannot fail.
                _ => Operators.Apply(next, value, operand.Evaluate(row, evaluation), evaluation),
            };
        }

        return value;
    }
}

/// <summary>The function <c>case</c>, which evaluates only the argument that it returns.</summary>
internal sealed class Choice(Expression condition, Expression ifTrue, Expression ifFalse) : Expression
{
    public override Value Evaluate(Value[] row, Evaluation evaluation)
    {
        var value = evaluation.Budget.Visit(1) ? condition.Evaluate(row, evaluation) : Value.Null;
        return evaluation.Lacks(value) ? value : (value.IsTrue ? ifTrue : ifFalse).Evaluate(row, evaluation);
    }
}

internal sealed class Call(Function function, Expression[] arguments) : Expression
{
    private const int FewArguments = 4;

    public override Value Evaluate(Value[] row, Evaluation evaluation)
    {
        if (!evaluation.Budget.Visit(function.Cost + arguments.Length)) return default;
        var few = default(FewValues);
        var values = arguments.Length <= FewArguments ? few[..arguments.Length] : new Value[arguments.Length].AsSpan();
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = arguments[i].Evaluate(row, evaluation);
            if (evaluation.Lacks(values[i]) && function.Name != Function.Exists) return evaluation.FailForAbsence();
        }

        for (var i = 0; i < Math.Min(values.Length, function.Parameters.Length); i++)
        {
            var (parameter, kind) = (function.Parameters[i], values[i].Kind);
            if (parameter != Function.Any && values[i].IsNull) return Value.Null;
            if (parameter == Function.Text && kind != ValueKind.Text)
                return evaluation.Fail($"Invalid type for argument {i + 1} in function '{function.Name}': expected a string");
        }

        return evaluation.IsStopped ? default : function.Body(values, evaluation);
    }

    [InlineArray(FewArguments)]
    private struct FewValues
    {
        private Value _first;
    }
}
