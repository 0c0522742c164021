using AkkaKv.Core.RedisTypes.Geo;

namespace AkkaKv.Core.Search;

/// <summary>Parses the conditions on one field, other than words.</summary>
/// <param name="Field">Null if the index has no such field.</param>
/// <param name="Start">The offset of the field's name.</param>
/// <param name="IsLenient">True if a field of another type matches nothing, as in dialect 1, instead of being an error.</param>
internal readonly record struct FieldSyntax(IndexField? Field, int Start, bool IsLenient)
{
    public const string NeedsIndexEmpty = "Use `INDEXEMPTY` in field creation in order to index and query for empty strings";

    private static Bound Lowest => new(double.NegativeInfinity);

    private static Bound Highest => new(double.PositiveInfinity);

    /// <summary>Takes <c>@name</c>. Returns null for an unknown field.</summary>
    public static IndexField? ReadName(ref QueryReader reader, IndexDefinition definition, bool isLenient, bool hasMarker = true)
    {
        reader.CountTerm();
        if (hasMarker) reader.Expect("@"u8);
        var start = hasMarker ? Math.Max(0, reader.At - 1) : reader.At;
        var field = definition.FindField(reader.TakeWord("the name of a field"));
        reader.Budget.Visit(definition.Fields.Count / 2);
        if (field is null && !isLenient) reader.FailAt(start, "Unknown field", "the schema has no such field");
        return field;
    }

    /// <summary>Returns the circle of a geographical filter; null if a number or the unit is invalid.</summary>
    public static Area? CircleOf(double longitude, double latitude, double radius, ReadOnlySpan<byte> unit) =>
        new Coordinates(longitude, latitude) is { IsValid: true } center && Unit.TryRead(unit, out var meters) && radius >= 0
            ? new Area(center, radius * meters, radius * meters, IsBox: false)
            : null;

    /// <summary>Returns the field if it has a type; otherwise null.</summary>
    public IndexField? Require(ref QueryReader reader, FieldKind kind)
    {
        if (Field?.Kind == kind) return Field;
        if (!IsLenient) reader.FailAt(Start, $"Expected a {kind.ToString().ToUpperInvariant()} field", "the field has another type");
        return null;
    }

    /// <summary>Takes <c>{tag | ...}</c>.</summary>
    public QueryNode ReadTags(ref QueryReader reader)
    {
        var field = Require(ref reader, FieldKind.Tag);
        var tags = new List<QueryNode>();
        reader.Expect("{"u8);
        do
        {
            var (start, tag) = (reader.At, TagSyntax.Read(ref reader, Field?.Is(FieldOptions.CaseSensitive) == true));
            if (tag is { Kind: PatternKind.Exact, Text: [] } && Field?.Is(FieldOptions.IndexEmpty) == false)
                reader.FailAt(start, "Syntax error", NeedsIndexEmpty);
            tags.Add(new TagNode(field, tag));
        }
        while (reader.TryTake("|"u8));
        reader.Expect("}"u8);
        return tags is [var only] ? only : new OrNode(tags);
    }

    /// <summary>Takes an operator such as <c>&gt;=</c>, and a number.</summary>
    public QueryNode ReadComparison(ref QueryReader reader)
    {
        var relation = reader.Take(reader.Rest is [_, (byte)'=', ..] ? 2 : 1);
        if (relation is [(byte)'=' or (byte)'!']) reader.Fail("expected '=' after it");
        var bound = new Bound(reader.TakeNumber(), IsExclusive: relation.Length == 1);
        return relation[0] switch
        {
            (byte)'<' => Range(ref reader, Lowest, bound),
            (byte)'>' => Range(ref reader, bound, Highest),
            (byte)'=' => Range(ref reader, bound, bound),
            _ => new NotNode(Range(ref reader, bound, bound)),
        };
    }

    /// <summary>Takes what is between brackets: one or two numbers, a circle, or a range of vectors.</summary>
    public QueryNode ReadRange(ref QueryReader reader)
    {
        reader.Expect("["u8);
        QueryNode node;
        if (reader.TryTakeKeyword("VECTOR_RANGE"u8))
        {
            node = VectorSyntax.ReadRange(ref reader, this);
        }
        else
        {
            var low = ReadBound(ref reader);
            var high = reader.PeekValue() == ']' && !low.IsExclusive ? low : ReadBound(ref reader);
            node = reader.PeekValue() is ']' or -1 ? Range(ref reader, low, high) : ReadCircle(ref reader, low.Value, high.Value);
        }

        reader.Expect("]"u8);
        return node;
    }

    private static Bound ReadBound(ref QueryReader reader)
    {
        var isExclusive = reader.PeekValue() == '(' && reader.TryTakeAdjacent("("u8);
        return new Bound(reader.TakeNumber(), isExclusive);
    }

    private QueryNode Range(ref QueryReader reader, Bound low, Bound high) =>
        Require(ref reader, FieldKind.Numeric) is { } field ? new RangeNode(field, low, high) : new OrNode([]);

    private QueryNode ReadCircle(ref QueryReader reader, double longitude, double latitude)
    {
        var circle = CircleOf(longitude, latitude, reader.TakeNumber(), reader.TakeValue());
        if (circle is null) reader.FailAt(Start, "Invalid GeoFilter", "expected a longitude, a latitude, a radius, and m, km, mi or ft");
        return Require(ref reader, FieldKind.Geo) is { } field && circle is { } area ? new GeoNode(field, area) : new OrNode([]);
    }
}
