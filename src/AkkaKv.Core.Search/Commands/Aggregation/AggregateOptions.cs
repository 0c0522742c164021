using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>The arguments of FT.AGGREGATE after the query.</summary>
internal sealed class AggregateOptions(QueryContext context)
{
    private const int ArgumentCost = 16;
    private const int ArgumentBytes = 128;

    public QueryOptions Query { get; } = new(context);

    /// <summary>Each adds a step. Their names are resolved after the query is parsed, which needs the last arguments.</summary>
    public List<Action<Pipeline>> Steps { get; } = [];

    public bool AddsScores { get; private set; }

    /// <summary>Null without WITHCURSOR.</summary>
    public CursorOptions? Cursor { get; private set; }

    /// <summary>Returns the name of a property, which may be written with <c>@</c>.</summary>
    public static byte[] NameOf(ReadOnlySpan<byte> property) => property[(property.StartsWith((byte)'@') ? 1 : 0)..].ToArray();

    /// <summary>Takes a count and that many properties.</summary>
    public static List<byte[]> ReadNames(ref ArgumentReader reader) =>
        SchemaParser.ToList(reader.TakeList()).ConvertAll(static property => NameOf(property));

    /// <summary>Takes the count of SORTBY, and the properties with their directions.</summary>
    public static List<(byte[] Name, bool IsDescending)> ReadSortKeys(ref ArgumentReader reader)
    {
        var keys = new List<(byte[], bool)>();
        for (var list = new ArgumentReader(reader.TakeList(), first: 0); list.Left > 0;)
            keys.Add((NameOf(list.Take()), ReadIsDescending(ref list)));
        return keys;
    }

    /// <summary>Takes ASC or DESC if it is next.</summary>
    public static bool ReadIsDescending(ref ArgumentReader reader) => !reader.TryTake("ASC"u8) && reader.TryTake("DESC"u8);

    public static RowRange ReadRange(ref ArgumentReader reader) =>
        new(reader.TakeInteger(0, long.MaxValue), reader.TakeInteger(0, long.MaxValue));

    /// <summary>Charges for parsing and keeping the arguments from index 3 on. Returns false if the budget is exhausted.</summary>
    public static bool TryCharge(RequestArguments arguments, IndexDefinition definition, WorkBudget budget)
    {
        var bytes = 0L;
        for (var i = 3; i < arguments.Count; i++) bytes += ArgumentBytes + (2 * HeapSize.OfBytes(arguments[i].Length));
        return budget.Allocate(bytes) && budget.Visit((long)arguments.Count * (ArgumentCost + (definition.Fields.Count / 2)));
    }

    /// <summary>Returns the error reply, or null.</summary>
    public string? Read(RequestArguments arguments, IndexDefinition definition, WorkBudget budget)
    {
        if (!TryCharge(arguments, definition, budget)) return null;
        var reader = new ArgumentReader(arguments, first: 3);
        while (reader.Left > 0)
        {
            if (TryReadStep(ref reader) is { } step) Steps.Add(step);
            else if (reader.TryTake("WITHCURSOR"u8)) ReadCursor(ref reader);
            else if (reader.TryTake("ADDSCORES"u8)) AddsScores = true;
            else if (!TryReadCount(ref reader) && !Query.TryRead(ref reader, definition)) reader.RejectNext();
            if (Steps.Count > Pipeline.StepsMax) reader.Fail($"ERR an aggregation may have at most {Pipeline.StepsMax} steps");
        }

        return reader.Error;
    }

    /// <summary>The count is always exact.</summary>
    private static bool TryReadCount(ref ArgumentReader reader) => reader.TryTake("WITHCOUNT"u8) || reader.TryTake("WITHOUTCOUNT"u8);

    public static Action<Pipeline>? TryReadStep(ref ArgumentReader reader) =>
        reader.TryTake("LOAD"u8) ? ReadLoad(ref reader)
        : reader.TryTake("APPLY"u8) ? ReadApply(ref reader)
        : reader.TryTake("GROUPBY"u8) ? ReadGroup(ref reader)
        : reader.TryTake("SORTBY"u8) ? ReadSort(ref reader)
        : reader.TryTake("FILTER"u8) && reader.Take().ToArray() is var condition ? pipeline => pipeline.Filter(condition)
        : reader.TryTake("LIMIT"u8) && ReadRange(ref reader) is var range ? pipeline => pipeline.Limit(range)
        : null;

    private static Action<Pipeline> ReadLoad(ref ArgumentReader reader)
    {
        if (reader.TryTake("*"u8)) return static pipeline => pipeline.Load(properties: null);
        var properties = new List<(byte[], byte[])>();
        var list = new ArgumentReader(reader.TakeList(), first: 0);
        while (list.Left > 0)
        {
            var identifier = NameOf(list.Take());
            properties.Add((identifier, list.TryTake("AS"u8) ? list.Take().ToArray() : identifier));
        }

        reader.Fail(list.Error);
        return pipeline => pipeline.Load(properties);
    }

    private static Action<Pipeline> ReadApply(ref ArgumentReader reader)
    {
        var expression = reader.Take().ToArray();
        var name = reader.TryTake("AS"u8) ? reader.Take().ToArray() : expression;
        return pipeline => pipeline.Apply(expression, name);
    }

    private static Action<Pipeline> ReadSort(ref ArgumentReader reader)
    {
        var keys = ReadSortKeys(ref reader);
        long? countMax = reader.TryTake("MAX"u8) && reader.TakeInteger(0, long.MaxValue) is > 0 and var count ? count : null;
        return pipeline => pipeline.Sort(pipeline.OrderOf(keys), countMax);
    }

    private static Action<Pipeline> ReadGroup(ref ArgumentReader reader)
    {
        var (keys, reducers) = (ReadNames(ref reader), new List<(byte[] Name, Func<Pipeline, Reducer> Create)>());
        while (reader.TryTake("REDUCE"u8)) reducers.Add(ReducerSyntax.Read(ref reader));
        return pipeline => pipeline.Group(keys, reducers.ConvertAll(one => (one.Name, one.Create(pipeline))));
    }

    private void ReadCursor(ref ArgumentReader reader)
    {
        var (count, idle) = CursorOptions.Default;
        while (true)
        {
            if (reader.TryTake("COUNT"u8)) count = reader.TakeInteger(1, long.MaxValue);
            else if (reader.TryTake("MAXIDLE"u8)) idle = reader.TakeInteger(1, long.MaxValue);
            else break;
        }

        Cursor = new CursorOptions(count, Math.Min(idle, CursorOptions.Default.IdleMilliseconds));
    }
}
