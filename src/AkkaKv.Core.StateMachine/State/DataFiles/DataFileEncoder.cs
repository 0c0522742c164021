using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>Encodes the items of one data file (<see cref="DataFileFormat"/>).</summary>
internal sealed class DataFileEncoder
{
    private readonly SnapshotBlockWriter _block = new();
    private readonly SnapshotItemWriter _items;
    private readonly IBufferWriter<byte> _output;
    private readonly ArrayBufferWriter<byte> _keys = new();
    private readonly List<byte[]> _keyLists = [];
    private readonly ValueStore? _values;
    private readonly bool _separatesValues;
    private long _bytesOutsideBlocks;
    private long _endOfLastValue;
    private uint _checksum;

    /// <param name="database">The number of the items' database in a snapshot.</param>
    /// <param name="values">Null unless values may be cold.</param>
    public DataFileEncoder(int database, IBufferWriter<byte> output, ValueStore? values = null)
    {
        (_items, _output, _values) = (new SnapshotItemWriter(_block), output, values);
        _separatesValues = database % Databases.FirstStaged != Databases.SystemDatabase;
        _block.WritePreamble(output);
    }

    /// <summary>A hash of the items in their order, taken from memory. <see cref="DataFileDecoder.Digest"/> must equal it.</summary>
    public ulong Digest { get; private set; }

    /// <inheritdoc cref="FileGroup.ValueOffsets"/>
    public List<int> ValueOffsets { get; } = [];

    private long Offset => _block.Length + _bytesOutsideBlocks;

    public void Add(Item item)
    {
        if (item is ColdItem cold) item = cold.Read(ItemAccess.View);
        Digest = StateDigest.Append(Digest, StateDigest.HashOf(item));
        var isSeparate = _separatesValues && DataFileFormat.IsSeparate(item, _values?.SeparatesShortValues == true);
        if (isSeparate) EndBlock();
        if (_values is not null) ValueOffsets.Add(isSeparate ? checked((int)Offset) : 0);
        if (isSeparate) AddSeparately(item);
        else AddToBlocks(item);
    }

    /// <summary>Ends the file, and returns its <see cref="DataFile.KeysOffset"/>.</summary>
    public long Complete()
    {
        EndBlock();
        EndKeyList();
        var keysOffset = Offset;
        foreach (var list in _keyLists)
        {
            _checksum = DataFileFormat.SeedAt(Offset);
            PutUInt32((uint)list.Length);
            Put(list);
            PutUInt32(_checksum);
        }

        return keysOffset;
    }

    private void AddToBlocks(Item item)
    {
        _items.Begin(item);
        while (_block.IsFull || _items.HasElements)
        {
            if (_block.IsFull) EndBlock();
            else _items.PutElements();
        }
    }

    private void AddSeparately(Item item)
    {
        var start = Offset;
        _checksum = DataFileFormat.SeedAt(start);
        PutValue(item);
        PutUInt32(_checksum);

        _keys.WriteVarint(start - _endOfLastValue);
        _keys.WriteVarint(Offset - start);
        ItemOutline.Of(item).WriteTo(_keys);
        _keys.Write(item.Key);
        _endOfLastValue = Offset;
        if (_keys.WrittenCount >= DataFileFormat.KeyListBytesTarget) EndKeyList();
    }

    private void PutValue(Item item)
    {
        if (item.Type == ItemType.String)
        {
            Put(item.Value);
            return;
        }

        var auxiliary = (item as CollectionItem)?.Index?.AuxiliaryElements ?? default;
        Span<byte> counts = stackalloc byte[2 * Varint.BytesMax];
        var length = Varint.Write(counts, (ulong)item.ElementCount);
        Put(counts[..(length + Varint.Write(counts[length..], (ulong)auxiliary.Count))]);
        if (item is RecordItem record) Put(record.Record.Value);
        else Put(((CollectionItem)item).Elements);
        if (!auxiliary.IsEmpty) Put(auxiliary);
    }

    private void Put(Tree elements)
    {
        var page = elements.First;
        for (var isFound = page.IsFound; isFound; isFound = page.MoveToNextPage()) Put(page.CurrentPage.AsSpan(page.Start));
    }

    private void PutUInt32(uint number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, number);
        Put(bytes);
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        _checksum = Crc32C.Append(_checksum, bytes);
        _bytesOutsideBlocks += bytes.Length;
        _output.Write(bytes);
    }

    private void EndBlock()
    {
        if (!_block.IsEmpty) _block.Write(_output, SnapshotBlock.Items);
        while (_block.HasTail) _block.Continue(_output);
    }

    private void EndKeyList()
    {
        if (_keys.WrittenCount > 0) _keyLists.Add(_keys.WrittenSpan.ToArray());
        _keys.ResetWrittenCount();
    }
}
