using System.Collections.Immutable;
using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>
/// Derives structured arguments from a <see cref="CommandSpec.Syntax"/>. Lowercase words are values, other words are keywords, brackets
/// enclose what is optional, and <c>...</c> repeats the contents of its brackets. A bar joins the two words next to it
/// (<c>[AGGREGATE SUM|MIN]</c>), except in brackets where a bar follows a value: there it separates whole phrases
/// (<c>[EX seconds|PERSIST]</c>).
/// </summary>
internal static class SyntaxParser
{
    private const string Ellipsis = "...";

    public static ImmutableArray<SyntaxArgument> Parse(string syntax) => [.. ParseSequence(syntax)];

    private static List<SyntaxArgument> ParseSequence(string text)
    {
        var terms = Split(text, ' ');
        var arguments = new List<SyntaxArgument>();
        for (var i = 0; i < terms.Count; i++)
        {
            var length = RepeatedTermsAt(terms, i);
            if (length > 0)
            {
                arguments.Add(Repeat(Join(ParseSequence(string.Join(' ', terms.GetRange(i, length))))));
                i += length;
            }
            else
            {
                arguments.Add(terms[i][0] == '[' ? ParseOptional(terms[i][1..^1]) : Choose(Split(terms[i], '|').ConvertAll(ParseWord)));
            }
        }

        // A keyword introduces the required argument that follows it.
        for (var i = arguments.Count - 2; i >= 0; i--)
        {
            if (arguments[i] is not { Type: SyntaxArgument.PureToken, IsOptional: false } keyword) continue;
            if (arguments[i + 1] is not { Token: null, IsOptional: false } value) continue;
            arguments[i] = value with { Token = keyword.Token, Name = value.Children.IsEmpty ? value.Name : keyword.Name };
            arguments.RemoveAt(i + 1);
        }

        return arguments;
    }

    /// <summary>
    /// Returns how many terms from an index on are followed by their repetition, as in <c>key value [key value ...]</c>; 0 if none are.
    /// </summary>
    private static int RepeatedTermsAt(List<string> terms, int index)
    {
        for (var length = 1; index + length < terms.Count; length++)
        {
            if (terms[index + length] == $"[{string.Join(' ', terms.GetRange(index, length))} {Ellipsis}]") return length;
        }

        return 0;
    }

    private static SyntaxArgument ParseOptional(string text)
    {
        var isRepeated = text.EndsWith(Ellipsis, StringComparison.Ordinal);
        if (isRepeated) text = text[..^Ellipsis.Length].TrimEnd();
        var phrases = Split(text, '|');
        var argument = phrases.SkipLast(1).Any(static phrase => char.IsAsciiLetterLower(phrase[^1]))
            ? Choose(phrases.ConvertAll(static phrase => Join(ParseSequence(phrase))))
            : Join(ParseSequence(text));
        return (isRepeated ? Repeat(argument) : argument) with { IsOptional = true };
    }

    private static SyntaxArgument ParseWord(string word) => char.IsAsciiLetterLower(word[0])
        ? new(word, TypeOf(word))
        : new(word.ToLowerInvariant(), SyntaxArgument.PureToken) { Token = word };

    private static SyntaxArgument Repeat(SyntaxArgument argument) =>
        argument with { IsMultiple = true, RepeatsToken = argument.Token is not null };

    private static SyntaxArgument Choose(List<SyntaxArgument> alternatives) => Group(alternatives, SyntaxArgument.OneOf, "-or-");

    private static SyntaxArgument Join(List<SyntaxArgument> parts) => Group(parts, SyntaxArgument.Block, "-");

    private static SyntaxArgument Group(List<SyntaxArgument> children, string type, string separator) => children is [var only]
        ? only
        : new(string.Join(separator, children.Select(static child => child.Name)), type) { Children = [.. children] };

    /// <summary>Splits at a separator, except inside brackets.</summary>
    private static List<string> Split(string text, char separator)
    {
        var parts = new List<string>();
        var start = 0;
        var depth = 0;
        foreach (var (i, character) in (text + separator).Index())
        {
            if (character == '[') depth++;
            if (character == ']') depth--;
            if (character != separator || depth > 0) continue;
            if (i > start) parts.Add(text[start..i]);
            start = i + 1;
        }

        return parts;
    }

    /// <summary>Returns the type of a placeholder. One whose type depends on the command, such as <c>start</c>, is a string.</summary>
    private static string TypeOf(string placeholder) => placeholder switch
    {
        "key" or "key1" or "key2" or "newkey" or "source" or "destination" or "sourcekey" or "destkey" => "key",
        "count" or "cursor" or "index" or "limit" or "numkeys" or "numfields" or "numids" or "seconds" or "milliseconds" or "rank" or "len"
            or "ttl" or "bit" or "db" or "destination-db" or "client-id" or "protover" or "min-idle-time" => "integer",
        "score" or "weight" or "longitude" or "latitude" or "radius" or "width" or "height" => "double",
        "unix-seconds" or "unix-milliseconds" => "unix-time",
        "pattern" => "pattern",
        _ => "string",
    };
}
