using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search;

/// <summary>Splits the <see cref="DocumentValues"/> of a field into what the field's tree holds.</summary>
internal static class FieldTerms
{
    /// <summary>Counts the words, tags or numbers of a field.</summary>
    /// <param name="isAfter">True if the values are those after the write.</param>
    public static void Count(IndexDefinition definition, IndexField field, ReadOnlySpan<byte> values, TermChanges changes, bool isAfter)
    {
        for (; !field.HasTerms && !values.IsEmpty; values = values[sizeof(ulong)..]) changes.Add(values[..sizeof(ulong)], isAfter);
        while (Varint.TryReadBytes(ref values, out var text))
        {
            if (field.Kind == FieldKind.Text) CountWords(definition, field, text, changes, isAfter);
            else if (field.Separator == 0) CountTag(field, text, changes, isAfter);
            else foreach (var tag in text.Split(field.Separator)) CountTag(field, text[tag].Trim(FloatText.Whitespace), changes, isAfter);
        }
    }

    /// <summary>Returns the bytes by which the first string of a field is sorted.</summary>
    public static ReadOnlySpan<byte> SortKeyOf(IndexField field, ReadOnlySpan<byte> text) =>
        field.Is(FieldOptions.Unf) || !field.Is(FieldOptions.Sortable) ? text : Terms.Of(text);

    private static void CountWords(IndexDefinition definition, IndexField field, ReadOnlySpan<byte> text, TermChanges changes, bool isAfter)
    {
        if (text.IsEmpty && field.Is(FieldOptions.IndexEmpty)) changes.Add([], isAfter);
        foreach (var word in new Words(text, definition.Rules))
        {
            if (changes.HasOverflowed) return;
            if (!definition.StopWords.Contains(word)) changes.Add(word, isAfter);
        }
    }

    private static void CountTag(IndexField field, ReadOnlySpan<byte> tag, TermChanges changes, bool isAfter)
    {
        if (tag.IsEmpty && !field.Is(FieldOptions.IndexEmpty)) return;
        changes.Add(Terms.Write(tag, field.Is(FieldOptions.CaseSensitive), changes.Reserve(Terms.BytesMax(tag.Length))), isAfter);
    }
}
