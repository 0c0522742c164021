using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Iterates over the unexpired fields of a hash in tree order. The expiries have the order of the hashed form, so there the two trees
/// are merged, which is ten times faster than a lookup per field.
/// </summary>
internal struct FieldCursor
{
    private readonly long _timestamp;

    /// <summary>The expiries of a sequenced hash, which cannot be merged with its fields; otherwise empty.</summary>
    private readonly ScoreIndex _lookedUp;
    private TreeCursor _field;
    private TreeCursor _time;

    public FieldCursor(in HashValue hash)
    {
        _timestamp = hash.Timestamp;
        _field = hash.Elements.First;
        if (!hash.Times.IsEmpty && hash.Fields.IsSequenced) _lookedUp = hash.Times;
        else _time = hash.Times.Members.First;
        SkipExpired();
    }

    /// <summary>The cursor of the current field; the end of the tree if none is left.</summary>
    public readonly TreeCursor Field => _field;

    public readonly bool IsFound => _field.IsFound;

    /// <summary>The number of fields before the current one, including expired fields.</summary>
    public long Index { get; private set; }

    public void MoveNext()
    {
        Step();
        SkipExpired();
    }

    private void Step()
    {
        _field.MoveNext();
        Index++;
    }

    private void SkipExpired()
    {
        while (!_lookedUp.IsEmpty && _field.IsFound && _lookedUp.TryGet(NameTree.At(_field), out var time) && (long)time <= _timestamp)
            Step();

        for (; _time.IsFound && _field.IsFound && _time.Key.SequenceEqual(_field.Key); Step())
        {
            var isLive = (long)BinaryPrimitives.ReadUInt64BigEndian(_time.Value) > _timestamp;
            _time.MoveNext();
            if (isLive) return;
        }
    }
}
