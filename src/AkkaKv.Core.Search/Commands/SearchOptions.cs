using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>The arguments of FT.SEARCH after the query.</summary>
internal sealed class SearchOptions(IndexDefinition definition, QueryContext context, WorkBudget budget)
{
    private const int DefaultCount = 10;
    private const int ArgumentCost = 8;

    public QueryOptions Query { get; } = new(context);

    /// <summary>The conditions of FILTER, GEOFILTER and INKEYS, which hold beside the query.</summary>
    public List<QueryNode> Filters { get; } = [];

    /// <summary>What RETURN names, and what the reply calls it; null for whole documents.</summary>
    public List<(byte[] Identifier, byte[] Name)>? Returned { get; private set; }

    public bool HasContent => !IsWithoutContent && Returned is not [];

    /// <summary>Null if no text is highlighted or summarized.</summary>
    public HighlightOptions? Highlights { get; private set; }

    public bool WithScores { get; private set; }

    public bool WithSortKeys { get; private set; }

    public bool WithPayloads { get; private set; }

    public byte[]? SortBy { get; private set; }

    public bool IsDescending { get; private set; }

    public long Offset { get; private set; }

    public long Count { get; private set; } = DefaultCount;

    private bool IsWithoutContent { get; set; }

    /// <summary>Returns the error reply, or null.</summary>
    public string? Read(RequestArguments arguments)
    {
        var bytes = 0L;
        for (var i = 3; i < arguments.Count; i++) bytes += HeapSize.OfBytes(arguments[i].Length);
        if (!budget.Allocate(bytes) || !budget.Visit((long)arguments.Count * (ArgumentCost + (definition.Fields.Count / 2)))) return null;
        var reader = new ArgumentReader(arguments, first: 3);
        while (reader.Left > 0)
        {
            if (!TryReadOutput(ref reader) && !TryReadCondition(ref reader) && !Query.TryRead(ref reader, definition))
                reader.RejectNext();
        }

        return reader.Error;
    }

    private static Bound ReadBound(ref ArgumentReader reader)
    {
        var text = reader.Take();
        var isExclusive = text.StartsWith((byte)'(');
        if (!FloatText.TryParse(text[(isExclusive ? 1 : 0)..], out var value))
            reader.Reject($"'{BoundedText.Quote(text)}' is not a number");
        return new Bound(value, isExclusive);
    }

    private bool TryReadOutput(ref ArgumentReader reader)
    {
        if (reader.TryTake("LIMIT"u8)) (Offset, Count) = (reader.TakeInteger(0, long.MaxValue), reader.TakeInteger(0, long.MaxValue));
        else if (reader.TryTake("RETURN"u8)) ReadReturned(reader.TakeList());
        else if (reader.TryTake("SORTBY"u8)) ReadSortBy(ref reader);
        else if (reader.TryTake("NOCONTENT"u8)) IsWithoutContent = true;
        else if (reader.TryTake("WITHSORTKEYS"u8)) WithSortKeys = true;
        else if (reader.TryTake("WITHPAYLOADS"u8)) WithPayloads = true;
        else if (reader.TryTake("WITHSCORES"u8)) WithScores = true;
        else if (reader.TryTake("HIGHLIGHT"u8)) (Highlights ??= new HighlightOptions(definition)).ReadHighlight(ref reader);
        else if (reader.TryTake("SUMMARIZE"u8)) (Highlights ??= new HighlightOptions(definition)).ReadSummary(ref reader);
        else if (reader.TryTake("EXPLAINSCORE"u8) || reader.TryTake("EXPANDER"u8) || reader.TryTake("PAYLOAD"u8)) reader.RejectFeature();
        else return reader.TryTake("WITHCOUNT"u8) || reader.TryTake("WITHOUTCOUNT"u8); // The count is always exact.
        return true;
    }

    private bool TryReadCondition(ref ArgumentReader reader)
    {
        if (reader.TryTake("INKEYS"u8))
        {
            if (reader.TakeList() is { Count: > 0 } keys) Filters.Add(new KeysNode(SchemaParser.ToList(keys)));
        }
        else if (reader.TryTake("FILTER"u8))
        {
            var field = definition.FindField(reader.Take());
            var low = ReadBound(ref reader);
            var high = ReadBound(ref reader);
            Filters.Add(field?.Kind == FieldKind.Numeric ? new RangeNode(field, low, high) : new OrNode([]));
        }
        else if (reader.TryTake("GEOFILTER"u8))
        {
            var field = definition.FindField(reader.Take());
            var longitude = ReadBound(ref reader).Value;
            var latitude = ReadBound(ref reader).Value;
            var radius = ReadBound(ref reader).Value;
            var circle = FieldSyntax.CircleOf(longitude, latitude, radius, reader.Take());
            if (circle is null) reader.Reject("expected a field, a longitude, a latitude, a radius, and m, km, mi or ft");
            Filters.Add(field?.Kind == FieldKind.Geo && circle is { } area ? new GeoNode(field, area) : new OrNode([]));
        }
        else
        {
            return false;
        }

        return true;
    }

    private void ReadSortBy(ref ArgumentReader reader)
    {
        var name = reader.Take();
        SortBy = name[(name.StartsWith((byte)'@') ? 1 : 0)..].ToArray();
        IsDescending = reader.TryTake("DESC"u8);
        if (!IsDescending) reader.TryTake("ASC"u8);
    }

    private void ReadReturned(RequestArguments list)
    {
        Returned = [];
        for (var i = 0; i < list.Count; i++)
        {
            var identifier = list[i].ToArray();
            Returned.Add((identifier, i + 2 < list.Count && list.Is(i + 1, "AS"u8) ? list[i += 2].ToArray() : identifier));
        }
    }
}
