using System.Diagnostics.CodeAnalysis;
using System.Numerics;

namespace AkkaKv.Core.State;

/// <summary>Names a data file by its content, so that the name means the same on every server.</summary>
/// <param name="Checkpoint">The last entry of the checkpoint that has written the file.</param>
/// <param name="Hash">The XXH3 hash of the whole file.</param>
internal readonly record struct DataFileId(LogIndex Checkpoint, ulong Hash);

/// <summary>What a checkpoint's manifest says about one data file. The file has the <see cref="DataFileFormat"/>.</summary>
/// <param name="Database">The database that the file's items belong to in this checkpoint.</param>
/// <param name="KeysOffset">Where the keys of the separate values begin; the length if there are none.</param>
/// <param name="Count">The number of items in the file, including dead ones.</param>
/// <param name="ItemBytes">The sum of their <see cref="Item.SnapshotBytes"/>.</param>
/// <param name="Live">One bit for each item, which is set if the item is part of this checkpoint.</param>
internal sealed record DataFile(int Database, DataFileId Id, long Length, long KeysOffset, int Count, long ItemBytes, byte[] Live)
{
    /// <summary>The most items in a file. A <see cref="Place"/> cannot name more.</summary>
    public const int CountMax = 1 << 16;

    public const int EncodedBytesMax = FieldBytes + (CountMax / 8) + (CountMax * IdBytes);

    private const int IdBytes = 8 + 8;
    private const int FieldBytes = 1 + IdBytes + 8 + 8 + 4 + 8;

    /// <summary>The files that have the external values of the live items. The manifest holds them, but they may be missing.</summary>
    public IReadOnlyList<DataFileId> ExternalFiles { get; init; } = [];

    /// <summary>Null if no item has one. They are a block of their own, which only a load decodes.</summary>
    public ExpiryOverrides? Overrides { get; init; }

    /// <summary>A checkpoint with such a file never leaves its server (rule R38).</summary>
    public bool HasExternalValues => ExternalFiles.Count > 0;

    public int LiveCount => Live.Sum(static bits => BitOperations.PopCount(bits));

    public static int BitmapBytesOf(int count) => (count + 7) / 8;

    public static bool TryDecode(ReadOnlySpan<byte> payload, [NotNullWhen(true)] out DataFile? file)
    {
        file = null;
        if (payload.Length < FieldBytes) return false;
        var database = payload.TakeByte();
        var id = TakeId(ref payload);
        var (length, keysOffset, count, itemBytes) = (payload.TakeInt64(), payload.TakeInt64(), payload.TakeInt32(), payload.TakeInt64());
        if (id.Checkpoint < LogIndex.Zero || keysOffset <= 0 || keysOffset > length) return false;
        if (count is <= 0 or > CountMax || payload.Length < BitmapBytesOf(count)) return false;
        var (live, external) = (payload[..BitmapBytesOf(count)].ToArray(), new List<DataFileId>());
        for (payload = payload[live.Length..]; payload.Length >= IdBytes;) external.Add(TakeId(ref payload));
        file = new DataFile(database, id, length, keysOffset, count, itemBytes, live) { ExternalFiles = external };
        return payload.IsEmpty;
    }

    public bool IsLive(int entry) => entry < Count && (Live[entry / 8] & (1 << (entry % 8))) != 0;

    public void Encode(SnapshotBlockWriter block)
    {
        block.PutByte((byte)Database);
        PutId(block, Id);
        block.PutInt64(Length);
        block.PutInt64(KeysOffset);
        block.PutInt32(Count);
        block.PutInt64(ItemBytes);
        block.Put(Live);
        foreach (var id in ExternalFiles) PutId(block, id);
    }

    private static DataFileId TakeId(ref ReadOnlySpan<byte> payload) => new(new LogIndex(payload.TakeInt64()), (ulong)payload.TakeInt64());

    private static void PutId(SnapshotBlockWriter block, DataFileId id)
    {
        block.PutInt64(id.Checkpoint.Value);
        block.PutInt64((long)id.Hash);
    }
}
