using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Geo;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Matches the documents that have a number in some ranges. It reads the ranges, or for few candidates their records.</summary>
/// <param name="ranges">Ranges of encoded numbers, each without its end.</param>
/// <param name="testCost">The cost of one call of <see cref="Accepts"/>, in elements.</param>
internal abstract class NumbersNode(IndexField field, IEnumerable<(ulong Start, ulong End)> ranges, int testCost) : QueryNode
{
    /// <summary>The positions of the ranges in the field's tree.</summary>
    private readonly List<(long First, long Count)> _spans = [];

    private long _count;
    private long _valuesPerDocument;

    public IndexField Field => @field;

    private long ScanCost => _count * (IndexReader.SortCost + testCost);

    public sealed override void Bind(IndexReader reader)
    {
        var numbers = reader.Content[field];
        Span<byte> key = stackalloc byte[IndexContent.NumberKeyBytes];
        foreach (var (start, end) in ranges)
        {
            if (start >= end || !reader.Budget.Visit(2 * IndexReader.SeekCost)) continue;
            var first = numbers.CountBefore(IndexContent.NumberKey(key, start, id: 0));
            _spans.Add((first, numbers.CountBefore(IndexContent.NumberKey(key, end, id: 0)) - first));
        }

        var documents = reader.Content.Documents.Count;
        _count = _spans.Sum(static span => span.Count);
        (Size, _valuesPerDocument) = (Math.Min(_count, documents), 1 + (numbers.Count / (documents + 1)));
    }

    public sealed override long CostFor(long candidates) => Math.Min(ScanCost, ProbeCost(candidates));

    protected sealed override List<long> Match(IndexReader reader, List<long>? candidates)
    {
        var ids = new List<long>();
        if (candidates is not null && ProbeCost(candidates.Count) < ScanCost)
        {
            var documents = new IdCursor(reader.Content.Documents);
            foreach (var id in candidates)
                if (documents.TryFind(id) && Matches(new DocumentRecord(documents.Value.Span), reader.Budget)) ids.Add(id);
            return ids;
        }

        // The query has memory for the documents, each of which may have many values.
        var idsMax = (2 * Size) + 1;
        if (_count > idsMax) ids.Capacity = (int)idsMax;
        foreach (var (first, count) in _spans)
        {
            var cursor = reader.Content[field].At(first);
            for (var i = 0; i < count; i++, cursor.MoveNext())
            {
                if (ids.Count == idsMax) IdLists.Normalize(ids);
                if (Accepts(IndexContent.NumberIn(cursor.Key))) ids.Add(DocumentId.In(cursor.Key));
            }
        }

        return IdLists.Intersect(IdLists.Normalize(ids), candidates);
    }

    /// <summary>Tests an encoded number. It must not accept one outside the ranges.</summary>
    protected abstract bool Accepts(ulong number);

    private long ProbeCost(long candidates) =>
        candidates * (IndexReader.SeekCost + DocumentRecord.CostOf(field) + (_valuesPerDocument * (1 + testCost)));

    /// <summary>Charges for the values that a document has beyond the average, for which the query has paid.</summary>
    private bool Matches(DocumentRecord record, WorkBudget budget)
    {
        record.TryGet(field, out var numbers);
        if (!budget.Visit(Math.Max(0, (numbers.Length / sizeof(ulong)) - _valuesPerDocument) * (1 + testCost))) return false;
        for (; !numbers.IsEmpty; numbers = numbers[sizeof(ulong)..])
            if (Accepts(IndexContent.NumberIn(numbers))) return true;
        return false;
    }
}

/// <summary>One end of a numeric range.</summary>
internal readonly record struct Bound(double Value, bool IsExclusive = false);

internal sealed class RangeNode(IndexField field, Bound low, Bound high) : NumbersNode(field, [RangeOf(low, high)], testCost: 0)
{
    private readonly (ulong Start, ulong End) _range = RangeOf(low, high);

    public Bound Low { get; } = low;

    public Bound High { get; } = high;

    protected override bool Accepts(ulong number) => number >= _range.Start && number < _range.End;

    private static (ulong Start, ulong End) RangeOf(Bound low, Bound high) => (
        SortedSetValue.NumberOf(low.Value) + (low.IsExclusive ? 1UL : 0),
        SortedSetValue.NumberOf(high.Value) + (high.IsExclusive ? 0 : 1UL));
}

internal sealed class GeoNode(IndexField field, Area circle) : NumbersNode(field, circle.Cover(), DistanceCost)
{
    private const int DistanceCost = 24;

    public Area Circle => circle;

    protected override bool Accepts(ulong number) => circle.Contains(Coordinates.Of(number), out _);
}
