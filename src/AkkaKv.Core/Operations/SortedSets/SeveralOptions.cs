using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.SortedSets;

internal enum Combination
{
    Union,
    Intersection,
    Difference,

    /// <summary>The intersection, but only how many there are.</summary>
    Count,
}

/// <summary>The keys and the options of commands on several sorted sets.</summary>
internal struct SeveralOptions
{
    /// <summary>Place of the first weight; 0 when there is none.</summary>
    private int _weights;

    /// <summary>Place of the first key.</summary>
    public int First { get; private set; }

    /// <summary>Keys.</summary>
    public int Count { get; private set; }

    public Aggregate Aggregate { get; private set; }

    /// <summary>AGGREGATE COUNT occurs before any error, even if a later AGGREGATE replaces it.</summary>
    public bool MentionsCount { get; private set; }

    public bool HasScores { get; private set; }

    /// <summary>Enough members.</summary>
    public long Limit { get; private set; }

    /// <summary>What is wrong; null when nothing is.</summary>
    public string? Error { get; private set; }

    /// <param name="at">Place of the number of keys.</param>
    /// <param name="command">Name of the command.</param>
    /// <param name="isStored">There is no reply that could have scores.</param>
    public static SeveralOptions Read(RequestArguments arguments, int at, string command, Combination combination, bool isStored)
    {
        var options = new SeveralOptions { First = at + 1, Limit = long.MaxValue };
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
    private int ReadOne(RequestArguments arguments, int i, Combination combination, bool isStored)
    {
        var rest = arguments.Count - i - 1;
        var isWeighted = combination is Combination.Union or Combination.Intersection;
        if (isWeighted && rest >= Count && arguments.Is(i, "WEIGHTS"u8))
        {
            _weights = i + 1;
            for (var key = 0; key < Count; key++)
            {
                if (!FloatText.TryParse(arguments[_weights + key], out _)) Error = "ERR weight value is not a float";
            }

            return 1 + Count;
        }

        if (combination != Combination.Count && !isStored && arguments.Is(i, "WITHSCORES"u8))
        {
            HasScores = true;
            return 1;
        }

        if (isWeighted && rest >= 1 && arguments.Is(i, "AGGREGATE"u8))
        {
            if (arguments.Is(i + 1, "SUM"u8)) Aggregate = Aggregate.Sum;
            else if (arguments.Is(i + 1, "MIN"u8)) Aggregate = Aggregate.Min;
            else if (arguments.Is(i + 1, "MAX"u8)) Aggregate = Aggregate.Max;
            else if (arguments.Is(i + 1, "COUNT"u8)) (Aggregate, MentionsCount) = (Aggregate.Count, true);
            else Error = Errors.Syntax;
        }
        else if (combination == Combination.Count && rest >= 1 && arguments.Is(i, "LIMIT"u8))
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
