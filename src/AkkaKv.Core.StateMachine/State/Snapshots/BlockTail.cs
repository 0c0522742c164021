using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>
/// The long value that ends a block of a snapshot. It bypasses the reader's buffer, because a full heap has no room for a second copy: it
/// goes straight into its own array, or only into a checksum.
/// </summary>
/// <param name="length">The number of bytes.</param>
/// <param name="array">Receives the bytes; null to discard them.</param>
/// <param name="offset">The position of the bytes in the array.</param>
internal sealed class BlockTail(int length, byte[]? array, int offset = 0)
{
    /// <summary>Shorter values are buffered with their block.</summary>
    public const int LengthMin = 2 * 1024 * 1024;

    private uint _checksum;
    private int _received;

    public int Length => length;

    /// <summary>The number of bytes that have not arrived.</summary>
    public int Missing => length - _received;

    /// <summary>The array with the bytes; null if they are discarded.</summary>
    public byte[]? Array => array;

    /// <summary>The bytes, or their summary if they are discarded. Both have the same <see cref="StateDigest"/>.</summary>
    public ReadOnlyMemory<byte> Content => array?.AsMemory(offset, length) ?? Summarize(length, _checksum);

    /// <summary>Creates a tail whose array, if it has one, begins with other bytes.</summary>
    public static BlockTail After(ReadOnlySpan<byte> prefix, int length, bool keepsBytes)
    {
        var array = keepsBytes ? GC.AllocateUninitializedArray<byte>(prefix.Length + length) : null;
        if (array is not null) prefix.CopyTo(array);
        return new BlockTail(length, array, prefix.Length);
    }

    /// <summary>Returns the few bytes that stand for a long value in a digest.</summary>
    public static byte[] Summarize(long length, uint checksum)
    {
        var summary = new byte[sizeof(long) + sizeof(uint)];
        BinaryPrimitives.WriteInt64LittleEndian(summary, length);
        BinaryPrimitives.WriteUInt32LittleEndian(summary.AsSpan(sizeof(long)), checksum);
        return summary;
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (array is null) _checksum = Crc32C.Append(_checksum, bytes);
        else bytes.CopyTo(array.AsSpan(offset + _received));
        _received += bytes.Length;
    }
}
