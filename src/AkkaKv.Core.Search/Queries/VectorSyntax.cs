using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search;

/// <summary>Parses the clauses that search vectors.</summary>
internal static class VectorSyntax
{
    /// <summary>The start of the error for a problem that <see cref="Convert"/> finds.</summary>
    public const string InvalidVector = "Error parsing vector similarity query";

    /// <summary>FT.EXPLAIN shows this much of the name of a parameter.</summary>
    private const int ShownBytesMax = 64;

    private const string NeedsDialect = "vector queries need DIALECT 2";

    /// <summary>Takes <c>=&gt;[KNN count @field $vector [name value ...] [AS name]]</c>, and its attributes.</summary>
    public static Nearest? ReadNearest(ref QueryReader reader, IndexDefinition definition, int dialect)
    {
        if (dialect == 1) reader.Fail(NeedsDialect);
        reader.Expect("=>"u8);
        reader.Expect("["u8);
        if (!reader.TryTakeKeyword("KNN"u8)) reader.Fail("expected KNN");
        var (countAt, count) = (reader.At, reader.TakeNumber());
        if (count is not (>= 0 and < long.MaxValue) || count != Math.Truncate(count))
            reader.FailAt(countAt, "Syntax error", "expected the number of neighbours");
        reader.PeekValue();
        var start = reader.At;
        var field = new FieldSyntax(FieldSyntax.ReadName(ref reader, definition, isLenient: false), start, IsLenient: false);
        var distances = ReadVector(ref reader, field, double.PositiveInfinity);
        var attributes = new SortedList<string, byte[]>(StringComparer.Ordinal);
        while (reader.PeekValue() is not (']' or -1))
        {
            var name = reader.TryTakeKeyword("AS"u8) ? Attributes.DistanceName : Attributes.ReadName(ref reader, Attributes.OfNearest);
            attributes[name] = reader.TakeValue().ToArray();
            if (attributes[name].Length == 0) reader.Fail("expected a value");
        }

        reader.Expect("]"u8);
        if (Attributes.Follow(reader))
            foreach (var (name, value) in Attributes.Read(ref reader, Attributes.OfNearest)) attributes[name] = value;
        if (Attributes.Tune(distances, attributes) is { } problem) reader.FailAt(start, "Syntax error", problem);
        distances?.Name = attributes.GetValueOrDefault(Attributes.DistanceName) ?? [.. "__"u8, .. distances.Field.Name, .. "_score"u8];
        return distances is null ? null : new Nearest(distances, (long)count);
    }

    /// <summary>Takes the radius and the vector after <c>VECTOR_RANGE</c>.</summary>
    public static QueryNode ReadRange(ref QueryReader reader, FieldSyntax field)
    {
        if (field.IsLenient) reader.Fail(NeedsDialect);
        var (start, radius) = (reader.At, reader.TakeNumber());
        if (radius < 0) reader.FailAt(start, "Syntax error", "the radius must not be negative");
        return ReadVector(ref reader, field, radius) is { } distances ? new VectorRangeNode(distances) : new OrNode([]);
    }

    /// <summary>Converts the vector of a query to the stored form, unless the budget is exhausted. Returns the problem, or null.</summary>
    public static string? Convert(ReadOnlySpan<byte> blob, VectorFormat format, WorkBudget budget, out byte[] vector)
    {
        vector = [];
        if (blob.Length != format.BlobBytes)
            return $"query vector blob size ({blob.Length}) does not match index's expected size ({format.BlobBytes})";
        vector = new byte[format.StoredBytes];
        var isInvalid = budget.Allocate(vector.Length) && !format.TryConvert(blob, vector);
        return isInvalid ? "a component of the vector is not a finite number" : null;
    }

    private static VectorDistances? ReadVector(ref QueryReader reader, FieldSyntax syntax, double radius)
    {
        reader.PeekValue();
        var start = reader.At;
        var text = reader.Rest;
        var blob = reader.TakeParameter();
        if (syntax.Require(ref reader, FieldKind.Vector) is not { Vector: { } format } field || reader.Error is not null) return null;
        var parameter = text[..Math.Min(reader.At - start, ShownBytesMax)].ToArray();
        if (Convert(blob, format, reader.Budget, out var vector) is { } problem) reader.FailAt(start, InvalidVector, problem);
        return new VectorDistances(field, vector) { Radius = radius, Parameter = parameter };
    }
}
