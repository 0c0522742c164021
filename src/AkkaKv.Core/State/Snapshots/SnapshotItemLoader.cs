using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// Builds the items of a snapshot. It refuses only what it cannot build, and leaves the other rules to <see cref="SnapshotItemVerifier"/>:
/// a store must open even if an earlier release has written an item that breaks one of them.
/// </summary>
/// <param name="state">Receives the items, unless it is <see cref="KeyValueState.IsMetadataOnly"/>.</param>
/// <param name="onItem">Receives each item, except staged ones and those of slots that have moved to another shard.</param>
internal sealed class SnapshotItemLoader(KeyValueState state, ItemSink? onItem) : ISnapshotItems
{
    private const string KeyOccursTwice = "a key occurs twice";

    private int _database;
    private CollectionHeader _header;
    private TreeBuilder? _elements;
    private TreeBuilder? _auxiliary;

    public string? AddString(int database, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt)
    {
        if (!state.IsMetadataOnly && !state.OpenForRestore(database).TryRestore(key, value, version, expireAt)) return KeyOccursTwice;
        SinkFor(database, key)?.Invoke(database, new StringItem(key, value, version, expireAt));
        return null;
    }

    public void BeginCollection(int database, in CollectionHeader header) => (_database, _header) = (database, header);

    public string? AddElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isAuxiliary)
    {
        var tree = isAuxiliary ? _auxiliary ??= new TreeBuilder() : _elements ??= new TreeBuilder();
        return tree.TryAdd(key, value, isOrdered: !_header.Type.IsPositional) ? null : "an element is out of order";
    }

    public string? EndCollection()
    {
        var (elements, auxiliary) = (_elements?.Complete() ?? default, _auxiliary?.Complete() ?? default);
        _elements = _auxiliary = null;
        var sink = SinkFor(_database, _header.Key);
        if (!_header.Type.TryRestoreIndex(elements, auxiliary, !state.IsMetadataOnly || sink is not null, out var index))
            return "a collection is invalid";
        if (!state.IsMetadataOnly && !state.OpenForRestore(_database).TryRestore(_header, elements, index)) return KeyOccursTwice;
        sink?.Invoke(_database, new CollectionItem(_header.Key, 0, _header.Type.Code, elements, index, _header.Version, _header.ExpireAt));
        return null;
    }

    private ItemSink? SinkFor(int database, ReadOnlySpan<byte> key) =>
        database >= Databases.FirstStaged || (database < Limits.DatabasesMax && state.Shard?.IsLeftover(key) == true) ? null : onItem;
}
