using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>What a key list says about one separate value, see <see cref="DataFileFormat"/>.</summary>
internal readonly ref struct KeyListEntry(int gap, int length, ItemOutline outline, ReadOnlySpan<byte> key)
{
    /// <summary>The bytes between the previous value and this one.</summary>
    public int Gap => gap;

    /// <summary>The bytes of the value with its checksum; 0 if it is external.</summary>
    public int Length => length;

    /// <summary>Where the value is if the <see cref="Length"/> is 0.</summary>
    public ExternalAddress External { get; init; }

    public ItemOutline Outline => outline;

    public ReadOnlySpan<byte> Key { get; } = key;
}

/// <summary>Reads the key lists at the end of a data file, and owns their cursor.</summary>
internal sealed class KeyListReader(FileCursor keys) : IDisposable
{
    private byte[] _list = [];
    private int _start;
    private int _end;

    /// <summary>Takes the next entry, which is valid until the next call. Returns false after the last.</summary>
    /// <exception cref="SnapshotDamagedException">A list is corrupt.</exception>
    public bool TryNext(out KeyListEntry entry)
    {
        entry = default;
        while (_start == _end && keys.Remaining > 0) ReadList();
        if (_start == _end) return false;
        ReadOnlySpan<byte> rest = _list.AsSpan(_start.._end);
        ExternalAddress external = default;
        if (!rest.TryTakeCount(out var gap) || !rest.TryTakeCount(out var length)) throw InvalidEntry();
        if (length == 0 && !ExternalAddress.TryTake(ref rest, out external)) throw InvalidEntry();
        if (!ItemOutline.TryTake(ref rest, out var outline) || outline.Header.KeyLength > rest.Length) throw InvalidEntry();
        entry = new KeyListEntry(gap, length, outline, rest[..outline.Header.KeyLength]) { External = external };
        _start = _end - rest.Length + entry.Key.Length;
        return true;
    }

    public SnapshotDamagedException InvalidEntry() => keys.Damaged("the entry of a key is invalid");

    public void Dispose() => keys.Dispose();

    private void ReadList()
    {
        keys.BeginChecksum();
        var list = keys.TakeLast(BinaryPrimitives.ReadInt32LittleEndian(keys.Take(sizeof(int))));
        if (_list.Length < list.Length) _list = new byte[list.Length];
        list.CopyTo(_list);
        (_start, _end) = (0, list.Length);
    }
}
