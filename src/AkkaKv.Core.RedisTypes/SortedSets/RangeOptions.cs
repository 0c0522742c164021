using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.SortedSets;

/// <summary>The bounds and options of the ZRANGE family.</summary>
internal struct RangeOptions
{
    private int _min;
    private int _max;
    private long _offset;
    private long _count;

    public RangeKind Kind { get; private set; }

    /// <summary>True if the order is from highest to lowest.</summary>
    public bool IsReversed { get; private set; }

    public bool HasScores { get; private set; }

    /// <summary>The error reply, or null if the options are valid.</summary>
    public string? Error { get; private set; }

    /// <summary>Parses the bounds and options.</summary>
    /// <param name="at">The argument index of the first bound.</param>
    /// <param name="kind">The kind that the command implies; null if an option selects it.</param>
    /// <param name="isReversed">The direction that the command implies; null if REV selects it.</param>
    /// <param name="isStored">Whether the result is stored, which rules out WITHSCORES.</param>
    public static RangeOptions Read(RequestArguments arguments, int at, RangeKind? kind, bool? isReversed, bool isStored = false)
    {
        var options = new RangeOptions { _count = -1 };
        for (var i = at + 2; i < arguments.Count && options.Error is null; i++)
        {
            if (!isStored && arguments.Is(i, "WITHSCORES"u8)) options.HasScores = true;
            else if (isReversed is null && arguments.Is(i, "REV"u8)) isReversed = true;
            else if (kind is null && arguments.Is(i, "BYLEX"u8)) kind = RangeKind.Lex;
            else if (kind is null && arguments.Is(i, "BYSCORE"u8)) kind = RangeKind.Score;
            else if (!arguments.Is(i, "LIMIT"u8) || i + 2 >= arguments.Count) options.Error = Errors.Syntax;
            else if (!options.TryLimit(arguments[++i], arguments[++i])) options.Error = Errors.NotAnInteger;
        }

        options.Kind = kind ?? RangeKind.Rank;
        options.IsReversed = isReversed ?? false;
        (options._min, options._max) = options.IsReversed && options.Kind != RangeKind.Rank ? (at + 1, at) : (at, at + 1);
        options.Error ??=
            options._count != -1 && options.Kind == RangeKind.Rank
                ? "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"
            : options.HasScores && options.Kind == RangeKind.Lex
                ? "ERR syntax error, WITHSCORES not supported in combination with BYLEX"
            : RangeBounds.Check(options.Kind, arguments[options._min], arguments[options._max]);
        return options;
    }

    public readonly RankRange Find(SortedSetValue set, RequestArguments arguments, Features features)
    {
        var range = set.Find(Kind, arguments[_min], arguments[_max], features, IsReversed);
        return Kind == RangeKind.Rank ? range : range.Limit(_offset, _count, IsReversed);
    }

    private bool TryLimit(ReadOnlySpan<byte> offset, ReadOnlySpan<byte> count) =>
        RespNumber.TryParse(offset, out _offset) && RespNumber.TryParse(count, out _count);
}
