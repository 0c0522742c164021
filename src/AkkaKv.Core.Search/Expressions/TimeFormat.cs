using System.Globalization;
using System.Text;
using AkkaKv.Core.Json;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>Writes a time like <c>strftime</c> in the POSIX locale.</summary>
internal static class TimeFormat
{
    public const int AbbreviationLength = 3;

    public static readonly string[] Days = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".Split();

    public static readonly string[] Months =
        "January February March April May June July August September October November December".Split();

    /// <summary>Returns the format for which a conversion is short; empty for any other conversion.</summary>
    public static ReadOnlySpan<byte> Expand(char conversion) => conversion switch
    {
        'c' => "%a %b %e %T %Y"u8,
        'D' or 'x' => "%m/%d/%y"u8,
        'F' => "%Y-%m-%d"u8,
        'h' => "%b"u8,
        'n' => "\n"u8,
        'r' => "%I:%M:%S %p"u8,
        'R' => "%H:%M"u8,
        't' => "\t"u8,
        'T' or 'X' => "%H:%M:%S"u8,
        _ => [],
    };

    public static void Write(UnixTime time, ReadOnlySpan<byte> format, JsonBuffer text)
    {
        for (; format[..Math.Max(0, format.Length - 1)].IndexOf((byte)'%') is >= 0 and var at; format = format[(at + 2)..])
        {
            text.Add(format[..at]);
            var conversion = (char)format[at + 1];
            if (Expand(conversion) is { IsEmpty: false } expanded) Write(time, expanded, text);
            else text.Add(Encoding.Latin1.GetBytes(Convert(time, time.Date, conversion)));
        }

        text.Add(format);
    }

    private static string Convert(UnixTime time, DateOnly date, char conversion) => conversion switch
    {
        'a' => Days[(int)date.DayOfWeek][..AbbreviationLength],
        'A' => Days[(int)date.DayOfWeek],
        'b' => Months[date.Month - 1][..AbbreviationLength],
        'B' => Months[date.Month - 1],
        'C' => Pad(date.Year / 100),
        'd' => Pad(date.Day),
        'e' => Pad(date.Day, with: ' '),
        'g' => Pad(ISOWeek.GetYear(date) % 100),
        'G' => Pad(ISOWeek.GetYear(date), 1),
        'H' => Pad(time.Hour),
        'I' => Pad(((time.Hour + 11) % 12) + 1),
        'j' => Pad(date.DayOfYear, 3),
        'm' => Pad(date.Month),
        'M' => Pad(time.Minute),
        'p' => time.Hour < 12 ? "AM" : "PM",
        's' => Pad(time.Seconds, 1),
        'S' => Pad(time.Second),
        'u' => Pad(DaysSinceMonday(date) + 1, 1),
        'U' => Pad((date.DayOfYear + 6 - (int)date.DayOfWeek) / 7),
        'V' => Pad(ISOWeek.GetWeekOfYear(date)),
        'w' => Pad((int)date.DayOfWeek, 1),
        'W' => Pad((date.DayOfYear + 6 - DaysSinceMonday(date)) / 7),
        'y' => Pad(date.Year % 100),
        'Y' => Pad(date.Year, 1),
        'z' => "+0000",
        'Z' => "GMT",
        '%' => "%",
        _ => $"%{conversion}",
    };

    private static int DaysSinceMonday(DateOnly date) => ((int)date.DayOfWeek + 6) % 7;

    private static string Pad(long number, int width = 2, char with = '0') =>
        number.ToString(CultureInfo.InvariantCulture).PadLeft(width, with);
}
