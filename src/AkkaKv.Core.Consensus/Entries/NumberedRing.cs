namespace AkkaKv.Core.Replication;

/// <summary>
/// A ring buffer of consecutively numbered items, which are added at the end, removed from either end and found by number. It allocates
/// only when it grows.
/// </summary>
internal sealed class NumberedRing<T>
{
    private T[] _items = new T[16];

    /// <summary>The number of the first item, or <see cref="Next"/> if the ring is empty.</summary>
    public long First { get; private set; }

    /// <summary>The number that the next item gets.</summary>
    public long Next { get; private set; }

    public int Count => (int)(Next - First);

    public T this[long number]
    {
        get
        {
            Invariant.Holds(First <= number && number < Next);
            return _items[IndexOf(number)];
        }
    }

    public void Add(T item)
    {
        if (Count == _items.Length) Grow();
        _items[IndexOf(Next++)] = item;
    }

    public T TakeFirst()
    {
        Invariant.Holds(Count > 0);
        return Take(First++);
    }

    public T TakeLast()
    {
        Invariant.Holds(Count > 0);
        return Take(--Next);
    }

    /// <summary>Removes all items. The next item gets the number <paramref name="next"/>.</summary>
    /// <remarks>Its cost must not depend on the capacity, because the log restarts an empty ring for each entry that it drops.</remarks>
    public void Restart(long next)
    {
        while (Count > 0) TakeFirst();
        First = Next = next;
    }

    private T Take(long number)
    {
        var item = _items[IndexOf(number)];
        _items[IndexOf(number)] = default!;
        return item;
    }

    private int IndexOf(long number) => (int)number & (_items.Length - 1);

    private void Grow()
    {
        var old = _items;
        _items = new T[old.Length * 2];
        for (var number = First; number < Next; number++) _items[IndexOf(number)] = old[(int)number & (old.Length - 1)];
    }
}
