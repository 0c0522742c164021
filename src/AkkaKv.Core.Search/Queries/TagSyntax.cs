namespace AkkaKv.Core.Search;

/// <summary>Parses a tag. Redis refuses or drops some punctuation that is not escaped; here it is part of the tag.</summary>
internal static class TagSyntax
{
    /// <summary>Takes one of the tags between braces.</summary>
    public static TermPattern Read(ref QueryReader reader, bool keepsCase)
    {
        reader.CountTerm();
        reader.SkipSpace();
        if (WordSyntax.TryReadWildcard(ref reader, keepsCase) is { } wildcard) return wildcard;
        var isCorrected = reader.Features.HasCorrectedQueries;
        var isSuffix = reader.TryTakeAdjacent("*"u8);
        var isParameter = reader.Rest.StartsWith((byte)'$');
        var text = reader.IsAtQuote ? reader.TakeQuoted() : ReadUnquoted(ref reader);

        // A backslash may be no escape, as in a path, so the tag is also looked for with more of them left in.
        var unescaped = isCorrected ? Words.UnescapePunctuation(text, reader.Rules) : text;
        var plain = isParameter ? unescaped : Words.Unescape(text);
        var literal = isParameter ? text : unescaped;
        var pattern = WordSyntax.PatternOf(Terms.Of(plain, keepsCase), isSuffix, isPrefix: reader.TryTakeAdjacent("*"u8));
        return isCorrected && plain.Length < literal.Length && reader.Budget.Allocate(Terms.BytesMax(literal.Length))
            ? pattern with { Literal = Terms.Of(literal, keepsCase) }
            : pattern;
    }

    /// <summary>Takes words and parameters with spaces between them. The result still has its escapes.</summary>
    private static ReadOnlySpan<byte> ReadUnquoted(scoped ref QueryReader reader)
    {
        var isCorrected = reader.Features.HasCorrectedQueries;
        if (reader.Rest.StartsWith((byte)'$'))
        {
            var value = reader.TakeParameter();
            var more = isCorrected && reader.Rest.StartsWith((byte)' ') ? LengthAt(reader.Rest) : 0;
            return more == 0 ? value : Join(value, reader.Take(more), reader);
        }

        var length = LengthAt(reader.Rest);
        if (length == 0) reader.Fail("expected a tag");
        var words = length == 0 ? [] : reader.Take(length);
        return isCorrected && words.Contains((byte)'$') ? Join([], words, reader) : words;
    }

    /// <summary>Appends words to a start, with values in place of parameters. A word such as $5 stays, unless PARAMS has it.</summary>
    private static byte[] Join(ReadOnlySpan<byte> start, ReadOnlySpan<byte> words, scoped in QueryReader reader)
    {
        List<byte> tag = [.. start];
        foreach (var range in words.Split((byte)' '))
        {
            var word = words[range];
            if (word is [(byte)'$', .. var name] && reader.FindParameter(name) is { } value) word = value;
            if (!reader.Budget.Visit(IndexReader.SortCost) || !reader.Budget.Allocate(2L * (word.Length + 1))) break;
            if (range.Start.Value > 0) tag.Add((byte)' ');
            tag.AddRange(word);
        }

        return [.. tag];
    }

    /// <summary>The tag ends before the spaces, and the one asterisk, that precede a bar or a brace.</summary>
    private static int LengthAt(ReadOnlySpan<byte> text)
    {
        var length = 0;
        for (var at = 0; at < text.Length && text[at] is not ((byte)'|' or (byte)'}' or (byte)'{'); at++)
        {
            if (text[at] <= ' ') continue;
            var isAsterisk = text[at] == '*';
            if (text[at..] is [(byte)'\\', _, ..]) at++;
            length = isAsterisk ? at : at + 1;
        }

        return length;
    }
}
