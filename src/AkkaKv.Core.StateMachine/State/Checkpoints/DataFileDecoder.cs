namespace AkkaKv.Core.State;

/// <summary>Passes the whole content of a data file to a decoder, and completes that.</summary>
internal delegate void DataFileSource(DataFile file, DataFileDecoder decoder);

/// <summary>Decodes one data file that arrives in chunks of any size. Any fault causes a <see cref="SnapshotDamagedException"/>.</summary>
internal sealed class DataFileDecoder : ISnapshotBlocks
{
    private readonly DataFile _file;
    private readonly SnapshotBlockReader _blocks;
    private readonly SnapshotItemReader _items;
    private readonly bool _keepsBytes;

    /// <summary>Creates a decoder that loads the live items.</summary>
    public DataFileDecoder(DataFile file, KeyTable table, SnapshotItemLoader loader)
    {
        (_file, _blocks, _keepsBytes) = (file, new SnapshotBlockReader(this), true);
        _items = new SnapshotItemReader(SnapshotFormat.Version, file.Id.Checkpoint, new LiveItemLoader(file, table, loader));
    }

    /// <summary>Creates a decoder that verifies all items in little memory.</summary>
    /// <param name="onItem">Receives each item's hash, in the order of the file; may be null.</param>
    public DataFileDecoder(DataFile file, ItemHashSink? onItem = null)
    {
        (_file, _blocks) = (file, new SnapshotBlockReader(this));
        _items = new SnapshotItemReader(SnapshotFormat.Version, file.Id.Checkpoint, new SnapshotItemVerifier((database, key, hash) =>
        {
            Digest = StateDigest.Append(Digest, hash);
            onItem?.Invoke(database, key, hash);
        }));
    }

    /// <summary>A hash of the items that have been verified.</summary>
    public ulong Digest { get; private set; }

    public uint Version { get; set; }

    public bool IsComplete => _items.Count == _file.Count && !_items.IsInCollection;

    public void Append(ReadOnlySpan<byte> bytes) => _blocks.Append(bytes);

    public void Complete() => _blocks.Complete();

    BlockTail? ISnapshotBlocks.FindTail(SnapshotBlock kind, ReadOnlySpan<byte> start, int length) =>
        _items.FindTail(start, length, _keepsBytes);

    void ISnapshotBlocks.ReadBlock(SnapshotBlock kind, ReadOnlySpan<byte> payload, long offset, BlockTail? tail)
    {
        var isItems = kind == SnapshotBlock.Items && Version == SnapshotFormat.Version;
        var problem = isItems ? _items.Read(_file.Database, payload, tail) : "a block does not belong in a data file";
        if (problem is not null) throw new SnapshotDamagedException(offset, problem);
    }
}
