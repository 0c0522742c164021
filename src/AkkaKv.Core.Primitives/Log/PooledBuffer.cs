using System.Buffers;
using System.Runtime.InteropServices;

namespace AkkaKv.Core;

/// <summary>
/// The bytes of requests, entries and messages, in an array that returns to the <see cref="BufferPool"/> with its last reference. As
/// garbage, they would outlive the youngest generation or start on the large object heap, and the heap would grow until a full collection.
/// </summary>
/// <remarks>
/// Every slice of the memory knows its buffer, so code passes plain <see cref="ReadOnlyMemory{T}"/>. Whoever keeps bytes beyond the call
/// that supplied them calls <see cref="Retain"/>, and <see cref="Release"/> later; both ignore other memory. A missing release only leaves
/// the array to the garbage collector. A missing retain is an <see cref="InvariantException"/> at the next access, and never foreign bytes.
/// </remarks>
internal sealed class PooledBuffer : MemoryManager<byte>
{
    /// <summary>The largest pooled array. It holds any entry without a long value; the pool would keep longer ones for too long.</summary>
    public const int BytesMax = 2 * Limits.EntryBytesTarget;

    private readonly int _length;
    private byte[]? _array;
    private int _references = 1;

    private PooledBuffer(byte[] array, int length) => (_array, _length) = (array, length);

    /// <summary>Returns uninitialized memory with one reference.</summary>
    public static Memory<byte> Rent(int length) =>
        length > BytesMax ? GC.AllocateUninitializedArray<byte>(length) : Adopt(BufferPool.Rent(length), length);

    /// <summary>Takes over an array of the pool, and returns its first bytes with one reference.</summary>
    public static Memory<byte> Adopt(byte[] rented, int length) => new PooledBuffer(rented, length).CreateMemory(length);

    public static void Retain(ReadOnlyMemory<byte> bytes)
    {
        if (OwnerOf(bytes) is { } buffer) Invariant.Holds(Interlocked.Increment(ref buffer._references) > 1);
    }

    public static void Release(ReadOnlyMemory<byte> bytes)
    {
        if (OwnerOf(bytes) is not { } buffer) return;
        var references = Interlocked.Decrement(ref buffer._references);
        Invariant.Holds(references >= 0);
        if (references == 0) BufferPool.Return(Interlocked.Exchange(ref buffer._array, null)!);
    }

    public override Span<byte> GetSpan()
    {
        var array = _array;
        Invariant.Holds(array is not null);
        return array.AsSpan(0, _length);
    }

    /// <summary>Not supported: a pinned address could not be checked after a release.</summary>
    public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

    public override void Unpin()
    {
    }

    protected override void Dispose(bool disposing)
    {
    }

    private static PooledBuffer? OwnerOf(ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetMemoryManager(bytes, out PooledBuffer? buffer) ? buffer : null;
}
