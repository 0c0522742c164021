using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>Takes fixed-length numbers from the front of a snapshot block. The caller has checked its length.</summary>
internal static class SnapshotFields
{
    public static byte TakeByte(this ref ReadOnlySpan<byte> rest)
    {
        var value = rest[0];
        rest = rest[1..];
        return value;
    }

    public static int TakeInt32(this ref ReadOnlySpan<byte> rest)
    {
        var value = BinaryPrimitives.ReadInt32LittleEndian(rest);
        rest = rest[sizeof(int)..];
        return value;
    }

    public static long TakeInt64(this ref ReadOnlySpan<byte> rest)
    {
        var value = BinaryPrimitives.ReadInt64LittleEndian(rest);
        rest = rest[sizeof(long)..];
        return value;
    }
}
