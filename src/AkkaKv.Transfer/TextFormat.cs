using System.Globalization;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Transfer;

/// <summary>Formats sizes, times and slots for an operator.</summary>
internal static class TextFormat
{
    /// <summary>The number of slot ranges that are shown.</summary>
    private const int RangesMax = 4;

    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB"];

    /// <summary>Formats a size with a binary unit, such as "3.0 MiB".</summary>
    public static string Bytes(long bytes)
    {
        var size = (double)bytes;
        var unit = 0;
        for (; size >= 1024 && unit < Units.Length - 1; unit++)
            size /= 1024;
        return size.ToString(size < 10 && unit > 0 ? "0.0" : "0", CultureInfo.InvariantCulture) + " " + Units[unit];
    }

    /// <summary>Formats Unix milliseconds as <c>--until</c> takes them.</summary>
    public static string Time(long timestamp) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timestamp).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>Returns the ranges of a set, abridged if there are many.</summary>
    public static string Ranges(SlotSet slots) => slots.Ranges.Count() - RangesMax is > 0 and var more
        ? $"{SlotSet.Of(slots.Ranges.Take(RangesMax))} and {more} more"
        : slots.ToString();
}
