using System.Text;
using AkkaKv.Core.Search.Aggregation;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>Parses <c>function count argument ... [AS name]</c> after REDUCE.</summary>
internal static class ReducerSyntax
{
    /// <summary>Returns the name of the result, and what creates the reducer. Both are void if the reader fails.</summary>
    public static (byte[] Name, Func<Pipeline, Reducer> Create) Read(ref ArgumentReader reader)
    {
        var function = BoundedText.Quote(reader.Take());
        function = Ascii.IsValid(function) ? function.ToUpperInvariant() : function;
        var arguments = reader.TakeList();
        var list = new ArgumentReader(arguments, first: 0);
        var create = function == "COUNT" ? static _ => new CountReducer()
            : list.Left == 0 ? null
            : function == "COLLECT" ? ReadCollect(ref list)
            : ReadOfProperty(function, AggregateOptions.NameOf(list.Take()), ref list);
        if (UsageOf(function) is not { } usage) reader.Fail($"No such reducer `{function}`");
        else if (create is null || list.Left > 0 || list.Error is not null) reader.Fail($"Bad arguments for {function}: expected {usage}");
        return (reader.TryTake("AS"u8) ? reader.Take().ToArray() : DefaultName(function, arguments), create!);
    }

    /// <summary>Returns null for an unknown reducer.</summary>
    private static string? UsageOf(string function) => function switch
    {
        "COUNT" => "0 arguments",
        "SUM" or "AVG" or "MIN" or "MAX" or "STDDEV" or "TOLIST" or "COUNT_DISTINCT" or "COUNT_DISTINCTISH" => "1 property",
        "QUANTILE" => "a property and a number from 0 to 1",
        "RANDOM_SAMPLE" => "a property and the size of the sample",
        "FIRST_VALUE" => "property [BY property [ASC|DESC]]",
        "COLLECT" => "FIELDS *|count property ... [DISTINCT] [SORTBY count property [ASC|DESC] ...] [LIMIT offset count]",
        _ => null,
    };

    private static Func<Pipeline, Reducer>? ReadOfProperty(string function, byte[] name, ref ArgumentReader list) => function switch
    {
        "SUM" or "AVG" => pipeline => new SumReducer(pipeline.ColumnOf(name), isAverage: function == "AVG"),
        "MIN" or "MAX" => pipeline => new ExtremeReducer(pipeline.ColumnOf(name), isMax: function == "MAX", pipeline.Features),
        "STDDEV" => pipeline => new DeviationReducer(pipeline.ColumnOf(name)),
        "TOLIST" => pipeline => new ListReducer(pipeline.ColumnOf(name)),
        "COUNT_DISTINCT" or "COUNT_DISTINCTISH" => pipeline => new DistinctCountReducer(pipeline.ColumnOf(name)),
        "QUANTILE" when list.TakeNumber(0, 1) is var fraction => pipeline => new QuantileReducer(pipeline.ColumnOf(name), fraction),
        "RANDOM_SAMPLE" when list.TakeInteger(0, long.MaxValue) is var size => pipeline => new SampleReducer(pipeline.ColumnOf(name), size),
        "FIRST_VALUE" => ReadFirstValue(name, ref list),
        _ => null,
    };

    private static Func<Pipeline, Reducer> ReadFirstValue(byte[] name, ref ArgumentReader list)
    {
        var by = list.TryTake("BY"u8) ? AggregateOptions.NameOf(list.Take()) : null;
        var isDescending = by is not null && AggregateOptions.ReadIsDescending(ref list);
        return pipeline => new FirstValueReducer(pipeline.ColumnOf(name), by is null ? null : pipeline.ColumnOf(by), isDescending);
    }

    private static Func<Pipeline, Reducer>? ReadCollect(ref ArgumentReader list)
    {
        if (!list.TryTake("FIELDS"u8)) return null;
        var names = list.TryTake("*"u8) ? null : AggregateOptions.ReadNames(ref list);
        if (names is [[(byte)'*']]) names = null;
        var keys = new List<(byte[] Name, bool IsDescending)>();
        var range = RowRange.All;
        var isDistinct = false;
        while (true)
        {
            if (list.TryTake("DISTINCT"u8)) isDistinct = true;
            else if (list.TryTake("SORTBY"u8)) keys = AggregateOptions.ReadSortKeys(ref list);
            else if (list.TryTake("LIMIT"u8)) range = AggregateOptions.ReadRange(ref list);
            else break;
        }

        return pipeline =>
            new CollectReducer(pipeline.Columns, names?.Select(pipeline.ColumnOf).ToArray(), pipeline.OrderOf(keys), range, isDistinct);
    }

    /// <summary>Returns the name that Redis gives a result, which clients look for.</summary>
    private static byte[] DefaultName(string function, RequestArguments arguments)
    {
        List<byte> name = [.. "__generated_alias"u8, .. Encoding.UTF8.GetBytes(function)];
        for (var i = 0; i < arguments.Count; i++) name.AddRange([.. i == 0 ? ""u8 : ","u8, .. AggregateOptions.NameOf(arguments[i])]);
        return [.. name.Select(static next => char.IsAsciiLetterUpper((char)next) ? (byte)(next | 0x20) : next)];
    }
}
