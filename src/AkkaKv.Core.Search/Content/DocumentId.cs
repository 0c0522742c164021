using System.Buffers.Binary;

namespace AkkaKv.Core.Search;

/// <summary>
/// The number of a document in one server's index. Numbers are not reused, and differ between servers, so no reply or cost may depend on
/// them. In the keys of a tree they are big-endian, and so in ascending order.
/// </summary>
internal static class DocumentId
{
    /// <summary>Enough for a million new documents a second, for four years after an index was loaded.</summary>
    public const int Bytes = 6;

    public const long Max = (1L << (8 * Bytes)) - 1;

    /// <summary>Returns the id at the end of a key.</summary>
    public static long In(ReadOnlySpan<byte> key) =>
        ((long)BinaryPrimitives.ReadUInt16BigEndian(key[^Bytes..]) << 32) | BinaryPrimitives.ReadUInt32BigEndian(key[^sizeof(uint)..]);

    /// <summary>Writes an id at the end of a key, and returns the key.</summary>
    public static Span<byte> Append(Span<byte> key, long id)
    {
        BinaryPrimitives.WriteUInt16BigEndian(key[^Bytes..], (ushort)(id >> 32));
        BinaryPrimitives.WriteUInt32BigEndian(key[^sizeof(uint)..], (uint)id);
        return key;
    }
}
