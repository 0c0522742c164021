using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Sorts by the first value of a field. A string that is not SORTABLE is not in the index, so each document is loaded.</summary>
internal sealed class FieldSortKey(IndexField field) : ISortKey
{
    private const int TextCost = 4;

    private bool IsLoaded => @field.HasTerms && !@field.Is(FieldOptions.Sortable);

    public SortValue? ValueOf(IndexReader reader, long id, ReadOnlyMemory<byte> record)
    {
        var document = new DocumentRecord(record.Span);
        if (IsLoaded) return Load(reader, document.Key) is { } text ? new(0, text) : null;
        if (!reader.Budget.Visit(DocumentRecord.CostOf(field)) || !document.TryGet(field, out var value)) return null;
        if (field.HasTerms)
        {
            // A late page keeps the values of all documents before it, so they are not copied.
            record.Span.Overlaps(value, out var start);
            return reader.Budget.Visit(TextCost) && reader.Budget.Compare(value.Length) ? new(0, record.Slice(start, value.Length)) : null;
        }

        var number = IndexContent.NumberIn(value);
        return new SortValue(field.Kind == FieldKind.Geo ? number : SortedSetValue.ScoreOf(number));
    }

    public void Release(IndexReader reader, SortValue? value)
    {
        if (IsLoaded && reader.Context.Features.ChargesAllWork) reader.Budget.Release(value?.Text?.Length ?? 0);
    }

    /// <summary>From level 8, only the string stays charged, and not the memory for finding it.</summary>
    private byte[]? Load(IndexReader reader, ReadOnlySpan<byte> key)
    {
        var (document, budget) = (reader.Load(key), reader.Budget);
        var before = budget.MemoryBytes;
        var text = DocumentParts.FirstString(document, field.Path, budget);
        if (reader.Context.Features.ChargesAllWork) budget.Release(budget.MemoryBytes - before - (text?.Length ?? 0));
        return text;
    }
}
