namespace AkkaKv.Core.State;

/// <summary>
/// Decides when the separate values of a checkpoint are loaded: with their keys, afterwards by a <see cref="ValuePreloader"/>, or only when
/// a command needs them (rule R38).
/// </summary>
/// <param name="HasTiering">False if all values belong in memory.</param>
/// <param name="BytesMin">Fewer values are not preloaded. They load in a moment: with their keys, or with tiering on demand.</param>
/// <param name="ItemBytesMin">Without tiering, a file of shorter items loads whole, because their stubs would take as long.</param>
internal sealed record PreloadRule(bool HasTiering, long BytesMin = 128 * 1024 * 1024, int ItemBytesMin = 512)
{
    /// <summary>Loads no value before it is needed.</summary>
    public static PreloadRule OnDemand { get; } = new(HasTiering: true, BytesMin: long.MaxValue);

    /// <summary>Loads all values with their keys, except in a file that has external ones.</summary>
    public static PreloadRule AtOnce { get; } = new(HasTiering: false, ItemBytesMin: int.MaxValue);

    /// <summary>The rule for the snapshots that a running server receives.</summary>
    public PreloadRule AfterStart => HasTiering ? this : AtOnce;

    /// <summary>The most data that the heap holds. Without tiering, more loads at once, so that the server fails before it joins.</summary>
    public long HeapBytes { get; init; } = long.MaxValue;

    /// <summary>Returns the rule for one checkpoint.</summary>
    public PreloadRule For(IReadOnlyList<DataFile> files)
    {
        var pays = files.Where(Defers).Sum(LiveBytesOf) >= BytesMin;
        if (HasTiering) return pays ? this : OnDemand;
        return pays && files.Sum(LiveBytesOf) <= HeapBytes ? this : AtOnce;
    }

    /// <summary>Returns true if the separate values of a file are loaded as stubs.</summary>
    public bool Defers(DataFile file) =>
        HasTiering || file.HasExternalValues || (file.KeysOffset < file.Length && file.ItemBytes / file.Count >= ItemBytesMin);

    private static long LiveBytesOf(DataFile file) => file.ItemBytes / file.Count * file.LiveCount;
}
