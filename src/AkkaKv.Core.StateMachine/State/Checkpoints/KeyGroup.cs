namespace AkkaKv.Core.State;

/// <summary>Counts the keys of one table that are in the same data file, or that wait for the same checkpoint.</summary>
internal class KeyGroup
{
    public KeySize Size { get; private set; }

    public long Count => Size.Count;

    public long Bytes => Size.Bytes;

    /// <summary>Adds a key if the sign is +1, and removes it if it is -1.</summary>
    /// <param name="entry">See <see cref="Place.Entry"/>.</param>
    public virtual void Change(in KeySize key, int entry, int sign) => Size = Size.Plus(key, sign);

    public void AddAll(KeyGroup other) => Size = Size.Plus(other.Size, +1);
}

/// <summary>The keys whose current versions are in one data file. The file's other items are dead.</summary>
/// <param name="number">See <see cref="Place.Group"/>.</param>
internal sealed class FileGroup(ushort number, ExpiryOverrides? overrides) : KeyGroup
{
    private byte[] _live = [];

    public ushort Number => number;

    public DataFileId Id { get; set; }

    public long Length { get; set; }

    /// <inheritdoc cref="DataFile.KeysOffset"/>
    public long KeysOffset { get; set; }

    /// <inheritdoc cref="DataFile.Count"/>
    public int ItemCount { get; set; }

    /// <inheritdoc cref="DataFile.ItemBytes"/>
    public long ItemBytes { get; set; }

    /// <summary>Null unless values may be cold.</summary>
    public ValueFile? Values { get; set; }

    /// <summary>With <see cref="Values"/>, the offset of each item's value; 0 if it is external or not separate.</summary>
    public int[] ValueOffsets { get; set; } = [];

    /// <inheritdoc cref="DataFile.ExternalFiles"/>
    public IReadOnlyList<DataFileId> ExternalFiles { get; set; } = [];

    /// <inheritdoc cref="DataFile.Overrides"/>
    public ExpiryOverrides? Overrides { get; set; } = overrides;

    public long OverrideBytes => Overrides?.MemoryBytes ?? 0;

    /// <summary>How often a key has left the file and has come back.</summary>
    public long Returns { get; set; }

    /// <summary>True once a durable manifest names the file. Until then it may be deleted again.</summary>
    public bool IsDurable { get; set; }

    /// <summary>True if stubs of this group may still refer to the file from which their values were copied.</summary>
    public bool HasCopiedStubs { get; set; }

    public long DeadBytes => Count == ItemCount ? 0 : ItemBytes - Bytes;

    /// <summary>The share of <see cref="Length"/> that the live items have.</summary>
    public long LiveLength => Length - (long)((double)DeadBytes / ItemBytes * Length);

    public bool IsLive(int entry) => entry / 8 < _live.Length && (_live[entry / 8] & (1 << (entry % 8))) != 0;

    public override void Change(in KeySize key, int entry, int sign)
    {
        Invariant.Holds(IsLive(entry) == sign < 0);
        base.Change(key, entry, sign);
        if (entry / 8 >= _live.Length) Array.Resize(ref _live, Math.Min(DataFile.CountMax / 8, 2 * ((entry / 8) + 1)));
        _live[entry / 8] ^= (byte)(1 << (entry % 8));
    }

    public bool HasOverride(int entry) => Overrides?[entry].IsSet == true;

    /// <summary>Describes the file with the items that are live now.</summary>
    public DataFile Describe(int database)
    {
        var live = new byte[DataFile.BitmapBytesOf(ItemCount)];
        _live.AsSpan(0, Math.Min(_live.Length, live.Length)).CopyTo(live);
        return new DataFile(database, Id, Length, KeysOffset, ItemCount, ItemBytes, live)
        {
            ExternalFiles = ExternalFiles,
            Overrides = Overrides?.Share(),
        };
    }

    /// <summary>Describes the file for the checkpoint that has written it, in which all of its items are live.</summary>
    public DataFile DescribeAsNew(int database)
    {
        var file = Describe(database);
        Array.Fill(file.Live, byte.MaxValue);
        file.Live[^1] >>= (8 * file.Live.Length) - ItemCount;
        return file;
    }
}
