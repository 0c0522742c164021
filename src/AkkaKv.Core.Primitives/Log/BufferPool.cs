using System.Buffers;
using System.Numerics;

namespace AkkaKv.Core;

/// <summary>
/// The arrays of <see cref="PooledBuffer"/>. The runtime's pool keeps up to 32 arrays of each size for each CPU, which a small heap cannot
/// afford for long ones, so these have a pool with a limit. All servers of a process share it. Thread-safe.
/// </summary>
internal static class BufferPool
{
    /// <summary>The highest <see cref="LimitBytes"/>.</summary>
    public const int BytesMax = 64 * 1024 * 1024;

    /// <summary>Arrays up to this length come from the runtime's pool, which needs no lock.</summary>
    private const int SharedLengthMax = 32 * 1024;

    /// <summary>A chunk of an upload just exceeds a power of two, so a doubling has several sizes.</summary>
    private const int SizesPerDoubling = 4;

    private static readonly Lock Gate = new();
    private static readonly Dictionary<int, Stack<byte[]>> Unused = [];
    private static long _bytes;

    /// <summary>The bytes of the unused long arrays.</summary>
    public static long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The most <see cref="Bytes"/>. Lowering it releases arrays.</summary>
    public static long LimitBytes
    {
        get;
        set
        {
            field = value;
            if (Bytes <= value) return;
            lock (Gate) MakeRoom(0);
        }
    } = BytesMax;

    /// <summary>Returns an uninitialized array of at least this length.</summary>
    public static byte[] Rent(int length)
    {
        if (length <= SharedLengthMax) return ArrayPool<byte>.Shared.Rent(length);
        var step = (int)BitOperations.RoundUpToPowerOf2((uint)length) / (2 * SizesPerDoubling);
        length = (length + step - 1) / step * step;
        lock (Gate)
        {
            if (Unused.TryGetValue(length, out var arrays) && arrays.TryPop(out var array))
            {
                _bytes -= length;
                return array;
            }
        }

        return GC.AllocateUninitializedArray<byte>(length);
    }

    /// <summary>Takes back an array from <see cref="Rent"/>.</summary>
    public static void Return(byte[] array)
    {
        if (array.Length <= SharedLengthMax)
        {
            ArrayPool<byte>.Shared.Return(array);
            return;
        }

        lock (Gate)
        {
            if (array.Length > LimitBytes) return;
            MakeRoom(array.Length);
            if (!Unused.TryGetValue(array.Length, out var arrays)) Unused[array.Length] = arrays = [];
            arrays.Push(array);
            _bytes += array.Length;
        }
    }

    /// <summary>Older arrays make way, or sizes that are no longer needed would fill the pool for good.</summary>
    private static void MakeRoom(int bytes)
    {
        if (_bytes + bytes <= LimitBytes) return;
        foreach (var (length, arrays) in Unused)
        {
            while (_bytes + bytes > LimitBytes && arrays.TryPop(out _)) _bytes -= length;
        }
    }
}
