using AkkaKv.Core.Operations;
using AkkaKv.Lua;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>The binary operators. Comparisons come before arithmetic.</summary>
internal enum Operator
{
    Or,
    And,
    Equal,
    NotEqual,
    LessOrEqual,
    GreaterOrEqual,
    Less,
    Greater,
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
    Power,
}

/// <summary>Compares and calculates. A string counts as the number that it spells, unless it is compared with another string.</summary>
internal static class Operators
{
    /// <summary>Computing a remainder takes a step for each binary digit of the quotient.</summary>
    private const int DigitsPerElement = 8;

    /// <summary>Applies any operator but the logical ones, which may skip their second operand.</summary>
    public static Value Apply(Operator operation, in Value left, in Value right, Evaluation evaluation)
    {
        var isComparison = operation < Operator.Add;
        if (evaluation.Lacks(left) || evaluation.Lacks(right)) return isComparison ? Value.Of(false) : evaluation.FailForAbsence();
        if (left.IsNull || right.IsNull)
        {
            // An absent property equals NULL, and fails every comparison with a value.
            var isAbsent = left.Kind == ValueKind.Missing || right.Kind == ValueKind.Missing;
            var holds = left.IsNull == right.IsNull ? operation == Operator.Equal : operation == Operator.NotEqual && !isAbsent;
            return isComparison ? Value.Of(holds) : Value.Null;
        }

        if (isComparison && left.Kind == right.Kind && left.Kind != ValueKind.Number)
            return Value.Of(evaluation.Budget.Compare(left.Size) && Holds(operation, Value.Compare(left, right), 0));
        if (evaluation.NumberOf(left) is { } one && evaluation.NumberOf(right) is { } other)
            return isComparison ? Value.Of(Holds(operation, one, other)) : Value.Of(Calculate(operation, one, other, evaluation.Budget));
        if (operation is Operator.Equal or Operator.NotEqual) return Value.Of(operation == Operator.NotEqual);
        return evaluation.FailToConvert(evaluation.NumberOf(left) is null ? left : right);
    }

    private static bool Holds(Operator comparison, double left, double right) => comparison switch
    {
        Operator.Equal => left == right,
        Operator.NotEqual => left != right,
        Operator.LessOrEqual => left <= right,
        Operator.GreaterOrEqual => left >= right,
        Operator.Less => left < right,
        _ => left > right,
    };

    /// <summary>As in Redis 7, a division by zero is not a number.</summary>
    private static double Calculate(Operator operation, double left, double right, WorkBudget budget) => operation switch
    {
        Operator.Add => left + right,
        Operator.Subtract => left - right,
        Operator.Multiply => left * right,
        Operator.Divide => right == 0 ? double.NaN : left / right,
        Operator.Remainder => budget.Visit(1 + (DigitsOfQuotient(left, right) / DigitsPerElement)) ? left % right : 0,
        _ => budget.Visit(2 * NumberFunctions.PreciseCost) ? PreciseMath.Power(left, right) : 0,
    };

    private static int DigitsOfQuotient(double left, double right) =>
        double.IsFinite(left) && right != 0 && Math.Abs(left) > Math.Abs(right) ? Math.ILogB(left) - Math.ILogB(right) : 0;
}
