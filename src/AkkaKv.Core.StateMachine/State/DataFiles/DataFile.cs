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

    public const int EncodedBytesMax = FieldBytes + (CountMax / 8);

    private const int FieldBytes = 1 + 8 + 8 + 8 + 8 + 4 + 8;

    /// <summary>The bit of the encoded count that stands for <see cref="HasLostValues"/>.</summary>
    private const int LostFlag = 1 << 30;

    /// <summary>True if the file has only the key of a live item. Such a checkpoint never leaves its server (rule R38).</summary>
    public bool HasLostValues { get; init; }

    public int LiveCount => Live.Sum(static bits => BitOperations.PopCount(bits));

    public static int BitmapBytesOf(int count) => (count + 7) / 8;

    public static bool TryDecode(ReadOnlySpan<byte> payload, [NotNullWhen(true)] out DataFile? file)
    {
        file = null;
        if (payload.Length < FieldBytes) return false;
        var database = payload.TakeByte();
        var id = new DataFileId(new LogIndex(payload.TakeInt64()), (ulong)payload.TakeInt64());
        var (length, keysOffset, count, itemBytes) = (payload.TakeInt64(), payload.TakeInt64(), payload.TakeInt32(), payload.TakeInt64());
        (var hasLostValues, count) = ((count & LostFlag) != 0, count & ~LostFlag);
        if (id.Checkpoint < LogIndex.Zero || keysOffset <= 0 || keysOffset > length) return false;
        if (count is <= 0 or > CountMax || payload.Length != BitmapBytesOf(count)) return false;
        file = new DataFile(database, id, length, keysOffset, count, itemBytes, payload.ToArray()) { HasLostValues = hasLostValues };
        return true;
    }

    public bool IsLive(int entry) => entry < Count && (Live[entry / 8] & (1 << (entry % 8))) != 0;

    public void Encode(SnapshotBlockWriter block)
    {
        block.PutByte((byte)Database);
        block.PutInt64(Id.Checkpoint.Value);
        block.PutInt64((long)Id.Hash);
        block.PutInt64(Length);
        block.PutInt64(KeysOffset);
        block.PutInt32(HasLostValues ? Count | LostFlag : Count);
        block.PutInt64(ItemBytes);
        block.Put(Live);
    }
}
