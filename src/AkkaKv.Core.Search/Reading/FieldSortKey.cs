using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Sorts by the first value of a field. A string that is not SORTABLE is not in the index, so each document is loaded.</summary>
internal sealed class FieldSortKey(IndexField field) : ISortKey
{
    private const int TextCost = 4;

    public SortValue? ValueOf(IndexReader reader, long id, DocumentRecord record)
    {
        if (field.HasTerms && !field.Is(FieldOptions.Sortable))
            return DocumentParts.FirstString(reader.Load(record.Key), field.Path, reader.Budget) is { } text ? new(0, text) : null;
        if (!reader.Budget.Visit(DocumentRecord.CostOf(field)) || !record.TryGet(field, out var value)) return null;
        if (field.HasTerms) return reader.Budget.Visit(TextCost) && reader.Budget.Compare(value.Length) ? new(0, value.ToArray()) : null;
        var number = IndexContent.NumberIn(value);
        return new SortValue(field.Kind == FieldKind.Geo ? number : SortedSetValue.ScoreOf(number));
    }
}
