using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Goes over the fields of a hash that are there, in their order. The times by name have the same order, so both are walked over side by
/// side: to look up the time of each field would take ten times as long.
/// </summary>
internal struct FieldCursor
{
    private readonly long _timestamp;
    private TreeCursor _field;
    private TreeCursor _time;

    public FieldCursor(in HashValue hash)
    {
        _timestamp = hash.Timestamp;
        _field = hash.Elements.First;
        _time = hash.Times.Members.First;
        SkipExpired();
    }

    /// <summary>The field; the end when there is none left.</summary>
    public readonly TreeCursor Field => _field;

    public readonly bool IsFound => _field.IsFound;

    /// <summary>How many fields are in front of it, those included that are gone.</summary>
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
        for (; _time.IsFound && _field.IsFound && _time.Key.SequenceEqual(_field.Key); Step())
        {
            var isLive = (long)BinaryPrimitives.ReadUInt64BigEndian(_time.Value) > _timestamp;
            _time.MoveNext();
            if (isLive) return;
        }
    }
}
