using System.Buffers;
using System.Text;

namespace AkkaKv.Core.Search;

/// <summary>
/// The English (Porter2) algorithm of Snowball 2.2, which Redis uses. Queries in the log depend on its results, so they must never change
/// (see <see cref="TextRules"/>). A byte outside ASCII counts as a consonant.
/// </summary>
internal ref struct EnglishStemmer
{
    /// <summary>A longer term is no word, and is its own stem.</summary>
    public const int WordBytesMax = 64;

    /// <summary>Stands for a <c>y</c> that is a consonant. Terms have no capital letters.</summary>
    private const byte ConsonantY = (byte)'Y';

    private static readonly SearchValues<byte> Vowels = SearchValues.Create("aeiouy"u8);

    private static readonly Rule[] Irregular = RulesOf(
        "skis:ski skies:sky dying:die lying:lie tying:tie idly:idl gently:gentl ugly:ugli early:earli only:onli singly:singl sky:sky "
        + "news:news howe:howe atlas:atlas cosmos:cosmos bias:bias andes:andes");

    private static readonly Rule[] Uninflected = RulesOf("inning outing canning herring earring proceed exceed succeed");
    private static readonly Rule[] Inflections = RulesOf("eed:ee eedly:ee ed edly ing ingly");

    private static readonly Rule[] Derivations = RulesOf(
        "tional:tion enci:ence anci:ance abli:able entli:ent izer:ize ization:ize ational:ate ation:ate ator:ate alism:al aliti:al "
        + "alli:al fulness:ful ousli:ous ousness:ous iveness:ive iviti:ive biliti:ble bli:ble ogi:og fulli:ful lessli:less li");

    private static readonly Rule[] Adjectives = RulesOf("tional:tion ational:ate alize:al icate:ic iciti:ic ical:ic ful ness ative");
    private static readonly Rule[] Endings = RulesOf("al ance ence er ic able ible ant ement ment ent ism ate iti ous ive ize ion");

    private readonly Span<byte> _letters;

    /// <summary>The starts of the regions R1 and R2. Most endings are removed only if they lie within one of them.</summary>
    private readonly int _region1;
    private readonly int _region2;
    private int _length;

    private EnglishStemmer(ReadOnlySpan<byte> term, Span<byte> buffer)
    {
        term.CopyTo(buffer);
        _letters = buffer;
        _length = term.Length;
        for (var i = 0; i < _length; i++)
            if (buffer[i] == 'y' && (i == 0 || IsVowel(i - 1))) buffer[i] = ConsonantY;
        _region1 = term.StartsWith("gener"u8) || term.StartsWith("arsen"u8) ? 5 : term.StartsWith("commun"u8) ? 6 : RegionAfter(0);
        _region2 = RegionAfter(_region1);
    }

    private readonly Span<byte> Word => _letters[.._length];

    /// <summary>Returns the stem of a term, which is never longer.</summary>
    /// <param name="buffer">Room for <see cref="WordBytesMax"/> bytes.</param>
    public static ReadOnlySpan<byte> StemOf(ReadOnlySpan<byte> term, Span<byte> buffer)
    {
        if (term.Length is <= 2 or > WordBytesMax || !char.IsAsciiLetterLower((char)term[^1])) return term;
        if (Find(Irregular, term) is { } irregular) return irregular.Replacement;
        var stemmer = new EnglishStemmer(term, buffer);
        stemmer.RemovePlural();
        if (Find(Uninflected, stemmer.Word) is null)
        {
            stemmer.RemoveInflection();
            stemmer.RemoveDerivations();
            stemmer.RemoveLastLetter();
        }

        stemmer.Word.Replace(ConsonantY, (byte)'y');
        return buffer[..stemmer._length];
    }

    /// <summary>Parses rules of the form <c>ending:replacement</c>, and puts the longest endings first.</summary>
    private static Rule[] RulesOf(string rules) =>
    [
        .. rules.Split(' ').Select(static rule => $"{rule}:".Split(':')).OrderByDescending(static parts => parts[0].Length)
            .Select(static parts => new Rule(Encoding.ASCII.GetBytes(parts[0]), Encoding.ASCII.GetBytes(parts[1]))),
    ];

    private static Rule? Find(Rule[] rules, scoped ReadOnlySpan<byte> word)
    {
        foreach (var rule in rules)
            if (word.SequenceEqual(rule.Ending)) return rule;
        return null;
    }

    private void RemovePlural()
    {
        if (Word.EndsWith("sses"u8)) _length -= 2;
        else if (Word.EndsWith("ied"u8) || Word.EndsWith("ies"u8)) _length -= _length > 4 ? 2 : 1;
        else if (Word is [.., not ((byte)'s' or (byte)'u'), (byte)'s'] && HasVowelBefore(_length - 2)) _length--;
    }

    private void RemoveInflection()
    {
        if (FindEnding(Inflections, out var start) is { } rule && (rule.Replacement is [] ? HasVowelBefore(start) : start >= _region1))
        {
            Replace(start, rule.Replacement);
            if (rule.Replacement is []) RestoreEnd();
        }

        if (Word is [_, _, .., (byte)'y' or ConsonantY] && !IsVowel(_length - 2)) Word[^1] = (byte)'i';
    }

    /// <summary>Turns "hopp" into "hop", and "hop" into "hope".</summary>
    private void RestoreEnd()
    {
        if (Word is [.., var before, var last] && before == last && "bdfgmnprt"u8.Contains(last)) _length--;
        else if (Word.EndsWith("at"u8) || Word.EndsWith("bl"u8) || Word.EndsWith("iz"u8) || (_length == _region1 && IsShortBefore(_length)))
            Replace(_length, "e"u8);
    }

    private void RemoveDerivations()
    {
        if (FindEnding(Derivations, out var start) is { } derivation && start >= _region1 && MayRemove(start))
            Replace(start, derivation.Replacement);
        if (FindEnding(Adjectives, out start) is { } adjective && start >= (Word.EndsWith("ative"u8) ? _region2 : _region1))
            Replace(start, adjective.Replacement);
        if (FindEnding(Endings, out start) is not null && start >= _region2 && MayRemove(start)) _length = start;
    }

    /// <summary>Three endings are removed only after certain letters.</summary>
    private readonly bool MayRemove(int start) => Word[start..] switch
    {
        [(byte)'l', (byte)'i'] => "cdeghkmnrt"u8.Contains(Word[start - 1]),
        [(byte)'o', (byte)'g', (byte)'i'] => Word[start - 1] == 'l',
        [(byte)'i', (byte)'o', (byte)'n'] => Word[start - 1] is (byte)'s' or (byte)'t',
        _ => true,
    };

    private void RemoveLastLetter()
    {
        var last = _length - 1;
        var isRemoved = Word[last] == 'e'
            ? last >= _region2 || (last >= _region1 && !IsShortBefore(last))
            : last >= _region2 && Word.EndsWith("ll"u8);
        if (isRemoved) _length--;
    }

    private readonly Rule? FindEnding(Rule[] rules, out int start)
    {
        foreach (var rule in rules)
        {
            start = _length - rule.Ending.Length;
            if (Word[^1] == rule.Ending[^1] && Word.EndsWith(rule.Ending)) return rule;
        }

        start = _length;
        return null;
    }

    private void Replace(int start, scoped ReadOnlySpan<byte> replacement)
    {
        replacement.CopyTo(_letters[start..]);
        _length = start + replacement.Length;
    }

    /// <summary>Returns the position after the first consonant that follows a vowel, or the end.</summary>
    private readonly int RegionAfter(int start)
    {
        for (var i = start + 1; i < _length; i++)
            if (IsVowel(i - 1) && !IsVowel(i)) return i + 1;
        return _length;
    }

    /// <summary>Returns true if a short syllable ends at a position, as in "hop" or "at".</summary>
    private readonly bool IsShortBefore(int end) => end >= 2 && !IsVowel(end - 1) && IsVowel(end - 2)
        && (end == 2 || (!IsVowel(end - 3) && _letters[end - 1] is not ((byte)'w' or (byte)'x' or ConsonantY)));

    private readonly bool HasVowelBefore(int end) => _letters[..end].ContainsAny(Vowels);

    private readonly bool IsVowel(int at) => Vowels.Contains(_letters[at]);

    private sealed record Rule(byte[] Ending, byte[] Replacement);
}
