using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>Takes numbers from the front of a snapshot block. For one of a fixed length, the caller has checked that it is there.</summary>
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

    /// <summary>Takes a varint. Returns false if it is malformed, or does not fit.</summary>
    public static bool TryTakeCount(this ref ReadOnlySpan<byte> rest, out int count)
    {
        var isValid = Varint.TryRead(ref rest, out var number) && number <= int.MaxValue;
        count = isValid ? (int)number : 0;
        return isValid;
    }

    public static long TakeInt64(this ref ReadOnlySpan<byte> rest)
    {
        var value = BinaryPrimitives.ReadInt64LittleEndian(rest);
        rest = rest[sizeof(long)..];
        return value;
    }
}
