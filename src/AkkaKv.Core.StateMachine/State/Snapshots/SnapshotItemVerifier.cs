using System.Buffers;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>Receives the <see cref="StateDigest.HashOf(Item)"/> of an item that has been read.</summary>
internal delegate void ItemHashSink(int database, ReadOnlySpan<byte> key, ulong hash);

/// <summary>
/// Checks the items of a snapshot by the rules of their types, and hashes their contents. It runs beside the live state, so it retains only
/// the elements that auxiliary ones refer to.
/// </summary>
internal sealed class SnapshotItemVerifier(ItemHashSink onItem) : ISnapshotItems
{
    /// <summary>The references within a collection that needs more memory are not checked. Its digest still is.</summary>
    private const int RetainedBytesMax = 256 * 1024;

    private readonly ArrayBufferWriter<byte> _previousKey = new();

    /// <summary>The first elements of a <see cref="NameMap"/> as a page, as far as they decide whether it is valid.</summary>
    private readonly ArrayBufferWriter<byte> _leading = new();
    private int _database;
    private CollectionHeader _header;
    private ulong _hash;
    private bool _isInAuxiliary;
    private bool _hasLongElement;
    private TreeBuilder? _retained;
    private long _retainedBytes;
    private Tree? _elementKeys;

    public string? AddString(int database, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, LogIndex version, long expireAt)
    {
        onItem(database, key, StateDigest.Append(StateDigest.HashOf(ItemType.String, key, version, expireAt), value));
        return ItemValidator.FindSizeProblem(key.Length, value.Length) is { } problem
            ? ItemValidator.Describe(database, key, problem)
            : null;
    }

    public string? AddLongString(int database, ReadOnlySpan<byte> key, BlockTail value, LogIndex version, long expireAt) =>
        ItemValidator.FindSizeProblem(key.Length, value.Length) is { } problem
            ? ItemValidator.Describe(database, key, problem)
            : AddString(database, key, value.Content.Span, version, expireAt);

    public void BeginCollection(int database, in CollectionHeader header)
    {
        _database = database;
        _header = header;
        _isInAuxiliary = false;
        _hasLongElement = false;
        _retainedBytes = 0;
        _hash = StateDigest.HashOf(header.Type.Code, header.Key, header.Version, header.ExpireAt);
        _retained = header.AuxiliaryCount > 0 && header.Type.Auxiliary!.RefersToElements ? new TreeBuilder() : null;
        _previousKey.ResetWrittenCount();
        _leading.ResetWrittenCount();
    }

    public string? AddElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isAuxiliary)
    {
        if (isAuxiliary && !_isInAuxiliary) BeginAuxiliary();
        var isValid = isAuxiliary
            ? _header.Type.Auxiliary!.IsElement(key, value, _elementKeys)
            : _header.Type.IsElement(key, value)
                && (_database != Databases.SystemDatabase || ItemValidator.IsSystemField(_header.Key, key, value, Features.Current));
        if (!isValid || (!_header.Type.IsPositional && !TreeBuilder.IsInOrder(_previousKey.WrittenSpan, key)))
            return Describe(ItemValidator.IsMalformed);

        if (!isAuxiliary && _header.Type.SequencedMax > 0) RetainIfLeading(key, value);
        _previousKey.ResetWrittenCount();
        _previousKey.Write(key);
        Retain(key, isAuxiliary ? value : default);
        _hash = StateDigest.Append(_hash, key, value);
        return null;
    }

    /// <summary>Only the digest covers such an element, and the rules between elements are not checked for its collection.</summary>
    public string? AddLongElement(BlockTail element, bool isAuxiliary)
    {
        if (isAuxiliary && !_isInAuxiliary) BeginAuxiliary();
        _hash = StateDigest.Append(_hash, element.Content.Span);
        _retained = null;
        _hasLongElement = true;
        return null;
    }

    public string? EndCollection()
    {
        onItem(_database, _header.Key, _hash);

        // The last collection of a staging area may still lack elements.
        var isValid = _retained is null
            || _header.Type.Auxiliary!.AreConsistent(_retained.Complete(), isComplete: _database < Databases.FirstStaged);
        isValid &= _hasLongElement || _leading.WrittenCount == 0 || _header.Type.AreConsistent(
            new Tree(_leading.WrittenSpan.ToArray(), _leading.WrittenCount), allowsSequenced: _database != Databases.SystemDatabase);
        (_retained, _elementKeys) = (null, null);
        return Describe(isValid ? ItemValidator.FindSizeProblem(_header.Key.Length, valueBytes: 0) : ItemValidator.IsMalformed);
    }

    private void Retain(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_retained is null) return;
        _retainedBytes += key.Length + value.Length;
        if (_retainedBytes > RetainedBytesMax) _retained = null;
        else _retained.TryAdd(key, value, isOrdered: false);
    }

    /// <summary>Retains the elements with sequence numbers and the next one, until they exceed the size of the sequenced form.</summary>
    private void RetainIfLeading(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_leading.WrittenCount > NameMap.SequencedBytesMax) return;
        if (!NameMap.HasSequenceNumber(_leading.WrittenCount == 0 ? key : _previousKey.WrittenSpan)) return;
        value = value[..Math.Min(value.Length, NameMap.SequencedBytesMax)];
        var length = Page.LengthOf(key, value);
        Page.Write(_leading.GetSpan(length), key, value);
        _leading.Advance(length);
    }

    private void BeginAuxiliary()
    {
        _isInAuxiliary = true;
        _elementKeys = _retained?.Complete();
        _retained = _header.Type.Auxiliary!.RefersToElements ? null : new TreeBuilder();
        _previousKey.ResetWrittenCount();
    }

    private string? Describe(string? problem) => problem is null ? null : ItemValidator.Describe(_database, _header.Key, problem);
}
