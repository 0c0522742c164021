using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Sorts by the first value of a field. A string that is not SORTABLE is not in the index, so each document is loaded.</summary>
internal sealed class FieldSortKey(IndexField field) : ISortKey
{
    private const int TextCost = 4;

    public SortValue? ValueOf(IndexReader reader, long id, ReadOnlyMemory<byte> record)
    {
        var document = new DocumentRecord(record.Span);
        if (field.HasTerms && !field.Is(FieldOptions.Sortable))
            return DocumentParts.FirstString(reader.Load(document.Key), field.Path, reader.Budget) is { } text ? new(0, text) : null;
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
}
