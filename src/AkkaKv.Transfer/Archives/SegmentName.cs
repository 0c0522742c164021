using System.Globalization;
using AkkaKv.Core;

namespace AkkaKv.Transfer;

/// <summary>
/// The file name of an <see cref="ArchiveSegment"/>: <c>LAST-FIRST-TIME.log</c>. It begins with the last index, so that a listing can begin
/// with the first segment that has anything after a backup. A file without entries is empty, and only tells a later time.
/// </summary>
/// <param name="Until">No write that was acknowledged by this time, in Unix milliseconds, follows the last entry.</param>
internal sealed record SegmentName(LogIndex First, LogIndex Last, long Until)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss.fff'Z.log'";

    public bool IsEmpty => First > Last;

    /// <summary>Returns a text that sorts before the names of exactly the segments that end at an index or later.</summary>
    public static string BoundOf(LogIndex index) => TextOf(index);

    /// <summary>Returns null for any other name.</summary>
    public static SegmentName? TryParse(string name) =>
        name.Split('-') is [var last, var first, var time]
        && long.TryParse(last, NumberStyles.None, CultureInfo.InvariantCulture, out var lastIndex)
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var firstIndex)
        && DateTimeOffset.TryParseExact(time, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var until)
            ? new(new LogIndex(firstIndex), new LogIndex(lastIndex), until.ToUnixTimeMilliseconds())
            : null;

    public override string ToString() => $"{TextOf(Last)}-{TextOf(First)}-{TextOf(DateTimeOffset.FromUnixTimeMilliseconds(Until))}";

    private static string TextOf(DateTimeOffset time) => time.ToString(TimeFormat, CultureInfo.InvariantCulture);

    private static string TextOf(LogIndex index) => index.Value.ToString("D16", CultureInfo.InvariantCulture);
}
