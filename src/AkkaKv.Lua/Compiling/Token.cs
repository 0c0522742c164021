namespace AkkaKv.Lua;

/// <summary>
/// The kinds of tokens. A single-character token has its character code as its kind. Keywords are spelled from these names.
/// </summary>
internal enum TokenKind
{
    EndOfSource = 256,
    Name,
    String,
    Number,
    Concat,
    Dots,
    Equal,
    NotEqual,
    LessOrEqual,
    GreaterOrEqual,
    And,
    Break,
    Do,
    Else,
    ElseIf,
    EndKeyword,
    False,
    For,
    Function,
    If,
    In,
    Local,
    Nil,
    Not,
    Or,
    Repeat,
    Return,
    Then,
    True,
    Until,
    While,
}

/// <summary>A token and its position in the source.</summary>
/// <param name="Kind">The kind of token.</param>
/// <param name="Value">The value of a string, name or number.</param>
/// <param name="Line">The one-based line on which the token ends.</param>
/// <param name="Begin">The offset of its first byte.</param>
/// <param name="End">The offset after its last byte.</param>
internal readonly record struct Token(TokenKind Kind, LuaValue Value, int Line, int Begin, int End)
{
    public LuaString Text => (LuaString)Value.Object!;
}
