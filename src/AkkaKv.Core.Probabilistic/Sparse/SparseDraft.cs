using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic;

/// <summary>
/// One command's view of a filter or a sketch. It counts the command's work and holds back its changes. How much work an item causes is
/// known only afterwards, and a command that turns out to be too large must have had no effect.
/// </summary>
/// <param name="stored">The key's value; empty if the key is absent.</param>
/// <param name="workMax">The work that the command may do, in elements.</param>
/// <param name="memoryMax">The bytes that the command may allocate.</param>
/// <param name="heapMax">The bytes that the heap has for those and for temporaries.</param>
internal sealed class SparseDraft(SparseValue stored, long workMax, long memoryMax, long heapMax = long.MaxValue)
{
    /// <summary>The work of looking up a chunk, which often misses the processor's caches.</summary>
    public const int LookupWork = 8;

    private const int WriteWork = Limits.ElementWriteBytes / Limits.ElementWorkBytes;

    /// <summary>The memory of a changed word: that of its <see cref="ChunkChanges"/>, if it is the only one in its chunk.</summary>
    private const int ChangeBytes = 96;

    private const int WordsPerChunk = ChunkChanges.WordsPerChunk;

    /// <summary>The changes of <see cref="Write"/>, by the key of their chunk.</summary>
    private Dictionary<ulong, ChunkChanges>? _chunks;

    private Dictionary<ulong, byte[]?>? _elements;
    private ChunkFinder _finder = new(stored);
    private Tree _replacement;
    private long _changedWords;
    private long _work;
    private long _memory;
    private long _temporaryBytes;

    /// <summary>The value without the changes.</summary>
    public SparseValue Stored => stored;

    public bool Exists => !stored.Elements.IsEmpty;

    public bool IsChanged => _chunks is not null || _elements is not null || !_replacement.IsEmpty;

    /// <summary>The header that the command writes; null if it keeps the stored one.</summary>
    public byte[]? NewHeader => _elements?.GetValueOrDefault(SparseValue.HeaderKey);

    /// <summary>After <see cref="TrySettle"/>, the memory that <see cref="Apply"/> copies if the stored value is shared.</summary>
    public long CopiedBytes => _memory;

    /// <summary>True if the command is over its budget. Loops must then end; their results and the reply are discarded.</summary>
    public bool IsExhausted => _work > workMax || IsOutOfMemory;

    private bool IsOutOfMemory => _memory > memoryMax || (_temporaryBytes > 0 && _memory + _temporaryBytes > heapMax);

    /// <summary>Counts work in elements, and memory in bytes. Returns false if the command is over its budget.</summary>
    public bool Charge(long work, long memoryBytes = 0)
    {
        _work += work;
        _memory += memoryBytes;
        return !IsExhausted;
    }

    /// <summary>Counts temporary memory, which replaces any earlier. Returns false if the command is over its budget.</summary>
    public bool Hold(long bytes)
    {
        _temporaryBytes = Math.Max(_temporaryBytes, bytes);
        return !IsExhausted;
    }

    /// <summary>Counts the work of hashing an item once. Returns false if the command is over its budget.</summary>
    public bool ChargeHash(ReadOnlySpan<byte> item) => Charge(1 + (item.Length / Murmur.BytesPerElement));

    /// <summary>Returns a region's little-endian word of eight bytes, with the changes of <see cref="Write"/>.</summary>
    public ulong Read(Region region, long word)
    {
        _work += LookupWork;
        var (index, position) = (word / WordsPerChunk, (int)(word % WordsPerChunk));
        if (_chunks is not null && _chunks.TryGetValue(region.KeyOf(index), out var changes) && changes.TryGet(position, out var changed))
            return changed;
        var chunk = _finder.Get(region, index);
        return LittleEndian.Read(chunk[Math.Min(chunk.Length, position * sizeof(ulong))..]);
    }

    /// <summary>Changes a word that begins inside a region.</summary>
    public void Write(Region region, long word, ulong value)
    {
        var index = word / WordsPerChunk;
        ref var changes = ref CollectionsMarshal.GetValueRefOrAddDefault(_chunks ??= [], region.KeyOf(index), out var exists);
        if (!exists) changes = new ChunkChanges(region.LengthOf(index));
        if (!changes.Set((int)(word % WordsPerChunk), value)) return;
        _changedWords++;
        Charge(WriteWork, ChangeBytes);
    }

    /// <summary>Forgets the changes of <see cref="Write"/>, so that those that cancel each other do not count as a write.</summary>
    public void DiscardWords() => (_chunks, _changedWords) = (null, 0);

    /// <summary>Returns the indexes of a region's chunks in which words have been changed.</summary>
    public List<long> ChangedChunksOf(Region region)
    {
        var chunks = new List<long>();
        if (_chunks is null || !Charge(_changedWords)) return chunks;
        foreach (var key in _chunks.Keys)
        {
            if (region.KeyOf((uint)key) == key) chunks.Add((uint)key);
        }

        return chunks;
    }

    /// <summary>Sets a whole element, or removes it if the value is null. <see cref="Read"/> does not see that.</summary>
    public void Put(ulong key, byte[]? value)
    {
        var (count, length) = ((_elements ??= []).Count, value?.Length ?? 0);
        _elements[key] = value;
        Charge((_elements.Count > count ? WriteWork : 1) + (length / Limits.ElementBytes), length);
    }

    public void PutHeader(byte[] header) => Put(SparseValue.HeaderKey, header);

    /// <summary>Sets the whole value, in place of any other change. The tree must share nothing with another.</summary>
    public void Replace(Tree elements)
    {
        _replacement = elements;
        Charge(WriteWork + (elements.Bytes / Limits.ElementBytes));
    }

    /// <summary>Charges all work, including that of <see cref="Apply"/>. Returns false if the command must end without a reply.</summary>
    public bool TrySettle(ref CommandBudget budget)
    {
        if (_chunks is not null && !IsExhausted) _memory += (long)_chunks.Count * SparseValue.ChunkBytes;
        if (!IsExhausted) return budget.TryChargeElements(_work);
        if (IsOutOfMemory) budget.RefuseForMemory();
        else budget.RefuseAsTooLarge();
        return false;
    }

    /// <summary>Returns the changed value, after <see cref="TrySettle"/>. The stored one and the draft are then invalid.</summary>
    /// <param name="writer">A writer of the stored value.</param>
    public Tree Apply(SparseWriter writer)
    {
        if (!_replacement.IsEmpty) return _replacement;
        foreach (var (key, bytes) in _elements ?? [])
        {
            if (bytes is null) writer.Remove(key);
            else writer.Put(key, bytes);

            // The bytes are charged once, so the draft must let go of each element that the writer has copied.
            _elements!.Remove(key);
        }

        if (_chunks is null) return writer.Value.Elements;

        // In the order of their keys, consecutive chunks share most of their path in the tree.
        ulong[] keys = [.. _chunks.Keys];
        Array.Sort(keys);
        foreach (var key in keys) writer.Change(key, _chunks[key]);
        return writer.Value.Elements;
    }
}
