using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Search.Commands;

/// <summary>
/// Takes the rows of an aggregation from the shards to the asking server. A row travels with the distance and the version of its document,
/// which give the <see cref="DocumentOrder"/> among the rows of all shards.
/// </summary>
internal static class PartRows
{
    /// <summary>The distance and the version are the last values of a row, where no step looks.</summary>
    private const int OrderColumns = 2;

    /// <summary>The memory of a row that is not decoded yet, in a list that grows by doubling.</summary>
    private const int EntryBytes = 96;

    /// <summary>Returns the rows of documents, with the columns that <see cref="Write"/> needs.</summary>
    public static IEnumerable<Value[]> Read(DocumentRows documents, IndexReader reader, IEnumerable<Hit> hits)
    {
        var (row, current) = (new Value[documents.Columns.Count + OrderColumns], default(Hit));
        foreach (var values in documents.Read(reader, hits.Select(hit => current = hit)))
        {
            values.CopyTo(row, 0);
            (row[^2], row[^1]) = (Value.Of(current.Value?.Number ?? 0), Value.Of(new DocumentRecord(current.Record.Span).Version));
            yield return row;
        }
    }

    public static void Write(IEnumerable<Value[]> rows, Query query, PipelineRun run, PartWriter part)
    {
        foreach (var row in rows.TakeWhile(_ => !part.IsTooLong))
        {
            run.KeepRow(); // Its charge stands for the copy in the part.
            part.Add(true);
            if (query.Nearest is not null) part.Add(row[^2].Number);
            part.Add((long)row[^1].Number);
            part.AddRow(row.AsSpan(..^OrderColumns));
        }

        part.Add(false);
        part.Add(run.Total);
    }

    /// <summary>Sets the total, and returns the rows of all parts in one array that is filled again and again.</summary>
    public static IEnumerable<Value[]> Merge(List<PartReader> parts, int columns, Query query, PipelineRun run)
    {
        var entries = new List<Entry>();
        foreach (var part in parts)
        {
            while (run.Budget.Visit(IndexReader.SortCost) && run.Budget.Allocate(EntryBytes) && part.TakeBoolean())
            {
                var distance = query.Nearest is null ? 0 : part.TakeDouble();
                entries.Add(new Entry(distance, part.TakeInteger(long.MaxValue), entries.Count, part, part.TakeText()));
            }

            if (run.IsStopped) return [];
            run.Total += part.TakeInteger();
        }

        entries.Sort();
        if (query.Nearest is not { Count: var nearest }) return Decode(entries, columns, run);
        run.Total = Math.Min(run.Total, nearest);
        return Decode(entries.Take((int)Math.Min(entries.Count, nearest)), columns, run);
    }

    private static IEnumerable<Value[]> Decode(IEnumerable<Entry> entries, int columns, PipelineRun run) =>
        EncodedRow.Decode(entries.Select(static entry => new EncodedRow(entry.Part, entry.Row)), columns, run);

    /// <param name="Number">Keeps the documents of one write in the order in which their shard has sent them.</param>
    private readonly record struct Entry(double Distance, long Version, int Number, PartReader Part, ReadOnlyMemory<byte> Row)
        : IComparable<Entry>
    {
        public int CompareTo(Entry other) => (Distance, Version, Number).CompareTo((other.Distance, other.Version, other.Number));
    }
}
