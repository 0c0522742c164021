using System.Buffers;

namespace AkkaKv.Core.State;

/// <summary>Encodes the items of one data file (<see cref="DataFileFormat"/>).</summary>
internal sealed class DataFileEncoder
{
    private readonly SnapshotBlockWriter _block = new();
    private readonly SnapshotItemWriter _items;
    private readonly IBufferWriter<byte> _output;
    private readonly ArrayBufferWriter<byte> _keys = new();
    private readonly List<byte[]> _keyLists = [];
    private readonly ValueEncoder _values;
    private readonly ValueStore? _store;
    private readonly bool _separatesValues;
    private long _endOfLastValue;

    /// <param name="database">The number of the items' database in a snapshot.</param>
    /// <param name="store">Null unless values may be cold.</param>
    public DataFileEncoder(int database, IBufferWriter<byte> output, ValueStore? store = null)
    {
        (_items, _values, _output, _store) = (new SnapshotItemWriter(_block), new ValueEncoder(output), output, store);
        _separatesValues = database % Databases.FirstStaged != Databases.SystemDatabase;
        _block.WritePreamble(output);
    }

    /// <summary>A hash of the items in their order, taken from memory. <see cref="DataFileDecoder.Digest"/> must equal it.</summary>
    public ulong Digest { get; private set; }

    /// <inheritdoc cref="FileGroup.ValueOffsets"/>
    public List<int> ValueOffsets { get; } = [];

    /// <inheritdoc cref="DataFile.ExternalFiles"/>
    public List<DataFileId> ExternalFiles { get; } = [];

    private long Offset => _block.Length + _values.Length;

    public void Add(Item item)
    {
        var isSeparate = item is ColdItem || (_separatesValues && DataFileFormat.IsSeparate(item, _store?.SeparatesShortValues == true));
        if (item is ColdItem cold) item = ReadUnlessDamaged(cold);
        var hash = item is ColdItem ? StateDigest.HashOf(item.Type, item.Key, item.Version, item.ExpireAt) : StateDigest.HashOf(item);
        Digest = StateDigest.Append(Digest, hash);
        if (isSeparate) AddSeparately(item);
        else AddToBlocks(item);
    }

    /// <summary>Ends the file, and returns its <see cref="DataFile.KeysOffset"/>.</summary>
    public long Complete()
    {
        EndBlock();
        EndKeyList();
        var keysOffset = Offset;
        foreach (var list in _keyLists) _values.WriteKeyList(list, Offset);
        return keysOffset;
    }

    /// <summary>One damaged value must not stop all checkpoints, so it stays where it is.</summary>
    private static Item ReadUnlessDamaged(ColdItem item)
    {
        try
        {
            return item.Read(ItemAccess.View);
        }
        catch (ColdValueException failure) when (failure.IsDamage)
        {
            return item;
        }
    }

    private void AddToBlocks(Item item)
    {
        if (_store is not null) ValueOffsets.Add(0);
        _items.Begin(item);
        while (_block.IsFull || _items.HasElements)
        {
            if (_block.IsFull) EndBlock();
            else _items.PutElements();
        }
    }

    /// <param name="item">A stub if its value is external.</param>
    private void AddSeparately(Item item)
    {
        EndBlock();
        var start = Offset;
        if (_store is not null) ValueOffsets.Add(item is ColdItem ? 0 : checked((int)start));
        if (item is not ColdItem) _values.WriteValue(item, start);
        _keys.WriteVarint(start - _endOfLastValue);
        _keys.WriteVarint(Offset - start);
        if (item is ColdItem stub) AddExternal(stub.Address);
        ItemOutline.Of(item).WriteTo(_keys);
        _keys.Write(item.Key);
        _endOfLastValue = Offset;
        if (_keys.WrittenCount >= DataFileFormat.KeyListBytesTarget) EndKeyList();
    }

    private void AddExternal(ValueAddress address)
    {
        new ExternalAddress(address.File.Id, address.File.End, address.Offset).WriteTo(_keys);
        if (!ExternalFiles.Contains(address.File.Id)) ExternalFiles.Add(address.File.Id);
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
