using System.Numerics;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>Sums over two quantized vectors. They are sums of integers, so every instruction set gives the same result.</summary>
internal static class QuantizedKernels
{
    /// <summary>Returns the dot product of signed bytes. It cannot overflow for up to <see cref="SetFormat.DimensionsMax"/>.</summary>
    /// <remarks>The instruction that multiplies bytes is not used: it saturates for -128, which a restored vector may hold.</remarks>
    public static int Dot(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var left = MemoryMarshal.Cast<byte, sbyte>(one);
        var right = MemoryMarshal.Cast<byte, sbyte>(other[..one.Length]);
        ref var first = ref MemoryMarshal.GetReference(left);
        ref var second = ref MemoryMarshal.GetReference(right);
        nuint at = 0, length = (nuint)left.Length;
        var sum = Vector128<int>.Zero;
        if (Avx2.IsSupported)
        {
            var sum256 = Vector256<int>.Zero;
            if (Avx512BW.IsSupported)
            {
                var sum512 = Vector512<int>.Zero;
                for (; at + 32 <= length; at += 32)
                {
                    sum512 += Avx512BW.MultiplyAddAdjacent(
                        Avx512BW.ConvertToVector512Int16(Vector256.LoadUnsafe(ref first, at)),
                        Avx512BW.ConvertToVector512Int16(Vector256.LoadUnsafe(ref second, at)));
                }

                sum256 = sum512.GetLower() + sum512.GetUpper();
            }

            for (; at + 16 <= length; at += 16)
            {
                sum256 += Avx2.MultiplyAddAdjacent(
                    Avx2.ConvertToVector256Int16(Vector128.LoadUnsafe(ref first, at)),
                    Avx2.ConvertToVector256Int16(Vector128.LoadUnsafe(ref second, at)));
            }

            sum = sum256.GetLower() + sum256.GetUpper();
        }

        for (; Vector128.IsHardwareAccelerated && at + 16 <= length; at += 16)
            sum += Products(Vector128.LoadUnsafe(ref first, at), Vector128.LoadUnsafe(ref second, at));
        var total = Vector128.Sum(sum);
        for (var i = (int)at; i < left.Length; i++) total += left[i] * right[i];
        return total;
    }

    /// <summary>Returns the Hamming distance of whole words of 64 bits.</summary>
    public static int CountDifferentBits(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var left = MemoryMarshal.Cast<byte, ulong>(one);
        var right = MemoryMarshal.Cast<byte, ulong>(other)[..left.Length];
        var count = 0;
        for (var i = 0; i < left.Length; i++) count += BitOperations.PopCount(left[i] ^ right[i]);
        return count;
    }

    /// <summary>Returns four partial sums of the products, on any CPU.</summary>
    public static Vector128<int> Products(Vector128<sbyte> left, Vector128<sbyte> right)
    {
        var low = Vector128.WidenLower(left) * Vector128.WidenLower(right);
        var high = Vector128.WidenUpper(left) * Vector128.WidenUpper(right);
        return Vector128.WidenLower(low) + Vector128.WidenUpper(low) + Vector128.WidenLower(high) + Vector128.WidenUpper(high);
    }
}
