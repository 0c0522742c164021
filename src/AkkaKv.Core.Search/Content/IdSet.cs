using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace AkkaKv.Core.Search;

/// <summary>A set of <see cref="DocumentId"/>s, as a sparse bitmap.</summary>
/// <param name="capacity">The most ids.</param>
/// <param name="lastId">The highest id.</param>
internal sealed class IdSet(long capacity, long lastId)
{
    private const int WordBits = 64;

    /// <summary>The memory of a word in the dictionary.</summary>
    private const int WordBytes = 34;

    private readonly Dictionary<long, ulong> _words = new(WordsOf(capacity, lastId));

    public long Count { get; private set; }

    public static long BytesOf(long capacity, long lastId) => (long)WordBytes * WordsOf(capacity, lastId);

    public bool Contains(long id) => _words.TryGetValue(id / WordBits, out var word) && (word & BitOf(id)) != 0;

    /// <summary>Adds an id that is absent.</summary>
    public void Add(long id)
    {
        CollectionsMarshal.GetValueRefOrAddDefault(_words, id / WordBits, out _) |= BitOf(id);
        Count++;
    }

    /// <summary>Returns false if the id is absent.</summary>
    public bool Remove(long id)
    {
        ref var word = ref CollectionsMarshal.GetValueRefOrNullRef(_words, id / WordBits);
        if (Unsafe.IsNullRef(ref word) || (word & BitOf(id)) == 0) return false;
        word &= ~BitOf(id);
        Count--;
        return true;
    }

    private static int WordsOf(long capacity, long lastId) => (int)Math.Min(capacity, (lastId / WordBits) + 1);

    private static ulong BitOf(long id) => 1UL << (int)(id % WordBits);
}
