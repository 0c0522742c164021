using System.Buffers;

namespace AkkaKv.Core.State;

/// <summary>Encodes the items of one data file (<see cref="SnapshotFormat"/>).</summary>
internal sealed class DataFileEncoder
{
    private readonly SnapshotBlockWriter _block = new();
    private readonly SnapshotItemWriter _items;
    private readonly IBufferWriter<byte> _output;

    public DataFileEncoder(IBufferWriter<byte> output)
    {
        (_items, _output) = (new SnapshotItemWriter(_block), output);
        _block.WritePreamble(output);
    }

    /// <summary>A hash of the items in their order, taken from memory. <see cref="DataFileDecoder.Digest"/> must equal it.</summary>
    public ulong Digest { get; private set; }

    public void Add(Item item)
    {
        Digest = StateDigest.Append(Digest, StateDigest.HashOf(item));
        _items.Begin(item);
        while (_block.IsFull || _items.HasElements)
        {
            if (_block.IsFull) Flush();
            else _items.PutElements();
        }
    }

    /// <summary>Writes the current block. It must be called after the last item.</summary>
    public void Flush()
    {
        if (!_block.IsEmpty) _block.Write(_output, SnapshotBlock.Items);
        while (_block.HasTail) _block.Continue(_output);
    }
}
