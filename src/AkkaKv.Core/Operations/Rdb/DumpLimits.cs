namespace AkkaKv.Core.Operations.Rdb;

/// <summary>Which encodings the decoder accepts, and what decoding one collection may cost.</summary>
/// <param name="WorkMax">Total work, in list elements.</param>
/// <param name="UnpackedBytesMax">Total bytes after decompression.</param>
/// <param name="ValueBytesMax">The longest element, field, value or stream entry.</param>
internal readonly record struct DumpLimits(Rules Rules, long WorkMax, long UnpackedBytesMax, int ValueBytesMax)
{
    /// <summary>The memory that decoding takes for each unit of work, if elements are short.</summary>
    private const int BytesPerWork = 16;

    /// <summary>An import decodes in its own process, so no client waits for it.</summary>
    public static DumpLimits Import => new(Rules.Current, long.MaxValue, long.MaxValue, Limits.UploadedValueBytesMax);

    /// <summary>The limits of an ordinary RESTORE, which also bound the validation of a payload before it is logged.</summary>
    public static DumpLimits Restore(Rules rules, int valueBytesMax) =>
        new(rules, Limits.RestoredElementsMax, Limits.OrdinaryMemoryBytesMax, valueBytesMax);

    /// <summary>The limits of the RESTORE that is being applied.</summary>
    public static DumpLimits Restore(in Execution x) => !x.Budget.IsLarge
        ? Restore(x.Rules, x.ValueBytesMax)
        : new(
            x.Rules, Math.Min(x.Budget.Scaled(Limits.RestoredElementsMax), x.Budget.MemoryLeft / BytesPerWork), x.Budget.MemoryLeft / 2,
            x.ValueBytesMax);
}
