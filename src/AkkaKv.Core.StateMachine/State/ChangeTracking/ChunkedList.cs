using System.Runtime.CompilerServices;

namespace AkkaKv.Core.State;

/// <summary>
/// A list that takes no more memory than its elements, while one that doubles takes up to three times as much. It keeps its first chunk,
/// so that short uses allocate nothing.
/// </summary>
internal sealed class ChunkedList<T>
    where T : struct
{
    private const int ChunkLength = 256;

    private readonly List<T[]> _chunks = [];

    public int Count { get; private set; }

    public ref T this[int index] => ref _chunks[index / ChunkLength][index % ChunkLength];

    public void Add(in T element)
    {
        if (Count == _chunks.Count * ChunkLength) _chunks.Add(new T[ChunkLength]);
        this[Count++] = element;
    }

    /// <summary>Removes the elements from an index on.</summary>
    public void Truncate(int count)
    {
        var chunks = Math.Min(_chunks.Count, (count / ChunkLength) + 1);
        for (var i = count; RuntimeHelpers.IsReferenceOrContainsReferences<T>() && i < Math.Min(Count, chunks * ChunkLength); i++)
            this[i] = default;
        _chunks.RemoveRange(chunks, _chunks.Count - chunks);
        Count = count;
    }
}
