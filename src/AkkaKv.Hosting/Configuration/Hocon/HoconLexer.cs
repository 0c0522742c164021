namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Splits HOCON into tokens. Akka.NET's parser tolerates missing brackets and quotes, and loops forever on some characters in a list, so
/// those cases are rejected here. Errors never quote a value, which may be a password.
/// </summary>
internal static class HoconLexer
{
    private const string ReservedCharacters = "`^?!@*&\\$";
    private const string Punctuation = "\"{}[]:=,#";
    private const string TripleQuotes = "\"\"\"";

    /// <summary>The deepest nesting of brackets. The parsers recurse, and a stack overflow cannot be caught.</summary>
    private const int DepthMax = 100;

    /// <exception cref="ConfigurationProblemException">The text is not valid HOCON.</exception>
    public static List<HoconToken> Split(ConfigurationText source)
    {
        var tokens = new List<HoconToken>();
        var line = new ConfigurationLine(source.Name, 1);
        for (var start = 0; start < source.Text.Length;)
        {
            var (kind, length) = Scan(source.Text.AsSpan(start), line);
            var token = new HoconToken(kind, source.Text.Substring(start, length), line)
            {
                Windows1252Text = source.Windows1252Text.Substring(start, length),
            };
            tokens.Add(token);
            line = line with { Number = line.Number + token.Text.AsSpan().Count('\n') };
            start += length;
        }

        return RequireMatchingBrackets(tokens);
    }

    /// <exception cref="ConfigurationProblemException">A bracket has no partner, or a list contains an assignment.</exception>
    public static List<HoconToken> RequireMatchingBrackets(List<HoconToken> tokens)
    {
        var open = new Stack<HoconToken>();
        foreach (var token in tokens)
            MatchBrackets(token, open);
        return open.TryPop(out var last) ? throw last.Line.Problem($"unclosed '{last.Text}'") : tokens;
    }

    private static (HoconTokenKind Kind, int Length) Scan(ReadOnlySpan<char> text, ConfigurationLine line) => text switch
    {
        ['\n', ..] => (HoconTokenKind.LineEnd, 1),
        ['#', ..] or ['/', '/', ..] => (HoconTokenKind.Comment, LengthOfLine(text)),
        ['=' or ':', ..] => (HoconTokenKind.Separator, 1),
        [',', ..] => (HoconTokenKind.Comma, 1),
        ['{', ..] => (HoconTokenKind.ObjectStart, 1),
        ['}', ..] => (HoconTokenKind.ObjectEnd, 1),
        ['[', ..] => (HoconTokenKind.ListStart, 1),
        [']', ..] => (HoconTokenKind.ListEnd, 1),
        ['"', '"', '"', .. var rest] => rest.IndexOf(TripleQuotes) is >= 0 and var end
            ? (HoconTokenKind.Verbatim, end + (2 * TripleQuotes.Length))
            : throw line.Problem("unterminated string"),
        ['"', ..] => (HoconTokenKind.Quoted, LengthOfQuoted(text[..LengthOfLine(text)], line)),
        ['$', '{', ..] => text[..LengthOfLine(text)].IndexOf('}') is >= 0 and var end
            ? (HoconTokenKind.Substitution, end + 1)
            : throw line.Problem("unclosed '${'"),
        ['$', ..] => throw line.Problem("'$' is allowed only in a quoted string, or in ${NAME} for an environment variable"),
        _ when ReservedCharacters.Contains(text[0]) => throw line.Problem($"'{text[0]}' is allowed only in a quoted string"),
        _ when char.IsWhiteSpace(text[0]) => (HoconTokenKind.Space, 1),
        _ => (HoconTokenKind.Word, LengthOfWord(text)),
    };

    private static int LengthOfLine(ReadOnlySpan<char> text) => text.IndexOf('\n') is >= 0 and var end ? end : text.Length;

    private static int LengthOfWord(ReadOnlySpan<char> text)
    {
        var length = 1;
        while (text[length..] is [var next, ..] and not ['/', '/', ..]
            && !char.IsWhiteSpace(next) && !Punctuation.Contains(next) && !ReservedCharacters.Contains(next))
        {
            length++;
        }

        return length;
    }

    private static int LengthOfQuoted(ReadOnlySpan<char> text, ConfigurationLine line)
    {
        for (var i = 1; i < text.Length; i += text[i] == '\\' ? 2 : 1)
        {
            if (text[i] == '"')
                return i + 1;
        }

        throw line.Problem(text.Contains("\\\"", StringComparison.Ordinal)
            ? @"unterminated string; a backslash before the closing quote must be written as \\"
            : "unterminated string");
    }

    private static void MatchBrackets(HoconToken token, Stack<HoconToken> open)
    {
        switch (token.Kind)
        {
            case HoconTokenKind.ObjectStart or HoconTokenKind.ListStart:
                open.Push(token);
                if (open.Count > DepthMax)
                    throw token.Line.Problem($"brackets are nested more than {DepthMax} deep");
                break;
            case HoconTokenKind.ObjectEnd or HoconTokenKind.ListEnd:
                if (!open.TryPop(out var start))
                    throw token.Line.Problem($"unmatched '{token.Text}'");
                if ((start.Kind == HoconTokenKind.ObjectStart) != (token.Kind == HoconTokenKind.ObjectEnd))
                    throw token.Line.Problem($"'{token.Text}' does not match the '{start.Text}' on line {start.Line.Number}");
                break;
            case HoconTokenKind.Separator when open.TryPeek(out var inside) && inside.Kind == HoconTokenKind.ListStart:
                throw token.Line.Problem($"unexpected '{token.Text}' in a list; put the setting in braces");
        }
    }
}
