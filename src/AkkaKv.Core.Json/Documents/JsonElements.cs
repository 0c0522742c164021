using System.Buffers.Binary;
using System.IO.Hashing;

namespace AkkaKv.Core.Json;

/// <summary>
/// How a document is stored in the elements of a tree. A small value is packed: it is compact text in one element. A larger array or object
/// is split: it has an id, and each of its children is an element of its own. Finding or changing a child then takes logarithmic time.
/// </summary>
/// <remarks>
/// <code>
/// key                          value
/// 0                            the root value
/// id                           none; reserves the id while the container is empty
/// id, label                    a child: its value, after "name": in an object
/// id + 1, hash of name, label  none; the index of an object's members
/// </code>
/// Ids and hashes are u32, big-endian. An id is a multiple of four for an array, and one more for an object. The value of a split container
/// is a zero byte and its id, which is higher than that of its parent, so there are no cycles. Labels order the children (see
/// <see cref="JsonLabels"/>); they are u64, big-endian, without trailing zero bytes.
/// </remarks>
internal static class JsonElements
{
    public const int KeyBytesMax = (2 * sizeof(uint)) + sizeof(ulong);
    public const byte SplitMarker = 0;
    public const int ReferenceBytes = 1 + sizeof(uint);

    /// <summary>The distance between the ids of two arrays.</summary>
    public const uint IdStep = 4;
    public const uint IdMax = uint.MaxValue - IdStep;

    public static ReadOnlySpan<byte> RootKey => [0, 0, 0, 0];

    public static bool IsObject(uint id) => id % IdStep == 1;

    public static uint IdOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt32BigEndian(key);

    /// <summary>Returns the label of a child's key, or of the key of an entry in an object's index.</summary>
    public static ulong LabelOf(ReadOnlySpan<byte> key)
    {
        Span<byte> label = stackalloc byte[sizeof(ulong)];
        label.Clear();
        key[LabelOffset(IdOf(key))..].CopyTo(label);
        return BinaryPrimitives.ReadUInt64BigEndian(label);
    }

    /// <summary>Returns the key of a child. With the label 0, it is the first key of the container.</summary>
    public static Span<byte> Key(Span<byte> buffer, uint id, ulong label = 0)
    {
        var offset = LabelOffset(id);
        BinaryPrimitives.WriteUInt32BigEndian(buffer, id);
        BinaryPrimitives.WriteUInt64BigEndian(buffer[offset..], label);
        return buffer[..(offset + buffer.Slice(offset, sizeof(ulong)).TrimEnd((byte)0).Length)];
    }

    /// <summary>Returns the key of a member in its object's index. With the label 0, it is the prefix for all names of that hash.</summary>
    public static Span<byte> IndexKey(Span<byte> buffer, uint id, ReadOnlySpan<byte> name, ulong label = 0)
    {
        BinaryPrimitives.WriteUInt32BigEndian(buffer[sizeof(uint)..], (uint)XxHash3.HashToUInt64(name));
        return Key(buffer, id + 1, label);
    }

    /// <summary>Returns the least key that follows all children of a container.</summary>
    public static Span<byte> EndKey(Span<byte> buffer, uint id) => Key(buffer, id + 1)[..sizeof(uint)];

    /// <summary>Returns the length of the name and colon at the start of an element's value.</summary>
    public static int PrefixLength(uint id, ReadOnlySpan<byte> value) => IsObject(id) ? JsonText.EndOfString(value, 0) + 1 : 0;

    public static bool IsValid(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key.SequenceEqual(RootKey)) return IsValue(value, parent: 0);
        if (key.Length < sizeof(uint) || IdOf(key) is < IdStep or > IdMax || IdOf(key) % IdStep == IdStep - 1) return false;
        var id = IdOf(key);
        var labelBytes = key.Length - LabelOffset(id);
        if (labelBytes == 0) return !IsIndex(id) && value.IsEmpty;
        if (labelBytes is < 0 or > sizeof(ulong) || key[^1] == 0) return false;
        if (IsIndex(id)) return value.IsEmpty;
        if (!IsObject(id)) return IsValue(value, id);

        var end = value is [(byte)'"', ..] ? JsonText.EndOfString(value, 0) : -1;
        return end > 0 && value[end..] is [(byte)':', .. var rest] && JsonParser.IsCompact(value[..end]) && IsValue(rest, id);
    }

    private static bool IsIndex(uint id) => id % IdStep == 2;

    private static int LabelOffset(uint id) => IsIndex(id) ? 2 * sizeof(uint) : sizeof(uint);

    private static bool IsValue(ReadOnlySpan<byte> value, uint parent) => value is [SplitMarker, .. var reference]
        ? value.Length == ReferenceBytes && IdOf(reference) is <= IdMax and var id && id / IdStep > parent / IdStep && id % IdStep <= 1
        : JsonParser.IsCompact(value);
}
