using Akka.Configuration;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Parses HOCON and reports syntax errors with a line number. Akka.NET's parser reports no lines, tolerates missing brackets and quotes,
/// and loops forever on some characters in a list, so those cases are checked first.
/// </summary>
internal static class HoconSyntax
{
    private const string ReservedCharacters = "`^?!@*&\\";
    private const string Quotes = "\"\"\"";

    /// <exception cref="FormatException">The text is not valid HOCON; the message starts with the line number.</exception>
    public static Config Parse(string text)
    {
        CheckBrackets(text);
        try
        {
            return ConfigurationFactory.ParseString(text);
        }
        catch (Exception e)
        {
            throw new FormatException($"line {LineOf(e.Message, text)}: {e.Message.Split('\n')[0].Trim()}", e);
        }
    }

    private static void CheckBrackets(string text)
    {
        var open = new Stack<(char Bracket, int Line)>();
        var line = 1;
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            switch (c)
            {
                case '\n':
                    line++;
                    break;
                case '#':
                case '/' when text.AsSpan(i).StartsWith("//"):
                    i = EndOfLine(text, i) - 1;
                    break;
                case '"':
                    var end = EndOfString(text, i);
                    if (end < 0)
                        throw new FormatException($"line {line}: unterminated string");
                    line += text.AsSpan(i, end - i).Count('\n');
                    i = end - 1;
                    break;
                case '{' or '[':
                    open.Push((c, line));
                    break;
                case '}' or ']':
                    if (!open.TryPop(out var begin))
                        throw new FormatException($"line {line}: unmatched '{c}'");
                    if (begin.Bracket != (c == '}' ? '{' : '['))
                        throw new FormatException($"line {line}: '{c}' does not match the '{begin.Bracket}' on line {begin.Line}");
                    break;
                case '=' or ':' when open.TryPeek(out var inside) && inside.Bracket == '[':
                    throw new FormatException($"line {line}: unexpected '{c}' in a list; put the setting in braces");
                default:
                    if (ReservedCharacters.Contains(c))
                        throw new FormatException($"line {line}: '{c}' is allowed only in a quoted string");
                    break;
            }
        }

        if (open.TryPop(out var last))
            throw new FormatException($"line {last.Line}: unclosed '{last.Bracket}'");
    }

    private static int EndOfLine(string text, int from) => text.IndexOf('\n', from) is >= 0 and var end ? end : text.Length;

    /// <summary>Returns the index after the closing quotes, or -1 if the string is unterminated.</summary>
    private static int EndOfString(string text, int from)
    {
        if (text.AsSpan(from).StartsWith(Quotes))
            return text.IndexOf(Quotes, from + Quotes.Length, StringComparison.Ordinal) is >= 0 and var end ? end + Quotes.Length : -1;

        for (var i = from + 1; i < text.Length && text[i] != '\n'; i++)
        {
            if (text[i] == '"')
                return i + 1;
            if (text[i] == '\\')
                i++;
        }

        return -1;
    }

    /// <summary>
    /// Finds the line of an error by parsing ever longer prefixes. The parser accepts truncated text, so the same error first occurs once
    /// the faulty line is included.
    /// </summary>
    private static int LineOf(string problem, string text)
    {
        var line = 1;
        for (var end = EndOfLine(text, 0); end < text.Length; end = EndOfLine(text, end + 1), line++)
        {
            try
            {
                ConfigurationFactory.ParseString(text[..end]);
            }
            catch (Exception e) when (e.Message == problem)
            {
                break;
            }
            catch (Exception)
            {
                // Truncated text can cause unrelated errors.
            }
        }

        return line;
    }
}
