using System.Buffers.Binary;
using System.Numerics;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>
/// A cardinality estimator with a standard error of 0.81 %, in Redis's format. Each of its 16,384 registers holds the highest rank
/// (trailing zeros of the hash, plus one) among the elements that map to it.
/// <para>
/// Layout: "HYLL", the encoding (0 dense, 1 sparse), three zero bytes, the cached estimate (u64, little-endian; the highest bit marks it as
/// stale), and the registers. Dense: six bits per register, least significant first. Sparse: <c>00llllll</c> and <c>01llllll llllllll</c>
/// encode l + 1 zero registers, and <c>1vvvvvll</c> encodes l + 1 registers with the value v + 1.
/// </para>
/// </summary>
internal static class HyperLogLog
{
    /// <summary>The seed that Redis uses.</summary>
    private const ulong HashSeed = 0xadc83b19;

    public const int Registers = 1 << IndexBits;
    public const int DenseBytes = HeaderBytes + (Registers * RegisterBits / 8);

    /// <summary>The cost of reading all registers, in elements.</summary>
    public const int ReadCost = 2048;

    private const int IndexBits = 14;
    private const int RegisterBits = 6;
    private const int RegisterMask = (1 << RegisterBits) - 1;
    private const int HeaderBytes = 16;

    /// <summary>The size above which the dense encoding is used, like Redis's hll-sparse-max-bytes.</summary>
    private const int SparseBytesMax = 3000;
    private const int SparseValueMax = 32;
    private const int SparseRunMax = 4;
    private const int ShortZerosMax = 64;

    private static ReadOnlySpan<byte> Magic => "HYLL"u8;

    /// <summary>Returns true if the value has a HyperLogLog header. Its registers may still be corrupt.</summary>
    public static bool HasHeader(ReadOnlySpan<byte> value) => value.Length >= HeaderBytes && value.StartsWith(Magic)
        && (value[4] == 1 || IsDense(value));

    public static bool IsDense(ReadOnlySpan<byte> value) => value.Length == DenseBytes && value[4] == 0;

    /// <summary>Reads the cached estimate. Returns false if it is stale.</summary>
    public static bool TryGetEstimate(ReadOnlySpan<byte> value, out long estimate)
    {
        estimate = BinaryPrimitives.ReadInt64LittleEndian(value[8..]);
        return estimate >= 0;
    }

    /// <summary>Hashes an element to its register and rank.</summary>
    public static (int Register, byte Rank) Locate(ReadOnlySpan<byte> element)
    {
        var hash = Murmur.Hash64(element, HashSeed);
        var tail = (hash >> IndexBits) | (1UL << (64 - IndexBits));
        return ((int)hash & (Registers - 1), (byte)(BitOperations.TrailingZeroCount(tail) + 1));
    }

    /// <summary>Reads one register of a dense value.</summary>
    public static byte Read(ReadOnlySpan<byte> value, int register)
    {
        var shift = (register & 3) * RegisterBits;
        return (byte)((ReadFour(value[OffsetOf(register)..]) >> shift) & RegisterMask);
    }

    /// <summary>Changes one register of a dense value in place.</summary>
    public static void Write(Span<byte> value, int register, byte rank)
    {
        var shift = (register & 3) * RegisterBits;
        var four = value[OffsetOf(register)..];
        WriteFour(four, (ReadFour(four) & ~(RegisterMask << shift)) | (rank << shift));
    }

    /// <summary>Marks the cached estimate as stale.</summary>
    public static void InvalidateEstimate(Span<byte> value) => value[15] |= 0x80;

    /// <summary>
    /// Sets each register to the maximum of itself and the value's register. Returns false, possibly after a partial merge, if the value is
    /// corrupt.
    /// </summary>
    public static bool TryMerge(ReadOnlySpan<byte> value, Span<byte> registers)
    {
        var source = value[HeaderBytes..];
        return IsDense(value) ? MergeDense(source, registers) : TryMergeSparse(source, registers);
    }

    /// <summary>
    /// Encodes registers as a value, sparse if that is allowed and fits. Copies <paramref name="header"/> unless it is empty.
    /// </summary>
    public static byte[] Create(ReadOnlySpan<byte> registers, ReadOnlySpan<byte> header, bool isDense)
    {
        Span<byte> sparse = stackalloc byte[SparseBytesMax];
        var length = isDense ? 0 : WriteSparse(registers, sparse[HeaderBytes..]);
        var value = new byte[length == 0 ? DenseBytes : HeaderBytes + length];
        if (header.IsEmpty) Magic.CopyTo(value);
        else header[..HeaderBytes].CopyTo(value);
        value[4] = length == 0 ? (byte)0 : (byte)1;
        InvalidateEstimate(value);
        if (length > 0) sparse.Slice(HeaderBytes, length).CopyTo(value.AsSpan(HeaderBytes));
        for (var i = 0; i < Registers && length == 0; i += 4)
        {
            var four = registers[i] | (registers[i + 1] << 6) | (registers[i + 2] << 12) | (registers[i + 3] << 18);
            WriteFour(value.AsSpan(OffsetOf(i)), four);
        }

        return value;
    }

    /// <summary>
    /// Estimates the cardinality from the registers. Source: O. Ertl, "New cardinality estimation algorithms for HyperLogLog sketches",
    /// 2017.
    /// </summary>
    public static long Estimate(ReadOnlySpan<byte> registers)
    {
        const int rankMax = 64 - IndexBits + 1;
        const double alpha = 0.721347520444481703680;

        // Four separate histograms keep each increment from stalling on the previous one.
        Span<int> counts = stackalloc int[4 * 64];
        counts.Clear();
        for (var i = 0; i < registers.Length; i++) counts[((i & 3) << 6) | (registers[i] & 63)]++;
        for (var rank = 0; rank < 64; rank++) counts[rank] += counts[64 + rank] + counts[128 + rank] + counts[192 + rank];

        double all = Registers;
        var z = all * Tau((all - counts[rankMax]) / all);
        for (var rank = rankMax - 1; rank >= 1; rank--) z = (z + counts[rank]) * 0.5;
        z += all * Sigma(counts[0] / all);
        return (long)Math.Round(alpha * all * all / z, MidpointRounding.AwayFromZero);
    }

    private static bool MergeDense(ReadOnlySpan<byte> source, Span<byte> registers)
    {
        const uint high = 0x80808080;
        for (var i = 0; i < registers.Length; i += 4)
        {
            // Merges four registers at once, one per byte. A register has six bits, so the top bit can hold the result of the comparison.
            var four = (uint)ReadFour(source[(i / 4 * 3)..]);
            var theirs = (four & 0x3F) | ((four & 0xFC0) << 2) | ((four & 0x3F000) << 4) | ((four & 0xFC0000) << 6);
            var ours = BinaryPrimitives.ReadUInt32LittleEndian(registers[i..]);
            var isOurs = ((((ours | high) - theirs) & high) >> 7) * 0xFF;
            BinaryPrimitives.WriteUInt32LittleEndian(registers[i..], (ours & isOurs) | (theirs & ~isOurs));
        }

        return true;
    }

    /// <summary>Returns the offset of the three bytes that hold a register and its three neighbours in a dense value.</summary>
    private static int OffsetOf(int register) => HeaderBytes + (register / 4 * 3);

    private static int ReadFour(ReadOnlySpan<byte> bytes) => bytes[0] | (bytes[1] << 8) | (bytes[2] << 16);

    private static void WriteFour(Span<byte> bytes, int four)
    {
        bytes[2] = (byte)(four >> 16);
        bytes[1] = (byte)(four >> 8);
        bytes[0] = (byte)four;
    }

    private static bool TryMergeSparse(ReadOnlySpan<byte> source, Span<byte> registers)
    {
        while (!source.IsEmpty)
        {
            var code = source[0];
            source = source[1..];
            var (run, rank) = (code + 1, 0);
            if (code >= 0x80)
            {
                (run, rank) = ((code & 3) + 1, ((code >> 2) & 31) + 1);
            }
            else if (code >= 0x40)
            {
                if (source.IsEmpty) return false;
                run = (((code & 0x3F) << 8) | source[0]) + 1;
                source = source[1..];
            }

            if (run > registers.Length) return false;
            foreach (ref var register in registers[..(rank == 0 ? 0 : run)]) register = Math.Max(register, (byte)rank);
            registers = registers[run..];
        }

        return registers.IsEmpty;
    }

    /// <summary>Writes the sparse encoding. Returns its length, or 0 if it does not fit or a register is too large for it.</summary>
    private static int WriteSparse(ReadOnlySpan<byte> registers, Span<byte> target)
    {
        var length = 0;
        while (!registers.IsEmpty)
        {
            if (length + 2 > target.Length || registers[0] > SparseValueMax) return 0;
            var run = registers.IndexOfAnyExcept(registers[0]);
            if (run < 0) run = registers.Length;
            if (registers[0] > 0)
            {
                run = Math.Min(run, SparseRunMax);
                target[length++] = (byte)(0x80 | ((registers[0] - 1) << 2) | (run - 1));
            }
            else
            {
                if (run > ShortZerosMax) target[length++] = (byte)(0x40 | ((run - 1) >> 8));
                target[length++] = (byte)(run - 1);
            }

            registers = registers[run..];
        }

        return length;
    }

    private static double Sigma(double x)
    {
        if (x == 1) return double.PositiveInfinity;
        var (y, z, before) = (1.0, x, double.NaN);
        while (z != before)
        {
            x *= x;
            before = z;
            z += x * y;
            y += y;
        }

        return z;
    }

    private static double Tau(double x)
    {
        if (x is 0 or 1) return 0;
        var (y, z, before) = (1.0, 1 - x, double.NaN);
        while (z != before)
        {
            x = Math.Sqrt(x);
            before = z;
            y *= 0.5;
            z -= (1 - x) * (1 - x) * y;
        }

        return z / 3;
    }
}
