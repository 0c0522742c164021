namespace AkkaKv.Core.State;

/// <summary>Opens a data file, and has a decoder read it. It may be called on several threads at once.</summary>
internal delegate void DataFileSource(DataFile file, DataFileDecoder decoder);

/// <summary>Decodes one data file (<see cref="DataFileFormat"/>). Any fault causes a <see cref="SnapshotDamagedException"/>.</summary>
internal sealed class DataFileDecoder : ISnapshotBlocks
{
    private const int ReadAheadBytes = 512 * 1024;

    private readonly DataFile _file;
    private readonly SnapshotBlockReader _blocks;
    private readonly SnapshotItemReader _items;
    private readonly LiveItemLoader? _loader;
    private readonly SnapshotItemVerifier? _verifier;
    private readonly ItemHashSink? _onVerified;
    private long _blockBytes;
    private int _separateCount;

    /// <summary>Creates a decoder that loads the live items.</summary>
    public DataFileDecoder(DataFile file, LiveItemLoader loader)
    {
        SkipsValues = loader.SkipsValues;
        (_file, _blocks, _loader) = (file, new SnapshotBlockReader(this), loader);
        _items = new SnapshotItemReader(SnapshotFormat.Version, file.Id.Checkpoint, _loader);
    }

    /// <summary>Creates a decoder that verifies all items in little memory.</summary>
    /// <param name="onItem">Receives each item's hash, in the order of the file; may be null.</param>
    public DataFileDecoder(DataFile file, ItemHashSink? onItem = null)
    {
        (_file, _blocks) = (file, new SnapshotBlockReader(this));
        _verifier = new SnapshotItemVerifier(_onVerified = (database, key, hash) =>
        {
            Digest = StateDigest.Append(Digest, hash);
            onItem?.Invoke(database, key, hash);
        });
        _items = new SnapshotItemReader(SnapshotFormat.Version, file.Id.Checkpoint, _verifier);
    }

    /// <summary>A hash of the items that have been verified.</summary>
    public ulong Digest { get; private set; }

    /// <summary>True if the separate values are not read.</summary>
    public bool SkipsValues { get; }

    public uint Version { get; set; }

    public bool IsComplete => _items.Count + _separateCount == _file.Count && !_items.IsInCollection;

    /// <summary>Decodes the file. The bytes before its keys are read in their order.</summary>
    public void Read(FileBytes bytes)
    {
        using var values = new FileCursor(bytes, 0, _file.KeysOffset, SkipsValues ? 0 : ReadAheadBytes);
        using var keys = new KeyListReader(new FileCursor(bytes, _file.KeysOffset, _file.Length, ReadAheadBytes));
        while (keys.TryNext(out var entry))
            if (!TryReadEntry(entry, values)) throw keys.InvalidEntry();
        ReadBlocks(values, values.Remaining);
        if (!IsComplete) throw values.Damaged("the number of items does not match");
    }

    BlockTail? ISnapshotBlocks.FindTail(SnapshotBlock kind, ReadOnlySpan<byte> start, int length) =>
        _items.FindTail(start, length, keepsBytes: _loader is not null);

    void ISnapshotBlocks.ReadBlock(SnapshotBlock kind, ReadOnlySpan<byte> payload, long offset, BlockTail? tail)
    {
        var isItems = kind == SnapshotBlock.Items && Version == SnapshotFormat.Version;
        var problem = isItems ? _items.Read(_file.Database, payload, tail) : "a block does not belong in a data file";
        if (problem is not null) throw new SnapshotDamagedException(offset, problem);
    }

    private bool TryReadEntry(in KeyListEntry entry, FileCursor values)
    {
        var (outline, length) = (entry.Outline, entry.Length);
        var key = entry.Key;
        if (outline.Header.Version <= LogIndex.Zero || outline.Header.Version > _file.Id.Checkpoint) return false;
        if (entry.Gap > 0) ReadBlocks(values, entry.Gap);
        _separateCount++;
        outline = _loader?.OutlineOfNext(outline) ?? outline;
        var end = values.Offset + length;
        if (length == 0)
            AddExternal(entry, values);
        else if ((_verifier ?? _loader!.BeginSeparate(outline, key, (int)values.Offset)) is { } target)
            new ValueDecoder(values, _file.Database, target, keepsBytes: _loader is not null).Read(outline, key);
        else if (SkipsValues)
            values.Skip(length);
        else
            while (values.Offset < end) values.TakeChunk(end - values.Offset);
        return values.Offset == end;
    }

    private void AddExternal(in KeyListEntry entry, FileCursor values)
    {
        var header = entry.Outline.Header;
        _onVerified?.Invoke(_file.Database, entry.Key, StateDigest.HashOf(header.Type, entry.Key, header.Version, header.ExpireAt));
        if (_loader?.TryAddExternal(entry) == false)
            throw values.Damaged(ItemValidator.Describe(_file.Database, entry.Key, "has its value in a file that is not available"));
    }

    private void ReadBlocks(FileCursor values, long length)
    {
        var (end, valueBytes) = (values.Offset + length, values.Offset - _blockBytes);
        while (values.Offset < end)
        {
            var chunk = values.TakeChunk(end - values.Offset);
            try
            {
                _blocks.Append(chunk);
            }
            catch (SnapshotDamagedException damage)
            {
                throw new SnapshotDamagedException(valueBytes + damage.Offset, damage.Reason);
            }
        }

        _blockBytes += length;
        if (_blocks.Length != _blockBytes || _items.IsInCollection) throw values.Damaged("an item is truncated");
    }
}
