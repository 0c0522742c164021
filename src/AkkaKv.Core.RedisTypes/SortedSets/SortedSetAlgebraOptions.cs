using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.SortedSets;

internal enum SortedSetOperator
{
    Union,
    Intersection,
    Difference,

    /// <summary>The cardinality of the intersection (ZINTERCARD).</summary>
    Count,
}

/// <summary>The keys and options of commands that combine sorted sets.</summary>
internal struct SortedSetAlgebraOptions
{
    /// <summary>The argument index of the first weight, or 0 without WEIGHTS.</summary>
    private int _weights;

    /// <summary>The argument index of the first key.</summary>
    public int First { get; private set; }

    /// <summary>The number of keys.</summary>
    public int Count { get; private set; }

    public Aggregate Aggregate { get; private set; }

    /// <summary>True if AGGREGATE COUNT occurs before any error, even if a later AGGREGATE replaces it.</summary>
    public bool MentionsCount { get; private set; }

    public bool HasScores { get; private set; }

    /// <summary>LIMIT: the count at which ZINTERCARD stops.</summary>
    public long Limit { get; private set; }

    /// <summary>The error reply, or null if the options are valid.</summary>
    public string? Error { get; private set; }

    /// <summary>Parses the keys and options.</summary>
    /// <param name="at">The argument index of numkeys.</param>
    /// <param name="command">The command name, for errors.</param>
    /// <param name="isStored">Whether the result is stored, which rules out WITHSCORES.</param>
    public static SortedSetAlgebraOptions Read(
        RequestArguments arguments, int at, string command, SortedSetOperator combination, bool isStored)
    {
        var options = new SortedSetAlgebraOptions { First = at + 1, Limit = long.MaxValue };
        if (!RespNumber.TryParse(arguments[at], out var count)) return options with { Error = Errors.NotAnInteger };
        if (count < 1) return options with { Error = $"ERR at least 1 input key is needed for '{command}' command" };
        if (count > arguments.Count - options.First) return options with { Error = Errors.Syntax };
        options.Count = (int)count;
        for (var i = options.First + options.Count; i < arguments.Count && options.Error is null;)
            i += options.ReadOne(arguments, i, combination, isStored);
        return options;
    }

    public readonly double WeightOf(RequestArguments arguments, int key) => _weights > 0 ? FloatText.Read(arguments[_weights + key]) : 1;

    /// <summary>Reads the option at <paramref name="i"/> and returns how many arguments it takes.</summary>
    private int ReadOne(RequestArguments arguments, int i, SortedSetOperator combination, bool isStored)
    {
        var remaining = arguments.Count - i - 1;
        var isWeighted = combination is SortedSetOperator.Union or SortedSetOperator.Intersection;
        if (isWeighted && remaining >= Count && arguments.Is(i, "WEIGHTS"u8))
        {
            _weights = i + 1;
            for (var key = 0; key < Count; key++)
            {
                if (!FloatText.TryParse(arguments[_weights + key], out _)) Error = "ERR weight value is not a float";
            }

            return 1 + Count;
        }

        if (combination != SortedSetOperator.Count && !isStored && arguments.Is(i, "WITHSCORES"u8))
        {
            HasScores = true;
            return 1;
        }

        if (isWeighted && remaining >= 1 && arguments.Is(i, "AGGREGATE"u8))
        {
            if (arguments.Is(i + 1, "SUM"u8)) Aggregate = Aggregate.Sum;
            else if (arguments.Is(i + 1, "MIN"u8)) Aggregate = Aggregate.Min;
            else if (arguments.Is(i + 1, "MAX"u8)) Aggregate = Aggregate.Max;
            else if (arguments.Is(i + 1, "COUNT"u8)) (Aggregate, MentionsCount) = (Aggregate.Count, true);
            else Error = Errors.Syntax;
        }
        else if (combination == SortedSetOperator.Count && remaining >= 1 && arguments.Is(i, "LIMIT"u8))
        {
            if (!RespNumber.TryParse(arguments[i + 1], out var limit) || limit < 0) Error = "ERR LIMIT can't be negative";
            Limit = limit == 0 ? long.MaxValue : limit;
        }
        else
        {
            Error = Errors.Syntax;
        }

        return 2;
    }
}
