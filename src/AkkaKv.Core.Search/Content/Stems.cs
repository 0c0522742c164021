using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// A tree that lists the inflected forms of each stem. A key is the field, the stem, a zero byte and the form. A query looks a word's forms
/// up here, so a document's words are indexed only once, and are stemmed only if they are new to the field.
/// </summary>
internal static class Stems
{
    /// <summary>As in Redis, a shorter word of a document is not stemmed.</summary>
    private const int WordBytesMin = 4;

    /// <summary>Returns the key for a term of a field's tree; null if it needs none.</summary>
    public static byte[]? KeyOf(IndexContent content, IndexTree tree, ReadOnlySpan<byte> term)
    {
        if (term.Length < WordBytesMin || content.FieldOf(tree) is not { } field || !content.Definition.Stems(field)) return null;
        var stem = EnglishStemmer.StemOf(term, stackalloc byte[EnglishStemmer.WordBytesMax]);
        return stem.SequenceEqual(term) ? null : [.. IndexContent.TermOf(field), .. stem, 0, .. term];
    }

    /// <summary>Returns the terms of a field that have the stem of a word, and the stem itself. They do not include the word.</summary>
    public static List<byte[]> OtherFormsOf(Tree stems, IndexField field, ReadOnlySpan<byte> word, WorkBudget budget)
    {
        if (word.Length > EnglishStemmer.WordBytesMax || !budget.Visit(2 * IndexReader.SeekCost)) return [];
        var stem = EnglishStemmer.StemOf(word, stackalloc byte[EnglishStemmer.WordBytesMax]);
        List<byte[]> forms = stem.SequenceEqual(word) ? [] : [stem.ToArray()];
        byte[] start = [.. IndexContent.TermOf(field), .. stem, 0];
        for (var cursor = stems.Find(start); cursor.MoveNext() && cursor.Key.StartsWith(start) && budget.Visit(IndexReader.StepCost);)
            if (!cursor.Key[start.Length..].SequenceEqual(word)) forms.Add(cursor.Key[start.Length..].ToArray());
        return forms;
    }
}
