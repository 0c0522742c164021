using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>The keys whose documents an index must look at again, in the order of their first changes.</summary>
internal sealed class KeyQueue(KeyComparer comparer)
{
    /// <summary>The memory of a key's places in the queue and in the dictionary.</summary>
    public const int PlaceBytes = 48;

    private const int SmallKeysMax = 16 * 1024;

    private readonly Queue<byte[]> _order = [];
    private readonly Dictionary<byte[], QueuedKey>.AlternateLookup<ReadOnlySpan<byte>> _keys = comparer.NewMap<QueuedKey>();
    private long _bytes;

    public int Count => _order.Count;

    /// <summary>True if the queue is worth keeping for reuse.</summary>
    public bool IsSmall => _order.Capacity <= SmallKeysMax;

    /// <summary>The memory of the queue with its keys and documents.</summary>
    public long MemoryBytes => _bytes + ((long)PlaceBytes * _order.Capacity);

    /// <summary>Returns the memory of a document that is kept outside the key table.</summary>
    public static long BytesOf(Item document) => HeapSize.OfCollection(document.Key.Length, elementBytes: 0, document.MemoryBytes);

    /// <summary>Notes the latest change of a key that is queued. Returns false if the key is not.</summary>
    public bool TryUpdate(ReadOnlySpan<byte> key, bool isRemoved)
    {
        ref var queued = ref CollectionsMarshal.GetValueRefOrNullRef(_keys, key);
        if (Unsafe.IsNullRef(ref queued)) return false;
        queued = queued with { IsRemoved = isRemoved };
        return true;
    }

    public void Enqueue(byte[] key, QueuedKey queued)
    {
        _keys.Dictionary.Add(key, queued);
        _order.Enqueue(key);
        _bytes += BytesOf(key, queued);
    }

    public byte[] Dequeue(out QueuedKey queued)
    {
        var key = _order.Dequeue();
        Invariant.Holds(_keys.Dictionary.Remove(key, out queued));
        _bytes -= BytesOf(key, queued);
        return key;
    }

    private static long BytesOf(byte[] key, QueuedKey queued) =>
        queued.Previous is { } previous ? BytesOf(previous) : HeapSize.OfBytes(key.Length);
}

/// <param name="Previous">The document that the index has for the key; null if it has none.</param>
/// <param name="IsRemoved">True if the key's latest change was its expiry or eviction.</param>
internal readonly record struct QueuedKey(CollectionItem? Previous, bool IsRemoved);
