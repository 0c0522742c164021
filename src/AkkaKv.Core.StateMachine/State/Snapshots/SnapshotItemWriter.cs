using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>Encodes items into <see cref="SnapshotBlock.Items"/> blocks. The caller writes a block whenever it is full.</summary>
internal sealed class SnapshotItemWriter(SnapshotBlockWriter block)
{
    /// <summary>The next element of the collection that is being written.</summary>
    private TreeCursor _element;

    /// <summary>The auxiliary elements that follow the elements of the current collection.</summary>
    private Tree _auxiliary;

    /// <summary>True if <see cref="PutElements"/> must continue the current item.</summary>
    public bool HasElements => _element.IsFound;

    /// <summary>Encodes an item, except for the elements of a collection that is no record.</summary>
    public void Begin(Item item)
    {
        var collection = item as CollectionItem;
        _auxiliary = collection?.Index?.AuxiliaryElements ?? default;
        block.PutByte((byte)((int)item.Type | (_auxiliary.IsEmpty ? 0 : SnapshotFormat.HasAuxiliary)));
        block.PutInt64(item.Version.Value);
        block.PutInt64(item.ExpireAt);
        block.PutInt32(item.Key.Length);
        block.PutInt32(item.Type == ItemType.String ? item.Value.Length : checked((int)item.ElementCount));
        if (!_auxiliary.IsEmpty) block.PutInt32(checked((int)_auxiliary.Count));
        block.Put(item.Key);
        if (item.IsLong) block.PutLast(item.ValueMemory);
        else block.Put(item is RecordItem record ? record.Record.Value : item.Value);
        _element = collection is null ? default : collection.Elements.First;
        if (!_element.IsFound) MoveToAuxiliary();
    }

    /// <summary>Copies the next elements, which have the same encoding in a snapshot as in a page.</summary>
    public void PutElements()
    {
        // Page boundaries differ between replicas, so they must not affect which element ends a block.
        var rest = _element.CurrentPage.AsSpan(_element.Start);
        var fitsInBlock = rest.Length < SnapshotFormat.BlockBytesTarget - block.Payload.WrittenCount;
        if (fitsInBlock) block.Put(rest);
        else if (_element.End - _element.Start <= SnapshotBlockWriter.SliceBytes) block.Put(rest[..(_element.End - _element.Start)]);
        else block.PutLast(_element.CurrentPage.AsMemory(_element.Start.._element.End));
        if (!(fitsInBlock ? _element.MoveToNextPage() : _element.MoveNext())) MoveToAuxiliary();
    }

    private void MoveToAuxiliary()
    {
        _element = _auxiliary.IsEmpty ? default : _auxiliary.First;
        _auxiliary = default;
    }
}
