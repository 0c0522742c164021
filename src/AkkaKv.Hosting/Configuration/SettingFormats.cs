using System.Globalization;
using System.Text.RegularExpressions;
using Akka.Configuration.Hocon;

namespace AkkaKv.Hosting.Configuration;

/// <summary>Parses booleans, numbers, sizes and durations. Each method returns null for invalid text.</summary>
internal static partial class SettingFormats
{
    private const string Prefixes = "kmgtpe";

    private static readonly string[] DecimalUnits = ["kB", "MB", "GB", "TB", "PB", "EB"];
    private static readonly string[] DecimalWords = ["kilobyte", "megabyte", "gigabyte", "terabyte", "petabyte", "exabyte"];
    private static readonly string[] BinaryWords = ["kibibyte", "mebibyte", "gibibyte", "tebibyte", "pebibyte", "exbibyte"];

    public static bool? ParseBoolean(string text) => text.ToLowerInvariant() switch
    {
        "on" or "true" or "yes" or "1" => true,
        "off" or "false" or "no" or "0" => false,
        _ => null,
    };

    public static long? ParseInteger(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Parses a size. Units that HOCON defines have HOCON's meaning, and other spellings such as <c>gb</c> have Redis's.</summary>
    /// <param name="text">A number and an optional unit.</param>
    /// <param name="doubt">The warning for a unit that means something else in Redis; otherwise null.</param>
    public static long? ParseSize(string text, out string? doubt)
    {
        doubt = null;
        var form = Quantity().Match(text);
        var unit = form.Groups["unit"].Value;
        if (!form.Success || !decimal.TryParse(form.Groups["number"].ValueSpan, CultureInfo.InvariantCulture, out var number)
            || BytesOf(unit) is not { } factor || Math.Abs(number) > long.MaxValue / factor || (factor == 1 && !decimal.IsInteger(number)))
        {
            return null;
        }

        var bytes = (long)(number * factor);
        if (bytes != 0 && factor > 1 && (unit.Length == 1 || DecimalUnits.Contains(unit)))
        {
            var (here, inRedis) = unit.Length == 1 ? (1024, 1000) : (1000, 1024);
            doubt = $"{text} is {bytes} bytes, in powers of {here}, while Redis would use powers of {inRedis}; "
                + $"write {char.ToUpperInvariant(unit[0])}iB for powers of 1024";
        }

        return bytes;
    }

    /// <summary>Returns the warning for a size without a unit that is too small to be meant in bytes; otherwise null.</summary>
    public static string? DoubtBareSize(string text, long plausibleBytesMin) =>
        decimal.TryParse(text, CultureInfo.InvariantCulture, out var number) && number > 0 && number < plausibleBytesMin
            ? $"a number without a unit means bytes; add a unit such as {text}mb or {text}gb, or write {text}B if you mean that"
            : null;

    /// <param name="text">A number and an optional unit.</param>
    /// <param name="doubt">The warning for a number without a unit; otherwise null.</param>
    public static TimeSpan? ParseDuration(string text, out string? doubt)
    {
        doubt = double.TryParse(text, CultureInfo.InvariantCulture, out var number) && number > 0
            ? $"a number without a unit means milliseconds; write {text}ms, or {text}s for seconds"
            : null;
        var value = new HoconValue();
        value.AppendValue(new HoconLiteral { Value = Abbreviation().Replace(text.ToLowerInvariant(), static unit => unit.Value[..1]) });
        try
        {
            return value.GetTimeSpan(allowInfinite: false);
        }
        catch (Exception e) when (e is FormatException or OverflowException or ArgumentException)
        {
            return null;
        }
    }

    private static decimal? BytesOf(string unit)
    {
        var name = unit.ToLowerInvariant();
        var word = name.EndsWith('s') ? name[..^1] : name;
        if (name is "" or "b" || word is "byte")
            return 1;

        var exponent = Prefixes.IndexOf(name[0], StringComparison.Ordinal) + 1;
        return exponent == 0 ? null
            : DecimalUnits.Contains(unit) || DecimalWords.Contains(word) ? (long)Math.Pow(1000, exponent)
            : name[1..] is "" or "b" or "i" or "ib" || BinaryWords.Contains(word) ? 1L << (10 * exponent)
            : null;
    }

    [GeneratedRegex(@"^(?<number>[+-]?([0-9]+(\.[0-9]+)?|\.[0-9]+))\s*(?<unit>[A-Za-z]*)$")]
    private static partial Regex Quantity();

    /// <summary>Matches the common abbreviations that HOCON lacks. The first letter of each is HOCON's unit.</summary>
    [GeneratedRegex(@"(?<=[\d\s])(sec|min|hr)s?$")]
    private static partial Regex Abbreviation();
}
