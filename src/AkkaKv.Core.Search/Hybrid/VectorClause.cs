using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Hybrid;

/// <summary>The arguments of VSIM.</summary>
internal sealed class VectorClause
{
    private const int DefaultCount = 10;

    private byte[] _field = [];

    /// <summary>A parameter such as <c>$name</c>, or the vector itself, which older clients send.</summary>
    private byte[] _vector = [];
    private double? _radius;
    private int? _breadth;
    private double? _epsilon;
    private bool _isExact;

    private enum Policy
    {
        Adhoc,
        Batches,
    }

    /// <summary>The number of neighbours; null for RANGE.</summary>
    public long? Count { get; private set; }

    /// <summary>The query that the neighbours must match.</summary>
    public byte[] Filter { get; private set; } = [(byte)'*'];

    /// <summary>Null without YIELD_SCORE_AS.</summary>
    public byte[]? ScoreName { get; private set; }

    /// <summary>Takes what follows VSIM.</summary>
    public void Read(ref ArgumentReader reader)
    {
        if (reader.Take() is [(byte)'@', .. var field]) _field = field.ToArray();
        else reader.Fail("Missing @ prefix for vector field name");
        _vector = reader.Take().ToArray();

        if (reader.TryTake("KNN"u8)) reader.Fail(ReadNearest(reader.TakeList()));
        else if (reader.TryTake("RANGE"u8)) reader.Fail(ReadRange(reader.TakeList()));
        else Count = DefaultCount;

        if (reader.TryTake("FILTER"u8)) ReadFilter(ref reader);
        TryReadScoreName(ref reader);
    }

    /// <summary>Looks up the field and the vector. Returns the error reply, or null.</summary>
    /// <param name="distances">Null after an error, or if the budget is exhausted.</param>
    public string? Resolve(IndexDefinition definition, QueryOptions options, WorkBudget budget, out VectorDistances? distances)
    {
        distances = null;
        if (definition.FindField(_field) is not { } field) return $"Unknown field `{BoundedText.Quote(_field)}`";
        if (field.Vector is not { } format) return $"Expected a VECTOR field `{BoundedText.Quote(_field)}`";
        if (FindBlob(options) is not { } blob) return $"No such parameter `{BoundedText.Quote(_vector.AsSpan(1))}`: pass it with PARAMS";
        if (VectorSyntax.Convert(blob, format, budget, out var vector) is { } problem) return $"{VectorSyntax.InvalidVector}: {problem}";
        if (budget.IsExhausted) return null;

        distances = new VectorDistances(field, vector)
        {
            Radius = _radius ?? double.PositiveInfinity,
            Breadth = _breadth,
            Epsilon = _epsilon,
            IsExact = _isExact,
        };
        return null;
    }

    /// <summary>The reader is a copy, so nothing is taken.</summary>
    private static bool IsCountNext(ArgumentReader reader) => RespNumber.TryParse(reader.Take(), out var count) && count >= 0;

    /// <summary>Returns null for a missing parameter. A vector may begin with <c>$</c> too, but is hardly ever printable.</summary>
    private byte[]? FindBlob(QueryOptions options)
    {
        if (_vector.AsSpan() is not [(byte)'$', .. var name]) return _vector;
        if (options.Parameters.TryGetValue(BoundedText.KeyOf(name), out var blob)) return blob;
        return name.ContainsAnyExceptInRange((byte)' ', (byte)'~') ? _vector : null;
    }

    private string? ReadNearest(RequestArguments arguments)
    {
        var list = new ArgumentReader(arguments, first: 0);
        while (list.Left > 0)
        {
            if (list.TryTake("K"u8)) Count = list.TakeInteger(1, long.MaxValue);
            else if (list.TryTake("EF_RUNTIME"u8)) _breadth = (int)list.TakeInteger(1, int.MaxValue);
            else if (list.TryTake("SHARD_K_RATIO"u8)) list.TakeNumber(0, 1); // Every shard contributes K neighbours.
            else if (!TryReadScoreName(ref list)) list.RejectNextIn("KNN");
        }

        return list.Error ?? (Count is null ? "Missing required argument K" : null);
    }

    private string? ReadRange(RequestArguments arguments)
    {
        var list = new ArgumentReader(arguments, first: 0);
        while (list.Left > 0)
        {
            if (list.TryTake("RADIUS"u8)) _radius = list.TakeNumber(0, double.PositiveInfinity);
            else if (list.TryTake("EPSILON"u8)) _epsilon = list.TakeNumber(0, double.MaxValue);
            else if (!TryReadScoreName(ref list)) list.RejectNextIn("RANGE");
        }

        return list.Error ?? (_radius is null ? "Missing required argument RADIUS" : null);
    }

    private void ReadFilter(ref ArgumentReader reader)
    {
        if (!IsCountNext(reader))
        {
            ReadFilterArguments(ref reader);
            return;
        }

        var list = new ArgumentReader(reader.TakeList(), first: 0);
        if (list.Left == 0) list.Fail("Missing filter-expression for FILTER");
        else ReadFilterArguments(ref list);
        if (list.Left > 0) list.RejectNextIn("FILTER");
        reader.Fail(list.Error);
    }

    private void ReadFilterArguments(ref ArgumentReader reader)
    {
        Filter = reader.Take().ToArray();
        while (true)
        {
            if (reader.TryTake("POLICY"u8)) _isExact = reader.Take<Policy>() == Policy.Adhoc;
            else if (reader.TryTake("BATCH_SIZE"u8)) reader.TakeInteger(1, long.MaxValue); // A graph is not searched in batches.
            else break;
        }
    }

    private bool TryReadScoreName(ref ArgumentReader reader)
    {
        if (!reader.TryTake("YIELD_SCORE_AS"u8)) return false;
        ScoreName = reader.Take().ToArray();
        return true;
    }
}
