using System.Buffers;
using System.Runtime.CompilerServices;

namespace AkkaKv.Resp;

/// <summary>
/// The shared array pool for short arrays only. The pool rounds a length up to a power of two, and keeps what is returned until after
/// some later collection, so long arrays in it could exhaust the heap.
/// </summary>
internal static class ScratchPool
{
    public const int PooledBytesMax = 256 * 1024;

    /// <summary>Returns an array of at least this length, with undefined contents.</summary>
    public static T[] Rent<T>(int length) =>
        IsPooled<T>(length) ? ArrayPool<T>.Shared.Rent(length) : GC.AllocateUninitializedArray<T>(length);

    public static void Return<T>(T[] array)
    {
        if (IsPooled<T>(array.Length)) ArrayPool<T>.Shared.Return(array);
    }

    private static bool IsPooled<T>(int length) => (long)length * Unsafe.SizeOf<T>() <= PooledBytesMax;
}
