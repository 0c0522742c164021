using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>Gives the names in an expression their meaning.</summary>
internal interface IExpressionScope
{
    /// <summary>What an error advises for an unknown property.</summary>
    string PropertyAdvice => "name it in LOAD, or in the GROUPBY before";

    /// <summary>True if the <see cref="ConversionFunctions"/> exist. Not so in a definition, which older shards must parse too.</summary>
    bool HasConversions => false;

    /// <summary>Returns the position of a property in the rows; null if there is no such property.</summary>
    int? FindProperty(ReadOnlySpan<byte> name);

    /// <summary>Returns null if there is no such parameter.</summary>
    byte[]? FindParameter(ReadOnlySpan<byte> name);
}

/// <summary>Parses an expression. After a failure it keeps its first error, and is at the end.</summary>
/// <remarks>
/// <code>
/// expression = operand (operator operand)*
/// operand    = number | string | "@" name | "$" name | name "(" [expression ("," expression)*] ")" | "(" expression ")"
///            | ("-" | "+") operand | "!" comparison
/// </code>
/// </remarks>
internal ref struct ExpressionParser
{
    public const int BytesMax = 1024 * 1024;

    /// <summary>The deepest nesting, which bounds the recursion of the parser and of an evaluation.</summary>
    public const int DepthMax = 256;

    private const int NodeBytes = 128;
    private const int NodeCost = 16;
    private const int ComparisonPrecedence = 3;

    /// <summary>An operator comes before those that are its prefix.</summary>
    public static readonly (string Text, Operator Operator, int Precedence)[] Binary =
    [
        ("||", Operator.Or, 1), ("&&", Operator.And, 2),
        ("==", Operator.Equal, 3), ("!=", Operator.NotEqual, 3), ("<=", Operator.LessOrEqual, 3), (">=", Operator.GreaterOrEqual, 3),
        ("<", Operator.Less, 3), (">", Operator.Greater, 3),
        ("+", Operator.Add, 4), ("-", Operator.Subtract, 4),
        ("*", Operator.Multiply, 5), ("/", Operator.Divide, 5), ("%", Operator.Remainder, 5),
        ("^", Operator.Power, 6),
    ];

    private static readonly Constant Invalid = new(Value.Null);

    private readonly ReadOnlySpan<byte> _text;
    private readonly IExpressionScope _scope;
    private readonly WorkBudget _budget;
    private int _at;
    private string? _error;

    private ExpressionParser(ReadOnlySpan<byte> text, IExpressionScope scope, WorkBudget budget)
    {
        _text = text;
        (_scope, _budget) = (scope, budget);
    }

    /// <summary>Returns the error reply, or null.</summary>
    public static string? Parse(ReadOnlySpan<byte> text, IExpressionScope scope, WorkBudget budget, out Expression expression)
    {
        expression = Invalid;
        if (text.Length > BytesMax) return Errors.TooLong("expression", BytesMax);
        if (!budget.Visit(text.Length) || !budget.Allocate(text.Length)) return null;
        var parser = new ExpressionParser(text, scope, budget);
        expression = parser.ReadExpression(depth: 0);
        if (parser.Peek() >= 0) parser.Expected("an operator");
        return parser._error;
    }

    private Expression ReadExpression(int depth, int precedenceMin = 0)
    {
        var first = ReadOperand(depth);
        List<(Operator, Expression)>? rest = null;
        while (PeekOperator() is { } next && next.Precedence >= precedenceMin)
        {
            _at += next.Text.Length;
            var bindsLeft = next.Operator != Operator.Power;
            (rest ??= []).Add((next.Operator, ReadExpression(depth + 1, next.Precedence + (bindsLeft ? 1 : 0))));
        }

        return rest is null ? first : new OperatorChain(first, [.. rest]);
    }

    private Expression ReadOperand(int depth)
    {
        var (next, start) = (Peek(), _at);
        if (depth > DepthMax) return Fail(start, "Syntax error", $"the expression has more than {DepthMax} levels");
        if (!_budget.Visit(NodeCost) || !_budget.Allocate(NodeBytes)) return Fail(start, "Syntax error", "the expression is too large");
        if (TryTake('!')) return new Negation(ReadExpression(depth + 1, ComparisonPrecedence));
        if (TryTake('-') || TryTake('+'))
            return new OperatorChain(new Constant(Value.Of(next == '-' ? -1 : 1)), [(Operator.Multiply, ReadOperand(depth + 1))]);
        if (TryTake('@') || TryTake('$')) return ReadReference(start, isProperty: next == '@');
        if (TryTake('"') || TryTake('\'')) return ReadString(start);
        if (next is '.' or (>= '0' and <= '9')) return ReadNumber(start);
        if (!TryTake('(')) return ReadWord(start, depth);
        var inner = ReadExpression(depth + 1);
        return TryTake(')') ? inner : Expected("')'");
    }

    private Expression ReadReference(int start, bool isProperty)
    {
        var name = TakeName();
        if (name.Length == 0) return Expected("a name");
        if (!isProperty)
        {
            return _scope.FindParameter(name) is { } value
                ? new Constant(Value.Of(value))
                : Fail(start, $"No such parameter `{BoundedText.Quote(name)}`", "pass it in PARAMS");
        }

        return _scope.FindProperty(name) is { } column
            ? new Property(column)
            : Fail(start, $"Property `{BoundedText.Quote(name)}` not loaded nor in pipeline", _scope.PropertyAdvice);
    }

    private Constant ReadString(int start)
    {
        var text = new List<byte>();
        for (; _at < _text.Length && _text[_at] != _text[start]; _at++)
        {
            // As in Redis, a backslash before a letter or a digit is an ordinary character.
            if (_text[_at..] is [(byte)'\\', < 0x80 and var escaped, ..] && !char.IsAsciiLetterOrDigit((char)escaped)) _at++;
            text.Add(_text[_at]);
        }

        return TryTake((char)_text[start]) ? new Constant(Value.Of([.. text])) : Fail(start, "Syntax error", "the string has no end");
    }

    private Constant ReadNumber(int start)
    {
        while (_at < _text.Length && (char.IsAsciiLetterOrDigit((char)_text[_at]) || _text[_at] == '.'
            || (_text[_at] is (byte)'+' or (byte)'-' && _text[_at - 1] is (byte)'e' or (byte)'E')))
        {
            _at++;
        }

        return FloatText.TryParseDecimal(_text[start.._at], out var number)
            ? new Constant(Value.Of(number))
            : Fail(start, "Syntax error", $"'{BoundedText.Quote(_text[start.._at])}' is not a number");
    }

    private Expression ReadWord(int start, int depth)
    {
        var name = TakeName();
        if (name.Length == 0) return Expected("a value");
        if (TryTake('(')) return ReadCall(start, name, depth);
        if (Ascii.EqualsIgnoreCase(name, "inf"u8)) return new Constant(Value.Of(double.PositiveInfinity));
        return Ascii.EqualsIgnoreCase(name, "null"u8)
            ? new Constant(Value.Null)
            : Fail(start, $"Unknown symbol '{BoundedText.Quote(name)}'", "a property begins with @, and a string needs quotes");
    }

    private Expression ReadCall(int start, byte[] name, int depth)
    {
        var (function, arguments) = (Function.Find(name, _scope.HasConversions), new List<Expression>());
        if (function is null && !Ascii.EqualsIgnoreCase(name, "case"u8))
            return Fail(start, $"Unknown function name '{BoundedText.Quote(name)}'", "there is no such function");
        while (!TryTake(')'))
        {
            if (arguments.Count > 0 && !TryTake(',')) return Expected("',' or ')'");
            arguments.Add(ReadExpression(depth + 1));
        }

        var (min, max) = function is null ? (3, 3) : (function.ArgumentsMin, function.ArgumentsMax);
        if (arguments.Count >= min && arguments.Count <= max)
            return function is null ? new Choice(arguments[0], arguments[1], arguments[2]) : new Call(function, [.. arguments]);
        var expected = min == max ? $"{min}" : arguments.Count < min ? $"at least {min}" : $"at most {max}";
        return Fail(start, $"Invalid arguments for function '{BoundedText.Quote(name)}'", $"expected {expected}, got {arguments.Count}");
    }

    /// <summary>A backslash makes any character part of a name.</summary>
    private byte[] TakeName()
    {
        var name = new List<byte>();
        while (_at < _text.Length)
        {
            if (_text[_at..] is [(byte)'\\', _, ..]) _at++;
            else if (!char.IsAsciiLetterOrDigit((char)_text[_at]) && _text[_at] < 0x80 && !"_.$"u8.Contains(_text[_at])) break;
            name.Add(_text[_at++]);
        }

        return [.. name];
    }

    /// <summary>Skips whitespace, and returns the next byte; -1 at the end.</summary>
    private int Peek()
    {
        while (_at < _text.Length && FloatText.Whitespace.Contains(_text[_at])) _at++;
        return _at < _text.Length ? _text[_at] : -1;
    }

    private bool TryTake(char expected)
    {
        if (Peek() != expected) return false;
        _at++;
        return true;
    }

    private (string Text, Operator Operator, int Precedence)? PeekOperator()
    {
        var next = Peek();
        foreach (var one in Binary)
            if (next == one.Text[0] && Ascii.Equals(_text[_at..Math.Min(_text.Length, _at + one.Text.Length)], one.Text)) return one;
        return null;
    }

    private Constant Expected(string what) => Fail(_at, "Syntax error", $"expected {what}");

    private Constant Fail(int offset, string problem, string advice)
    {
        _error ??= $"{problem} at offset {offset}: {advice}";
        _at = _text.Length;
        return Invalid;
    }
}
