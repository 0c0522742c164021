using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.VectorSets.Filtering;

/// <summary>Parses the FILTER of VSIM, by bringing its tokens into postfix order.</summary>
/// <remarks>
/// <code>
/// expression = operand (operator operand)*
/// operand    = scalar | "null" | "." name | "[" (scalar ",")* [scalar] "]" | "(" expression ")" | ("not" | "!") operand
/// scalar     = number | string
/// </code>
/// </remarks>
internal static class FilterParser
{
    public const int BytesMax = 1024 * 1024;

    /// <summary>The most operators and parentheses that wait for the end of their operand. It bounds the stack of an evaluation.</summary>
    public const int DepthMax = 1024;

    /// <summary>Returns the error reply, or null. The result is void if the budget is exhausted.</summary>
    /// <param name="budget">Pays for the parsing, and for every later use of the filter.</param>
    public static string? Parse(ReadOnlySpan<byte> text, WorkBudget budget, out AttributeFilter? filter)
    {
        filter = null;
        if (text.Length > BytesMax) return Errors.TooLong("the FILTER expression", BytesMax);
        if (!budget.Visit(text.Length) || !budget.Allocate(text.Length)) return null;
        var lexer = new FilterLexer(text, budget);
        if (lexer.ReadAll() is not { } tokens) return SyntaxError(lexer.Position < text.Length ? text[lexer.Position..] : text);

        var steps = new List<FilterToken>(tokens.Count);
        var waiting = new Stack<FilterToken>();
        var depth = 0;
        var followsOperand = false;
        foreach (var token in tokens)
        {
            if (followsOperand != (token.IsBinary || token.Kind == FilterTokenKind.Close)) return SyntaxError(text);

            // Only ** groups from the right.
            if (followsOperand) Complete(Math.Max(1, token.Precedence + (token.Kind == FilterTokenKind.Power ? 1 : 0)));
            followsOperand = token.EndsOperand;
            if (!followsOperand) waiting.Push(token);
            else if (token.Kind != FilterTokenKind.Close) steps.Add(token);
            else if (!waiting.TryPop(out _)) return SyntaxError(text);
            depth = Math.Max(depth, waiting.Count);
            if (depth > DepthMax) return $"ERR the FILTER expression is nested more than {DepthMax} levels deep";
        }

        Complete(precedenceMin: 1);
        if (!followsOperand || waiting.Count > 0) return SyntaxError(text);
        filter = new AttributeFilter([.. steps], [.. lexer.Names], depth + 1, budget);
        return null;

        void Complete(int precedenceMin)
        {
            while (waiting.TryPeek(out var last) && last.Precedence >= precedenceMin) steps.Add(waiting.Pop());
        }
    }

    private static string SyntaxError(ReadOnlySpan<byte> near) => $"ERR syntax error in FILTER expression near: {BoundedText.Quote(near)}";
}
