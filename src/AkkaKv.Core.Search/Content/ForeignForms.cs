namespace AkkaKv.Core.Search;

/// <summary>
/// The inflected words of the documents whose LANGUAGE_FIELD names another language than that of the index. The stem of such a word depends
/// on its document, so unlike the <see cref="Stems"/> it has postings. Their term is the field, the stem with its length, and the word.
/// </summary>
internal static class ForeignForms
{
    private const int LengthAt = 2;

    /// <summary>Returns the term for a word; null if the index finds the word by its stem anyway.</summary>
    /// <param name="stemmer">The <see cref="DocumentValues.ForeignStemmer"/>.</param>
    public static byte[]? TermOf(IndexDefinition definition, IndexField field, Stemmer? stemmer, ReadOnlySpan<byte> word)
    {
        if (stemmer is null || word.Length < Stems.WordBytesMin) return null;
        var stem = stemmer.StemOf(word, stackalloc byte[Stemmer.BufferBytes]);
        if (stem.SequenceEqual(word)) return null;
        if (definition.Stemmer is { } usual && stem.SequenceEqual(usual.StemOf(word, stackalloc byte[Stemmer.BufferBytes]))) return null;
        return [.. StartOf(field, stem), .. word];
    }

    /// <summary>Returns the start of all terms with a stem.</summary>
    public static byte[] StartOf(IndexField field, ReadOnlySpan<byte> stem) => [.. IndexContent.TermOf(field), (byte)stem.Length, .. stem];

    public static byte[] WordIn(byte[] term) => term[(LengthAt + 1 + term[LengthAt])..];
}
