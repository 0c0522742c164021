using System.Buffers;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Staging;

/// <summary>What a <see cref="PatchEdit"/> does. The numbers are stored in logs.</summary>
internal enum EditKind : byte
{
    /// <summary>Adds or replaces an element of a set, sorted set, hash or stream.</summary>
    Put = 1,

    /// <summary>Removes such an element by its key. A field of a hash loses its expiry too.</summary>
    Remove = 2,

    /// <summary>Adds or replaces the expiry of a field, or the counters, a group, a consumer or a pending entry of a stream.</summary>
    PutAuxiliary = 3,

    RemoveAuxiliary = 4,

    /// <summary>Inserts the value into a list, at the position.</summary>
    Insert = 5,

    /// <summary>Removes a count of elements from a list, from the position on.</summary>
    RemoveRange = 6,

    /// <summary>Appends a count of zero bytes to a string, whose length must be the position. Only the first edit of a record.</summary>
    Extend = 7,

    /// <summary>Overwrites bytes of a string with the value, from the position on.</summary>
    Overwrite = 8,

    /// <summary>Requires that a collection has as many elements as the count, and as many bytes as the position.</summary>
    Verify = 9,

    /// <summary>Requires the same of its auxiliary elements.</summary>
    VerifyAuxiliary = 10,
}

/// <summary>
/// One step of a <see cref="RecordKind.Patch"/> record. Its encoding is varints for the kind, the position and the count, then the key and
/// the value as in a fragment. What a kind does not use is zero or empty.
/// </summary>
internal readonly record struct PatchEdit(
    EditKind Kind, long Position = 0, long Count = 0, ReadOnlyMemory<byte> Key = default, ReadOnlyMemory<byte> Value = default)
{
    /// <summary>The length of the encoding.</summary>
    public long Bytes => 1L + Varint.LengthOf((ulong)Position) + Varint.LengthOf((ulong)Count) + Page.LengthOf(Key.Span, Value.Span);

    /// <summary>Writes what precedes the key and the value.</summary>
    public void WriteHeadTo(IBufferWriter<byte> output)
    {
        foreach (var number in (ReadOnlySpan<long>)[(long)Kind, Position, Count]) output.WriteVarint(number);
    }
}

/// <summary>A <see cref="PatchEdit"/> within the bytes of a record. Only its encoding has been validated.</summary>
internal readonly ref struct ReceivedEdit(EditKind kind, long position, long count, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
{
    public EditKind Kind { get; } = kind;

    public long Position { get; } = position;

    public long Count { get; } = count;

    public ReadOnlySpan<byte> Key { get; } = key;

    public ReadOnlySpan<byte> Value { get; } = value;

    /// <summary>Takes one edit from the front of a record's edits. Returns false at their end, and if the edit is malformed.</summary>
    public static bool TryTake(scoped ref ReadOnlySpan<byte> source, out ReceivedEdit edit)
    {
        edit = default;
        var rest = source;
        if (!RecordFormat.TryRead(ref rest, out var kind, byte.MaxValue) || !RecordFormat.TryRead(ref rest, out var position)
            || !RecordFormat.TryRead(ref rest, out var count) || !Page.TryTake(ref rest, out var key, out var value))
        {
            return false;
        }

        edit = new ReceivedEdit((EditKind)kind, position, count, key, value);
        source = rest;
        return true;
    }
}
