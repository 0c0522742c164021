namespace AkkaKv.Core.Operations.Rdb;

/// <summary>Which encodings the decoder accepts, and what decoding one collection may cost.</summary>
/// <param name="WorkMax">Total work, in list elements.</param>
/// <param name="UnpackedBytesMax">Total bytes after decompression.</param>
/// <param name="ValueBytesMax">The longest element, field, value or stream entry.</param>
internal readonly record struct DumpLimits(Features Features, long WorkMax, long UnpackedBytesMax, int ValueBytesMax)
{
    /// <summary>Each decoded byte is in a buffer that doubles, and then in up to two trees.</summary>
    public const int Overhead = 4;

    /// <summary>A validation has no budget, so it decodes only this much, which takes about a megabyte.</summary>
    public const int CheckedBytesMax = 256 * 1024;

    /// <summary>The work of validating the shortest payload. It covers a few groups and consumers of a stream.</summary>
    private const int CheckedWorkMin = 256;

    /// <summary>The memory that decoding takes for each unit of work, if elements are short.</summary>
    private const int BytesPerWork = 16;

    /// <summary>Receives the work of decoding, also if that fails; null if nobody pays for it.</summary>
    public DumpMeter? Meter { get; init; }

    /// <summary>The milliseconds that are added to the expiries of fields, as to every absolute expiry (rule R14).</summary>
    public long ClockLead { get; init; }

    /// <summary>An import decodes in its own process, so no client waits for it.</summary>
    public static DumpLimits Import => new(Features.Current, long.MaxValue, long.MaxValue, Limits.UploadedValueBytesMax);

    /// <summary>
    /// The limits for validating a payload before it is logged. Below level 7 they are those of an ordinary RESTORE. From level 8 they are
    /// in proportion to the payload, because a script pays only for that.
    /// </summary>
    public static DumpLimits Check(Features features, int valueBytesMax, int payloadBytes)
    {
        if (!features.ChargesTemporaryMemory)
            return new(features, Limits.RestoredElementsMax, Limits.OrdinaryMemoryBytesMax, valueBytesMax);
        var bytes = features.ChargesAllWork
            ? Math.Min(CheckedBytesMax, Overhead * (CheckedWorkMin + (long)payloadBytes))
            : CheckedBytesMax;
        return new(features, bytes / Overhead, bytes, valueBytesMax);
    }

    /// <summary>The limits of the RESTORE that is being applied.</summary>
    public static DumpLimits Restore(in Execution x)
    {
        var (memoryBytes, heapBytes) = (x.Budget.IsLarge ? x.Budget.MemoryLeft : long.MaxValue, Math.Max(0, x.Budget.HeapLeft));
        var work = Math.Min(x.Budget.Scaled(Limits.RestoredElementsMax), Math.Min(memoryBytes, heapBytes) / BytesPerWork);
        var unpackedBytes = Math.Min(x.Budget.IsLarge ? memoryBytes / 2 : Limits.OrdinaryMemoryBytesMax, heapBytes / Overhead);
        return new(x.Features, work, unpackedBytes, x.ValueBytesMax)
        {
            Meter = x.Features.ChargesAllWork ? new DumpMeter() : null,
            ClockLead = x.IsInLog ? x.Log.ClockLead : 0,
        };
    }
}

/// <summary>Counts the work of decoding one payload.</summary>
internal sealed class DumpMeter
{
    /// <summary>The work so far, in list elements.</summary>
    public long Work { get; private set; }

    public void Add(long work) => Work += work;

    public void AddUnpacked(int bytes) => Work += bytes / Limits.ElementWorkBytes;
}
