using System.Buffers.Binary;

namespace AkkaKv.Core.Search.Aggregation;

/// <summary>
/// Puts the documents of a query into the order in which they enter the pipeline. Ids differ between servers, and sums, samples and ties
/// must not.
/// </summary>
internal static class DocumentOrder
{
    private const int DocumentBytes = 32;
    private const int DocumentCost = 2 * IndexReader.SortCost;

    /// <param name="key">Null for the order of the last writes.</param>
    public static IEnumerable<Hit> Sort(IndexReader reader, List<long> ids, ISortKey? key)
    {
        var ties = TieOrder.At(reader.Context.Features);
        return key is null ? ByVersion(reader, ids, ties) : new Ranking(key, isDescending: false, ties).Top(reader, ids, ids.Count);
    }

    /// <summary>Gives the order of a <see cref="Ranking"/> without a key. For all documents, sorting numbers is much faster.</summary>
    private static IEnumerable<Hit> ByVersion(IndexReader reader, List<long> ids, TieOrder ties)
    {
        var cost = IndexReader.CostOfVisiting(ids.Count, reader.Content.Documents.Count) + (DocumentCost * (long)ids.Count);
        if (!reader.Budget.Visit(cost) || !reader.Budget.Allocate(DocumentBytes * (long)ids.Count)) return [];
        var records = new ReadOnlyMemory<byte>[ids.Count];
        var numbers = new ulong[ids.Count];
        var order = new int[ids.Count];
        var documents = new IdCursor(reader.Content.Documents);
        for (var i = 0; i < ids.Count; i++)
        {
            Invariant.Holds(documents.TryFind(ids[i]));
            records[i] = documents.Value;
            numbers[i] = (ulong)new DocumentRecord(documents.Value.Span).Version;
            order[i] = i;
            if (!reader.Budget.Compare(Ranking.BytesToSort(new Hit(ids[i], records[i], null), ids.Count))) return [];
        }

        Comparison<int> byKey = (left, right) => KeyIn(records[left]).SequenceCompareTo(KeyIn(records[right]));
        foreach (var entry in SortAndFindTies(numbers, order, ..))
        {
            for (var i = entry.Start.Value; i < entry.End.Value && ties.IsShorterFirst; i++)
                numbers[i] = (ulong)KeyIn(records[order[i]]).Length;
            foreach (var tied in SortAndFindTies(numbers, order, entry))
            {
                TakeDistinctiveBytes(records, order.AsSpan(tied), numbers.AsSpan(tied));
                foreach (var similar in SortAndFindTies(numbers, order, tied)) order.AsSpan(similar).Sort(byKey);
            }
        }

        return order.Select(i => new Hit(ids[i], records[i], null));
    }

    private static ReadOnlySpan<byte> KeyIn(ReadOnlyMemory<byte> record) => new DocumentRecord(record.Span).Key;

    /// <summary>Sorts a part of both arrays by the numbers, and returns the runs of equal ones. The caller may change each run.</summary>
    private static IEnumerable<Range> SortAndFindTies(ulong[] numbers, int[] order, Range part)
    {
        var (first, count) = part.GetOffsetAndLength(numbers.Length);
        Array.Sort(numbers, order, first, count);
        for (int start = first, end = first + 1; start < first + count; start = end++)
        {
            while (end < first + count && numbers[end] == numbers[start]) end++;
            if (end - start > 1) yield return start..end;
        }
    }

    /// <summary>Takes the first bytes of some keys after their common prefix, as numbers that sort like them.</summary>
    private static void TakeDistinctiveBytes(ReadOnlyMemory<byte>[] records, ReadOnlySpan<int> order, Span<ulong> numbers)
    {
        var prefix = KeyIn(records[order[0]]);
        foreach (var i in order) prefix = prefix[..prefix.CommonPrefixLength(KeyIn(records[i]))];
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        for (var i = 0; i < order.Length; i++)
        {
            var rest = KeyIn(records[order[i]])[prefix.Length..];
            bytes.Clear();
            rest[..Math.Min(rest.Length, bytes.Length)].CopyTo(bytes);
            numbers[i] = BinaryPrimitives.ReadUInt64BigEndian(bytes);
        }
    }
}
