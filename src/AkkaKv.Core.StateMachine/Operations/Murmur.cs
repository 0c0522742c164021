using System.Buffers.Binary;

namespace AkkaKv.Core.Operations;

/// <summary>Two hash functions by A. Appleby, on which Redis's HyperLogLogs and several module types are built.</summary>
internal static class Murmur
{
    public const ulong Factor64 = 0xc6a4a7935bd1e995;
    public const uint Factor32 = 0x5bd1e995;

    /// <summary>The bytes that are hashed in the time of visiting one collection element.</summary>
    public const int BytesPerElement = 16;

    /// <summary>MurmurHash64A.</summary>
    public static ulong Hash64(ReadOnlySpan<byte> data, ulong seed)
    {
        var hash = unchecked(seed ^ ((ulong)data.Length * Factor64));
        for (; data.Length >= sizeof(ulong); data = data[sizeof(ulong)..])
            hash = unchecked((hash ^ (Mix(BinaryPrimitives.ReadUInt64LittleEndian(data) * Factor64) * Factor64)) * Factor64);
        if (!data.IsEmpty) hash = unchecked((hash ^ LittleEndian.Read(data)) * Factor64);
        return Mix(unchecked(Mix(hash) * Factor64));
    }

    /// <summary>MurmurHash2.</summary>
    public static uint Hash32(ReadOnlySpan<byte> data, uint seed)
    {
        var hash = seed ^ (uint)data.Length;
        for (; data.Length >= sizeof(uint); data = data[sizeof(uint)..])
        {
            var word = unchecked(BinaryPrimitives.ReadUInt32LittleEndian(data) * Factor32);
            hash = unchecked((hash * Factor32) ^ ((word ^ (word >> 24)) * Factor32));
        }

        if (!data.IsEmpty) hash = unchecked((hash ^ (uint)LittleEndian.Read(data)) * Factor32);
        hash = unchecked((hash ^ (hash >> 13)) * Factor32);
        return hash ^ (hash >> 15);
    }

    private static ulong Mix(ulong value) => value ^ (value >> 47);
}
