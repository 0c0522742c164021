using System.Numerics;

namespace AkkaKv.Core.Search;

/// <summary>A document that a query has found, with the value by which it is sorted.</summary>
/// <param name="Record">The document's <see cref="DocumentRecord"/>.</param>
internal readonly record struct Hit(long Id, ReadOnlyMemory<byte> Record, SortValue? Value)
{
    public ReadOnlySpan<byte> Key => new DocumentRecord(Record.Span).Key;
}

/// <summary>A number, or a string if <paramref name="Text"/> is set.</summary>
internal readonly record struct SortValue(double Number, ReadOnlyMemory<byte>? Text = null)
{
    public int CompareTo(SortValue other) =>
        Text is { } text ? text.Span.SequenceCompareTo(other.Text.GetValueOrDefault().Span) : Number.CompareTo(other.Number);
}

/// <summary>Gives the documents of a query the values by which they are sorted.</summary>
internal interface ISortKey
{
    /// <summary>Returns null if the document has no value. Calls are fastest with ascending ids.</summary>
    /// <param name="record">The document's <see cref="DocumentRecord"/>.</param>
    SortValue? ValueOf(IndexReader reader, long id, ReadOnlyMemory<byte> record);

    /// <summary>Notes that a value is no longer needed.</summary>
    void Release(IndexReader reader, SortValue? value)
    {
    }
}

/// <summary>Orders the documents of a query. Those without a value come last.</summary>
/// <param name="key">Null if all documents are equal.</param>
internal sealed class Ranking(ISortKey? key, bool isDescending, TieOrder ties) : IComparer<Hit>
{
    /// <summary>The cost of comparing a document with the last of the best, and of sorting it in among them, in elements.</summary>
    private const int CompareCost = 2;
    private const int PlaceCost = 64;

    private const int HitBytes = 128;

    /// <summary>Returns the first documents of a list, in order.</summary>
    public List<Hit> Top(IndexReader reader, List<long> ids, long count)
    {
        var kept = (int)Math.Min(count, ids.Count);
        var cost = IndexReader.CostOfVisiting(ids.Count, reader.Content.Documents.Count) + (CompareCost * (long)ids.Count);
        if (kept == 0 || !reader.Budget.Visit(cost + (PlaceCost * (long)kept)) || !reader.Budget.Allocate(HitBytes * (long)kept)) return [];

        // The heap has the last of the best documents on top.
        var best = new PriorityQueue<SortValue?, Hit>(kept, Comparer<Hit>.Create((left, right) => Compare(right, left)));
        var documents = new IdCursor(reader.Content.Documents);
        for (var i = 0; i < ids.Count && !reader.Budget.IsExhausted; i++)
        {
            Invariant.Holds(documents.TryFind(ids[i]));
            var hit = new Hit(ids[i], documents.Value, key?.ValueOf(reader, ids[i], documents.Value));
            reader.Budget.Compare(BytesToSort(hit, kept));
            if (best.Count < kept) best.Enqueue(hit.Value, hit);
            else Replace(best, hit, reader);
        }

        var hits = new List<Hit>(best.Count);
        while (best.TryDequeue(out _, out var last)) hits.Add(last);
        hits.Reverse();
        return reader.Budget.IsExhausted ? [] : hits;
    }

    /// <summary>Returns the most bytes that are compared to sort a document in among others. Keys and values may be long.</summary>
    public static long BytesToSort(Hit hit, int others) =>
        ((long)hit.Key.Length + (hit.Value?.Text?.Length ?? 0)) * (1 + BitOperations.Log2((uint)others));

    public static int Compare(SortValue? left, SortValue? right, bool isDescending) =>
        left is not { } one || right is not { } other ? (left is null).CompareTo(right is null)
        : (isDescending ? -1 : 1) * one.CompareTo(other);

    public int Compare(Hit left, Hit right)
    {
        var order = Compare(left.Value, right.Value, isDescending);
        if (order != 0) return order;
        var first = new DocumentRecord(left.Record.Span);
        var second = new DocumentRecord(right.Record.Span);
        return ties.Compare(first.Version, first.Key, second.Version, second.Key);
    }

    /// <summary>Drops the last of the best documents or a further one, whichever comes later.</summary>
    private void Replace(PriorityQueue<SortValue?, Hit> best, Hit hit, IndexReader reader)
    {
        var dropped = best.EnqueueDequeue(hit.Value, hit);
        key?.Release(reader, dropped);
    }
}
