using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace AkkaKv.Core.State;

/// <summary>
/// Copies of the records of one heap, in reused chunks of bytes. As objects, copies that wait would reach the oldest generation, and every
/// burst would add to the garbage there. Not thread-safe.
/// </summary>
internal sealed class RecordQueue
{
    /// <summary>The longest copy with its prefix, and the size of the first chunk. Longer ones would waste much of a chunk.</summary>
    private const int CopyBytesMax = 8 * 1024;

    /// <summary>Puts the further chunks on the large object heap, where they are never moved.</summary>
    private const int ChunkBytes = 128 * 1024;

    /// <summary>The most chunks that are kept for the next burst.</summary>
    private const int SparesMax = 32;

    private static readonly int PrefixBytes = Unsafe.SizeOf<Prefix>();

    private readonly Queue<Chunk> _chunks = new();
    private readonly Stack<byte[]> _spares = new();
    private Chunk? _last;
    private object? _heap;

    /// <summary>The size of the records that have not been dequeued.</summary>
    public long Bytes { get; private set; }

    /// <summary>Appends a copy of a record. Returns false if it is too long.</summary>
    public bool TryEnqueue(RecordItem item)
    {
        var header = item.Record.Header;
        var recordBytes = (int)header.Bytes;
        var bytes = PrefixBytes + recordBytes;
        if (bytes > CopyBytesMax) return false;
        if (_last is null || _last.Array.Length - _last.End < bytes)
        {
            _last = new Chunk(_spares.TryPop(out var spare) ? spare : new byte[_last is null ? CopyBytesMax : ChunkBytes]);
            _chunks.Enqueue(_last);
        }

        var prefix = new Prefix(item.Hash, item.Location.Address.Bits, item.Usage, recordBytes);
        MemoryMarshal.Write(_last.Array.AsSpan(_last.End), in prefix);
        var copy = KeyRecord.Write(_last.Array, _last.End + PrefixBytes, header);
        item.Key.CopyTo(copy.Key);
        item.CopyValueTo(copy);
        _heap = item.Location.Heap;
        _last.End += bytes;
        Bytes += bytes;
        return true;
    }

    /// <summary>Points a view at the oldest record. The view is valid until the next call of <see cref="TryEnqueue"/>.</summary>
    public bool TryDequeue(RecordItem view)
    {
        if (!_chunks.TryPeek(out var chunk)) return false;
        var prefix = MemoryMarshal.Read<Prefix>(chunk.Array.AsSpan(chunk.Start));
        var isRecord = KeyRecord.TryRead(chunk.Array, chunk.Start + PrefixBytes, prefix.RecordBytes, out var record);
        Invariant.Holds(isRecord);
        view.Bind(record, prefix.Hash, new ItemLocation(_heap, new BlockAddress(prefix.Address)), prefix.Usage);
        chunk.Start += PrefixBytes + prefix.RecordBytes;
        Bytes -= PrefixBytes + prefix.RecordBytes;
        if (chunk.Start < chunk.End) return true;

        _chunks.Dequeue();
        if (chunk == _last) _last = null;
        if (_spares.Count < SparesMax) _spares.Push(chunk.Array);
        return true;
    }

    /// <summary>Drops all records, and releases their memory.</summary>
    public void Clear()
    {
        _chunks.Clear();
        _spares.Clear();
        (_last, Bytes) = (null, 0);
    }

    /// <summary>What an item has besides its record.</summary>
    private readonly record struct Prefix(ulong Hash, long Address, Usage Usage, int RecordBytes);

    private sealed class Chunk(byte[] array)
    {
        public byte[] Array => array;

        public int Start { get; set; }

        public int End { get; set; }
    }
}
