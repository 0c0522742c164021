using AkkaKv.Core.Json;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>The functions of Unix timestamps. They work in UTC.</summary>
internal static class TimeFunctions
{
    /// <summary>The cost of one byte of a format. Two bytes may stand for a whole date.</summary>
    private const int FormatCost = 8;

    public static readonly Function[] All =
    [
        Of("minute", static time => time.Seconds - time.Second),
        Of("hour", static time => time.Seconds - (time.SecondOfDay % 3600)),
        Of("day", static time => time.Seconds - time.SecondOfDay),
        Of("month", static time => UnixTime.StartOf(time.Date.Year, time.Date.Month)),
        Of("dayofweek", static time => (int)time.Date.DayOfWeek),
        Of("dayofmonth", static time => time.Date.Day),
        Of("dayofyear", static time => time.Date.DayOfYear - 1),
        Of("monthofyear", static time => time.Date.Month - 1),
        Of("year", static time => time.Date.Year),
        new("timefmt", "vs", 4, Format) { ArgumentsMin = 1 },
        new("parsetime", "ss", 4, Parse) { ArgumentsMin = 1 },
    ];

    /// <summary>As in Redis, a time before 1970 has no parts.</summary>
    private static Function Of(string name, Func<UnixTime, long> part) => new(name, "v", 2, (arguments, evaluation) =>
        evaluation.NumberOf(arguments[0]) is >= 0 and var seconds && UnixTime.Of(seconds) is { } time ? Value.Of(part(time)) : Value.Null);

    private static ReadOnlySpan<byte> FormatIn(ReadOnlySpan<Value> arguments, Evaluation evaluation)
    {
        var format = arguments.Length > 1 ? arguments[1].Text : "%FT%TZ"u8;
        return evaluation.Budget.Visit((long)FormatCost * format.Length) ? format : [];
    }

    private static Value Format(ReadOnlySpan<Value> arguments, Evaluation evaluation)
    {
        if (evaluation.NumberOf(arguments[0]) is not { } seconds || UnixTime.Of(seconds) is not { } time) return Value.Null;
        using var text = new JsonBuffer(evaluation.Budget);
        TimeFormat.Write(time, FormatIn(arguments, evaluation), text);
        return text.Written.IsEmpty || !evaluation.Budget.Visit(text.Written.Length) ? Value.Null : evaluation.NewText(text.Written);
    }

    private static Value Parse(ReadOnlySpan<Value> arguments, Evaluation evaluation) =>
        evaluation.Budget.Scan(arguments[0].Size) && TimeParser.Parse(arguments[0].Text, FormatIn(arguments, evaluation)) is { } seconds
            ? Value.Of(seconds)
            : Value.Null;
}

/// <summary>A time in the years 1 to 9999.</summary>
/// <param name="Seconds">The seconds since 1970.</param>
internal readonly record struct UnixTime(long Seconds)
{
    public const long SecondsPerDay = 86_400;

    /// <summary>The seconds from the start of the year 1 to 1970.</summary>
    private const long Epoch = 719_162 * SecondsPerDay;

    public DateOnly Date => DateOnly.FromDayNumber((int)((Epoch + Seconds) / SecondsPerDay));

    public int SecondOfDay => (int)((Epoch + Seconds) % SecondsPerDay);

    public int Hour => SecondOfDay / 3600;

    public int Minute => SecondOfDay / 60 % 60;

    public int Second => SecondOfDay % 60;

    /// <summary>Returns null for a time outside the range.</summary>
    public static UnixTime? Of(double seconds) =>
        seconds >= -Epoch && seconds < ((DateOnly.MaxValue.DayNumber + 1) * SecondsPerDay) - Epoch ? new((long)seconds) : null;

    public static long StartOf(int year, int month) => (new DateOnly(year, month, 1).DayNumber * SecondsPerDay) - Epoch;
}
