using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// That of the processor. A search in a page or a node waits for one line after the other, unless all are under way. So they are asked for
/// without waiting even for the length of their object. That is a hint, which reads nothing: no harm is done when the object is shorter, or
/// is moved meanwhile.
/// </summary>
internal static class CpuCache
{
    private const int LineBytes = 64;

    /// <summary>Asks for a page or a node.</summary>
    public static void Prefetch(object node) => Prefetch(node, Page.BytesMax);

    /// <summary>The same for one of many: more would only wait for room, and a search in a page ends halfway on average.</summary>
    public static void PrefetchHalf(object node) => Prefetch(node, Page.BytesMax / 2);

    /// <summary>Asks for an item with a usual key and value.</summary>
    public static void PrefetchItem(object? item) => Prefetch(item, 4 * LineBytes);

    /// <summary>Asks for the first fields of an object, or the first bytes of an array.</summary>
    public static void PrefetchLine(object? start) => Prefetch(start, LineBytes);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static unsafe void Prefetch(object? target, int bytes)
    {
        if (!Sse.IsSupported || target is null) return;
        var start = (byte*)Unsafe.As<object, nint>(ref target);
        for (var at = 0; at < bytes; at += LineBytes) Sse.Prefetch0(start + at);
    }
}
