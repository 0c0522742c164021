using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>Reduces the words of one language to their stems. Callable from any thread.</summary>
internal abstract class Stemmer
{
    /// <summary>A longer term is no word, and is its own stem.</summary>
    public const int WordBytesMax = EnglishStemmer.WordBytesMax;

    /// <summary>A stem can be longer than its word, because some stemmers replace letters or add one.</summary>
    public const int BufferBytes = 3 * WordBytesMax;

    private const int NameBytesMax = 16;

    public static Stemmer English { get; } = new Porter2();

    /// <summary>What a stem costs beyond an English one, in elements.</summary>
    public abstract int ExtraCost { get; }

    /// <summary>Returns null if a language, whose name is in lower case, has no stemmer.</summary>
    public static Stemmer? Of(string language, TextRules rules) =>
        language == IndexDefinition.English ? English : rules == TextRules.Ascii ? null : LuceneStemmers.Find(language);

    /// <summary>The same for the value of a document's LANGUAGE_FIELD.</summary>
    public static Stemmer? Of(ReadOnlySpan<byte> language, TextRules rules) =>
        language.Length > NameBytesMax ? null : Of(BoundedText.Ascii(language, NameBytesMax).ToLowerInvariant(), rules);

    /// <param name="buffer">Room for <see cref="BufferBytes"/> bytes.</param>
    public abstract ReadOnlySpan<byte> StemOf(ReadOnlySpan<byte> term, Span<byte> buffer);

    private sealed class Porter2 : Stemmer
    {
        public override int ExtraCost => 0;

        public override ReadOnlySpan<byte> StemOf(ReadOnlySpan<byte> term, Span<byte> buffer) => EnglishStemmer.StemOf(term, buffer);
    }
}
