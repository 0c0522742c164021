using System.Globalization;

namespace AkkaKv.Core;

/// <summary>Formats a duration for an operator.</summary>
internal static class DurationText
{
    public static string Of(TimeSpan time)
    {
        var (value, unit) = time.TotalDays >= 2 ? (time.TotalDays, "days")
            : time.TotalHours >= 2 ? (time.TotalHours, "hours")
            : time.TotalMinutes >= 2 ? (time.TotalMinutes, "minutes")
            : (time.TotalSeconds, "seconds");
        return string.Create(CultureInfo.InvariantCulture, $"{value:F1} {unit}");
    }
}
