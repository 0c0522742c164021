using AkkaKv.Core.DataTypes;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>Decodes the separate values of a data file. The target completes an item only after its checksum has been verified.</summary>
/// <param name="keepsBytes">See <see cref="SnapshotItemReader.FindTail"/>.</param>
internal readonly struct ValueDecoder(FileCursor file, int database, ISnapshotItems target, bool keepsBytes)
{
    /// <summary>The most bytes of the counts that begin a collection, and of the lengths that begin an element.</summary>
    private const int PrefixBytesMax = 2 * 5;

    /// <summary>Returns the most bytes that a value takes in its file.</summary>
    public static long BytesMaxOf(in ItemOutline outline) =>
        PrefixBytesMax + outline.Header.ValueLength + (outline.Tree?.AuxiliaryBytes ?? 0) + DataFileFormat.ChecksumBytes;

    /// <summary>Reads the value at the cursor.</summary>
    /// <exception cref="SnapshotDamagedException">The value is corrupt, or the target refuses it.</exception>
    public void Read(in ItemOutline outline, ReadOnlySpan<byte> key)
    {
        file.BeginChecksum();
        var problem = outline.Header.Type == ItemType.String ? ReadString(outline.Header, key) : ReadCollection(outline, key);
        if (problem is not null) throw file.Damaged(problem);
    }

    private string? ReadString(in RecordHeader header, ReadOnlySpan<byte> key)
    {
        if (header.ValueLength < BlockTail.LengthMin)
            return target.AddString(database, key, file.TakeLast(header.ValueLength), header.Version, header.ExpireAt);
        var tail = TakeTail(prefix: [], header.ValueLength);
        file.TakeLast(0);
        return target.AddLongString(database, key, tail, header.Version, header.ExpireAt);
    }

    private string? ReadCollection(in ItemOutline outline, ReadOnlySpan<byte> key)
    {
        var record = outline.Header;
        TakePrefix(out var count, out var auxiliaryCount);
        if (DataTypeTable.Find(record.Type, Features.Current) is not CollectionType type || !type.IsShape(count, auxiliaryCount))
            return "a collection is invalid";
        var header = new CollectionHeader(Key: [], type, record.Version, record.ExpireAt, count, auxiliaryCount);
        if (outline.Tree is null) return ReadPage(header, key, file.TakeLast(record.ValueLength));

        target.BeginCollection(database, header with { Key = key.ToArray() });
        for (var i = 0L; i < (long)count + auxiliaryCount; i++)
            if (ReadElement(isAuxiliary: i >= count) is { } problem) return problem;
        file.TakeLast(0);
        return target.EndCollection();
    }

    private string? ReadPage(in CollectionHeader header, ReadOnlySpan<byte> key, ReadOnlySpan<byte> page)
    {
        const string WrongLength = "a collection has the wrong length";
        if (target.TryAddCollection(database, key, header, page) is > 0 and var taken) return taken == page.Length ? null : WrongLength;
        target.BeginCollection(database, header with { Key = key.ToArray() });
        for (var i = 0; i < header.Elements; i++)
        {
            if (!Page.TryTake(ref page, out var name, out var value)) return WrongLength;
            if (target.AddElement(name, value, isAuxiliary: false) is { } problem) return problem;
        }

        return page.IsEmpty && header.AuxiliaryCount == 0 ? target.EndCollection() : WrongLength;
    }

    private string? ReadElement(bool isAuxiliary)
    {
        var prefix = TakePrefix(out var keyLength, out var valueLength);
        var length = (long)keyLength + valueLength;
        if (length > DataFileFormat.SeparateBytesMax) return "an element is too long";
        if (length >= BlockTail.LengthMin) return target.AddLongElement(TakeTail(prefix, (int)length), isAuxiliary);
        var element = file.Take((int)length);
        return target.AddElement(element[..keyLength], element[keyLength..], isAuxiliary);
    }

    private ReadOnlySpan<byte> TakePrefix(out int first, out int second)
    {
        var rest = file.Peek(PrefixBytesMax);
        var available = rest.Length;
        return rest.TryTakeCount(out first) && rest.TryTakeCount(out second)
            ? file.Take(available - rest.Length)
            : throw file.Damaged("a length is malformed");
    }

    private BlockTail TakeTail(ReadOnlySpan<byte> prefix, int length)
    {
        var tail = BlockTail.After(prefix, length, keepsBytes);
        file.TakeInto(tail);
        return tail;
    }
}
