using System.Buffers.Binary;

namespace AkkaKv.Core;

/// <summary>The CRC-64 (Jones, reflected) that ends a Redis DUMP payload, computed with slicing-by-8 tables.</summary>
internal static class Crc64
{
    private const ulong Polynomial = 0x95ac9329ac4bc9b5;

    private static readonly ulong[] Tables = MakeTables();

    /// <param name="data">The bytes to checksum.</param>
    /// <param name="state">The checksum of the preceding bytes; 0 if there are none.</param>
    public static ulong Compute(ReadOnlySpan<byte> data, ulong state = 0)
    {
        var tables = Tables;
        for (; data.Length >= sizeof(ulong); data = data[sizeof(ulong)..])
        {
            state ^= BinaryPrimitives.ReadUInt64LittleEndian(data);
            state = tables[0x700 + (int)(state & 0xFF)] ^ tables[0x600 + (int)((state >> 8) & 0xFF)]
                ^ tables[0x500 + (int)((state >> 16) & 0xFF)] ^ tables[0x400 + (int)((state >> 24) & 0xFF)]
                ^ tables[0x300 + (int)((state >> 32) & 0xFF)] ^ tables[0x200 + (int)((state >> 40) & 0xFF)]
                ^ tables[0x100 + (int)((state >> 48) & 0xFF)] ^ tables[(int)(state >> 56)];
        }

        foreach (var value in data) state = tables[(byte)state ^ value] ^ (state >> 8);
        return state;
    }

    /// <summary>Builds the eight tables. Table n holds the CRC of a byte followed by n zero bytes.</summary>
    private static ulong[] MakeTables()
    {
        var tables = new ulong[sizeof(ulong) << 8];
        for (var i = 0; i < tables.Length; i++)
        {
            var state = i < 0x100 ? (ulong)i : tables[i - 0x100];
            if (i >= 0x100) state = tables[(byte)state] ^ (state >> 8);
            for (var bit = 0; bit < 8 && i < 0x100; bit++) state = (state >> 1) ^ ((state & 1) == 0 ? 0 : Polynomial);
            tables[i] = state;
        }

        return tables;
    }
}
