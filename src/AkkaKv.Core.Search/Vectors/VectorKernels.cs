using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace AkkaKv.Core.Search;

/// <summary>
/// Sums over two vectors that give the same bits on every CPU, because a query in the log may store a distance. The lanes and the order of
/// the additions are fixed, and no multiplication is fused with an addition. <c>TensorPrimitives</c> promises neither.
/// </summary>
internal static class VectorKernels
{
    private interface ITerm<T>
    {
        static abstract Vector256<T> Of(Vector256<T> left, Vector256<T> right);

        static abstract T Of(T left, T right);
    }

    public static T Dot<T>(ReadOnlySpan<T> left, ReadOnlySpan<T> right)
        where T : struct, INumber<T> => Sum<T, Product<T>>(left, right);

    public static T SquaredDistance<T>(ReadOnlySpan<T> left, ReadOnlySpan<T> right)
        where T : struct, INumber<T> => Sum<T, SquaredDifference<T>>(left, right);

    /// <summary>Two accumulators hide the latency of an addition.</summary>
    private static T Sum<T, TTerm>(ReadOnlySpan<T> left, ReadOnlySpan<T> right)
        where T : struct, INumber<T>
        where TTerm : struct, ITerm<T>
    {
        var (even, odd, lanes) = (Vector256<T>.Zero, Vector256<T>.Zero, Vector256<T>.Count);
        while (left.Length >= 2 * lanes && right.Length >= 2 * lanes)
        {
            even += TTerm.Of(Vector256.Create(left), Vector256.Create(right));
            odd += TTerm.Of(Vector256.Create(left[lanes..]), Vector256.Create(right[lanes..]));
            left = left[(2 * lanes)..];
            right = right[(2 * lanes)..];
        }

        var (sum, both) = (T.Zero, even + odd);
        for (var i = 0; i < lanes; i++) sum += both[i];
        for (var i = 0; i < left.Length; i++) sum += TTerm.Of(left[i], right[i]);
        return sum;
    }

    private readonly struct Product<T> : ITerm<T>
        where T : INumber<T>
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static Vector256<T> Of(Vector256<T> left, Vector256<T> right) => left * right;

        public static T Of(T left, T right) => left * right;
    }

    private readonly struct SquaredDifference<T> : ITerm<T>
        where T : INumber<T>
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static Vector256<T> Of(Vector256<T> left, Vector256<T> right) => (left - right) * (left - right);

        public static T Of(T left, T right) => (left - right) * (left - right);
    }
}
