using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.Commands;

/// <summary>A document in the result of FT.SEARCH, with all that a reply shows of it, and all that sorts it among other shards'.</summary>
/// <param name="Version">The index of its last write, in the log of its shard.</param>
/// <param name="Value">The value by which the result is sorted.</param>
internal sealed record SearchRow(ReadOnlyMemory<byte> Key, long Version, SortValue? Value, List<NamedValue> Fields)
{
    private const int RowBytes = 256;
    private const int FieldBytes = 64;

    /// <summary>The cost of sorting a row in twice, in elements.</summary>
    private const int SortCost = 128;

    public double Score { get; init; }

    /// <summary>In a shard's part, the distance from the vector of KNN.</summary>
    public double Distance { get; init; }

    public ReadOnlyMemory<byte>? Payload { get; init; }

    /// <summary>What WITHSORTKEYS shows.</summary>
    public ReadOnlyMemory<byte>? SortKey { get; init; }

    /// <summary>Returns the order of a <see cref="Ranking"/>, so that the first rows of all shards are among the first of each.</summary>
    public static Comparison<SearchRow> Order(Func<SearchRow, SortValue?> valueOf, bool isDescending, TieOrder ties) => (left, right) =>
        Ranking.Compare(valueOf(left), valueOf(right), isDescending) is not 0 and var order ? order
        : ties.Compare(left.Version, left.Key.Span, right.Version, right.Key.Span);

    public static SearchRow Read(PartReader part, WorkBudget budget)
    {
        var (key, version) = (part.TakeText(), part.TakeInteger(long.MaxValue));
        SortValue? value = part.TakeBoolean() ? new SortValue(part.TakeDouble(), part.TakeOptional()) : null;
        var row = new SearchRow(key, version, value, [])
        {
            Score = part.TakeDouble(),
            Distance = part.TakeDouble(),
            Payload = part.TakeOptional(),
            SortKey = part.TakeOptional(),
        };
        var count = part.TakeCount();
        if (!budget.Visit(SortCost) || !budget.Allocate(RowBytes + (value?.Text?.Length ?? 0) + ((long)FieldBytes * count))) return row;
        while (row.Fields.Count < count) row.Fields.Add(new NamedValue(part.TakeText(), part.TakeOptional()));
        return row;
    }

    public void Write(PartWriter part)
    {
        part.Add(Key.Span);
        part.Add(Version);
        part.Add(Value is not null);
        if (Value is var (number, text))
        {
            part.Add(number);
            part.AddOptional(text);
        }

        part.Add(Score);
        part.Add(Distance);
        part.AddOptional(Payload);
        part.AddOptional(SortKey);
        part.Add(Fields.Count);
        foreach (var (name, value) in Fields)
        {
            part.Add(name.Span);
            part.AddOptional(value);
        }
    }
}
