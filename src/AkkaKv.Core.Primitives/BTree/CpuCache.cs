using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// CPU cache prefetch hints. A search in a page or node would otherwise miss on one cache line after another. A fixed number of lines is
/// requested, because reading the object's length would itself be a miss. A prefetch does not access memory, so it is harmless if the
/// object is shorter or the garbage collector moves it.
/// </summary>
internal static class CpuCache
{
    private const int LineBytes = 64;
    private const int ArrayHeaderBytes = 16;

    /// <summary>Prefetches a page or a node.</summary>
    public static void Prefetch(object node) => Prefetch(node, Page.BytesMax);

    /// <summary>
    /// Prefetches the first half of a page or node, for batches: more loads would only queue, and a page search ends halfway on average.
    /// </summary>
    public static void PrefetchHalf(object node) => Prefetch(node, Page.BytesMax / 2);

    /// <summary>Prefetches the fields of an item that is an object.</summary>
    public static void PrefetchItem(object? item) => Prefetch(item, 2 * LineBytes);

    /// <summary>Prefetches the length of a slab, and a record in it as far as a key and a value of typical length reach.</summary>
    public static void PrefetchRecord(byte[] slab, int offset, int bytes)
    {
        Prefetch(slab, LineBytes);
        Prefetch(slab, Math.Min(bytes + LineBytes, 4 * LineBytes), ArrayHeaderBytes + offset);
    }

    /// <summary>Prefetches the length of a page, and the start of a vector in it. The CPU follows a longer one by itself.</summary>
    public static void PrefetchVector(byte[] page, int offset, int bytes)
    {
        Prefetch(page, LineBytes);
        Prefetch(page, Math.Min(bytes + LineBytes, 8 * LineBytes), ArrayHeaderBytes + offset);
    }

    /// <summary>Prefetches the length of an array, which every access checks, and the element at an offset in bytes.</summary>
    public static void PrefetchElement(object array, int offset)
    {
        Prefetch(array, LineBytes);
        Prefetch(array, LineBytes, ArrayHeaderBytes + offset);
    }

    /// <summary>Prefetches as much of some bytes as a page has.</summary>
    public static unsafe void PrefetchBytes(ReadOnlySpan<byte> bytes)
    {
        if (!Sse.IsSupported) return;
        var start = (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetReference(bytes));
        for (var at = 0; at < Math.Min(bytes.Length, Page.BytesMax); at += LineBytes) Sse.Prefetch0(start + at);
    }

    /// <summary>Prefetches the first cache line of an object or array.</summary>
    public static void PrefetchLine(object? start) => Prefetch(start, LineBytes);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static unsafe void Prefetch(object? target, int bytes, int offset = 0)
    {
        if (!Sse.IsSupported || target is null) return;
        var start = (byte*)Unsafe.As<object, nint>(ref target) + offset;
        for (var at = 0; at < bytes; at += LineBytes) Sse.Prefetch0(start + at);
    }
}
