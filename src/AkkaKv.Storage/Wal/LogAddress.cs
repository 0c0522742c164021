namespace AkkaKv.Storage.Wal;

/// <summary>The address of a byte in the log: a segment number and an offset in that segment's file.</summary>
internal readonly record struct LogAddress(long Segment, long Offset)
{
    public static bool operator <(LogAddress left, LogAddress right) =>
        left.Segment < right.Segment || (left.Segment == right.Segment && left.Offset < right.Offset);

    public static bool operator >(LogAddress left, LogAddress right) => right < left;
}
