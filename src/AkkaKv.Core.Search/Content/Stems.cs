using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search;

/// <summary>
/// A tree that lists the inflected forms of each stem. A key is the field, the stem, a zero byte and the form. A query looks a word's forms
/// up here, so a document's words are indexed only once, and are stemmed only if they are new to the field.
/// </summary>
internal static class Stems
{
    /// <summary>As in Redis, a shorter word of a document is not stemmed.</summary>
    public const int WordBytesMin = 4;

    /// <summary>The memory of a form that a query has found.</summary>
    private const int FormBytes = 48 + Stemmer.WordBytesMax;

    /// <summary>Returns the key for a term of a field's tree; null if it needs none.</summary>
    public static byte[]? KeyOf(IndexContent content, IndexTree tree, ReadOnlySpan<byte> term)
    {
        if (term.Length < WordBytesMin || content.FieldOf(tree) is not { } field || !content.Definition.Stems(field)) return null;
        if (content.Definition.Stemmer is not { } stemmer) return null;
        var stem = stemmer.StemOf(term, stackalloc byte[Stemmer.BufferBytes]);
        return stem.SequenceEqual(term) ? null : [.. IndexContent.TermOf(field), .. stem, 0, .. term];
    }

    /// <summary>Returns the terms of a field that have the stem of a word, and the stem itself. They do not include the word.</summary>
    public static List<byte[]> OtherFormsOf(
        IndexContent content, IndexField field, ReadOnlySpan<byte> word, ReadOnlySpan<byte> stem, WorkBudget budget)
    {
        List<byte[]> forms = stem.SequenceEqual(word) ? [] : [stem.ToArray()];
        byte[] start = [.. IndexContent.TermOf(field), .. stem, 0];
        var cursor = content[IndexTree.Stems].Find(start);
        while (cursor.MoveNext() && cursor.Key.StartsWith(start) && budget.Visit(IndexReader.StepCost))
        {
            // An English stem has few forms, but a Turkish one can have any number.
            if (content.Definition.Stemmer != Stemmer.English && !budget.Allocate(FormBytes)) break;
            if (!cursor.Key[start.Length..].SequenceEqual(word)) forms.Add(cursor.Key[start.Length..].ToArray());
        }

        return forms;
    }
}
