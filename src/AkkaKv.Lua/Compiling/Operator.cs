namespace AkkaKv.Lua;

internal enum Operator
{
    Or,
    And,
    Less,
    Greater,
    LessOrEqual,
    GreaterOrEqual,
    NotEqual,
    Equal,
    Concat,
    Add,
    Subtract,
    Multiply,
    Divide,
    Modulo,
    Power,
}

internal static class Operators
{
    /// <summary>The priority of the unary operators <c>not</c>, <c>#</c> and <c>-</c>.</summary>
    public const int UnaryPriority = 8;

    public static bool TryGet(TokenKind kind, out Operator found)
    {
        found = kind switch
        {
            TokenKind.Or => Operator.Or,
            TokenKind.And => Operator.And,
            (TokenKind)'<' => Operator.Less,
            (TokenKind)'>' => Operator.Greater,
            TokenKind.LessOrEqual => Operator.LessOrEqual,
            TokenKind.GreaterOrEqual => Operator.GreaterOrEqual,
            TokenKind.NotEqual => Operator.NotEqual,
            TokenKind.Equal => Operator.Equal,
            TokenKind.Concat => Operator.Concat,
            (TokenKind)'+' => Operator.Add,
            (TokenKind)'-' => Operator.Subtract,
            (TokenKind)'*' => Operator.Multiply,
            (TokenKind)'/' => Operator.Divide,
            (TokenKind)'%' => Operator.Modulo,
            (TokenKind)'^' => Operator.Power,
            _ => (Operator)(-1),
        };
        return found >= 0;
    }

    /// <summary>Returns the left and right priority of a binary operator. A higher left priority makes it right-associative.</summary>
    public static (int Left, int Right) Priority(this Operator op) => op switch
    {
        Operator.Or => (1, 1),
        Operator.And => (2, 2),
        <= Operator.Equal => (3, 3),
        Operator.Concat => (5, 4),
        Operator.Add or Operator.Subtract => (6, 6),
        Operator.Power => (10, 9),
        _ => (7, 7),
    };

    public static bool IsComparison(this Operator op) => op is >= Operator.Less and <= Operator.Equal;

    public static Opcode ToOpcode(this Operator op) => op switch
    {
        Operator.Add => Opcode.Add,
        Operator.Subtract => Opcode.Subtract,
        Operator.Multiply => Opcode.Multiply,
        Operator.Divide => Opcode.Divide,
        Operator.Modulo => Opcode.Modulo,
        Operator.Power => Opcode.Power,
        _ => throw new ArgumentOutOfRangeException(nameof(op)),
    };
}
