namespace AkkaKv.Core.Search.VectorSets.Filtering;

/// <summary>The binary operators come last, in the order of their precedence.</summary>
internal enum FilterTokenKind : byte
{
    Constant,
    Selector,
    Open,
    Close,
    Not,
    Or,
    And,
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    In,
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
    Power,
}

/// <summary>A token of a filter, and a step of its evaluation.</summary>
/// <param name="Value">The constant.</param>
/// <param name="NameIndex">The index in <see cref="FilterLexer.Names"/> of the name that a selector reads.</param>
internal readonly record struct FilterToken(FilterTokenKind Kind, FilterValue Value = default, int NameIndex = 0)
{
    public bool IsBinary => Kind >= FilterTokenKind.Or;

    public bool EndsOperand => Kind is FilterTokenKind.Constant or FilterTokenKind.Selector or FilterTokenKind.Close;

    /// <summary>An operator with a higher precedence binds more tightly. That of a parenthesis is 0.</summary>
    public int Precedence => Kind switch
    {
        FilterTokenKind.Not => 7,
        FilterTokenKind.Power => 6,
        >= FilterTokenKind.Multiply => 5,
        >= FilterTokenKind.Add => 4,
        >= FilterTokenKind.Equal => 3,
        FilterTokenKind.And => 2,
        FilterTokenKind.Or => 1,
        _ => 0,
    };
}
