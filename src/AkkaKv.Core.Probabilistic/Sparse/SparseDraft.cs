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

    /// <summary>The memory of a dictionary entry, with the spare capacity and the garbage of its growth.</summary>
    private const int ChangeBytes = 96;

    /// <summary>The low bits of a word's key give its position in the chunk. The others are the chunk's key.</summary>
    private const int WordBits = 8;

    private const int WordsPerChunk = SparseValue.ChunkBytes / sizeof(ulong);

    private Dictionary<ulong, (ulong Value, int ChunkLength)>? _words;
    private Dictionary<ulong, byte[]?>? _elements;
    private ulong[] _sortedWords = [];
    private Tree _replacement;
    private long _work;
    private long _memory;
    private long _temporaryBytes;

    /// <summary>The value without the changes.</summary>
    public SparseValue Stored => stored;

    public bool Exists => !stored.Elements.IsEmpty;

    public bool IsChanged => _words is not null || _elements is not null || !_replacement.IsEmpty;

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
        if (_words is not null && _words.TryGetValue(KeyOf(region, word), out var changed)) return changed.Value;
        var chunk = stored.Get(region.KeyOf(word / WordsPerChunk));
        return LittleEndian.Read(chunk[Math.Min(chunk.Length, (int)(word % WordsPerChunk) * sizeof(ulong))..]);
    }

    /// <summary>Changes a word that begins inside a region.</summary>
    public void Write(Region region, long word, ulong value)
    {
        var count = (_words ??= []).Count;
        _words[KeyOf(region, word)] = (value, region.LengthOf(word / WordsPerChunk));
        if (_words.Count > count) Charge(WriteWork, ChangeBytes);
    }

    /// <summary>Forgets the changes of <see cref="Write"/>, so that those that cancel each other do not count as a write.</summary>
    public void DiscardWords() => _words = null;

    /// <summary>Returns the indexes of a region's chunks in which words have been changed, with repeats.</summary>
    public List<long> ChangedChunksOf(Region region)
    {
        var chunks = new List<long>();
        if (_words is null || !Charge(_words.Count)) return chunks;
        foreach (var word in _words.Keys)
        {
            var index = (uint)(word >> WordBits);
            if (region.KeyOf(index) == word >> WordBits) chunks.Add(index);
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
        if (_words is not null && !IsExhausted)
        {
            _sortedWords = [.. _words.Keys];
            Array.Sort(_sortedWords);
            for (var i = 0; i < _sortedWords.Length; i = EndOfChunk(i)) _memory += SparseValue.ChunkBytes;
        }

        if (!IsExhausted) return budget.TryChargeElements(_work);
        if (IsOutOfMemory) budget.RefuseForMemory();
        else budget.RefuseAsTooLarge();
        return false;
    }

    /// <summary>Returns the changed value, after <see cref="TrySettle"/>. The stored one must not be used afterwards.</summary>
    /// <param name="writer">A writer of the stored value.</param>
    public Tree Apply(SparseWriter writer)
    {
        if (!_replacement.IsEmpty) return _replacement;
        Invariant.Holds(_sortedWords.Length == (_words?.Count ?? 0));
        foreach (var (key, bytes) in _elements ?? [])
        {
            if (bytes is null) writer.Remove(key);
            else writer.Overwrite(writer.Open(key, bytes.Length), bytes);
        }

        for (int first = 0, end; first < _sortedWords.Length; first = end)
        {
            end = EndOfChunk(first);
            ApplyToChunk(_sortedWords.AsSpan(first..end), writer);
        }

        return writer.Value.Elements;
    }

    private static ulong KeyOf(Region region, long word) => (region.KeyOf(word / WordsPerChunk) << WordBits) | (byte)word;

    private void ApplyToChunk(ReadOnlySpan<ulong> words, SparseWriter writer)
    {
        var key = words[0] >> WordBits;
        var (chunk, hasBits) = (writer.Open(key, _words![words[0]].ChunkLength), false);
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        foreach (var word in words)
        {
            var (bits, target) = (_words[word].Value, chunk[((byte)word * sizeof(ulong))..]);
            LittleEndian.Write(bytes, bits);
            writer.Overwrite(target, bytes[..Math.Min(bytes.Length, target.Length)]);
            hasBits |= bits != 0;
        }

        if (!hasBits && !chunk.Span.ContainsAnyExcept((byte)0)) writer.Remove(key);
    }

    /// <summary>Returns the index in <see cref="_sortedWords"/> of the first word of the next chunk.</summary>
    private int EndOfChunk(int first)
    {
        var end = first + 1;
        while (end < _sortedWords.Length && _sortedWords[end] >> WordBits == _sortedWords[first] >> WordBits) end++;
        return end;
    }
}
