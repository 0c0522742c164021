using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace AkkaKv.Core.State.Collections;

/// <summary>That of the processor. A search in a page or a node waits for one line after the other, unless all are under way.</summary>
internal static class Cache
{
    private const int LineBytes = 64;

    /// <summary>
    /// Asks for the memory where a page or a node lies, without waiting even for its length. That is a hint, which reads nothing: no harm
    /// is done when the object is shorter, or is moved meanwhile.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static unsafe void Fetch(object node)
    {
        if (!Sse.IsSupported) return;
        var start = (byte*)Unsafe.As<object, nint>(ref node);
        for (var at = 0; at < Page.BytesMax; at += LineBytes) Sse.Prefetch0(start + at);
    }
}
