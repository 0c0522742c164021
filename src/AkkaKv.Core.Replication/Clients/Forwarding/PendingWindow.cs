namespace AkkaKv.Core.Replication;

/// <summary>
/// A bounded window of outstanding items. Numbers are assigned consecutively and completed in any order; <see cref="Low"/> advances past
/// the completed prefix.
/// </summary>
/// <param name="capacityMax">The largest distance from the lowest outstanding number to the next; a power of two.</param>
internal sealed class PendingWindow<T>(int capacityMax)
    where T : class
{
    private T?[] _ring = new T?[64];

    /// <summary>The lowest outstanding number, or <see cref="Next"/> if there is none.</summary>
    public long Low { get; private set; } = 1;

    /// <summary>The number that the next item gets.</summary>
    public long Next { get; private set; } = 1;

    /// <summary>The number of outstanding items.</summary>
    public int Count { get; private set; }

    public bool IsFull => Next - Low >= capacityMax;

    /// <summary>Returns the item with a number; null if it is completed or the number was never assigned.</summary>
    public T? this[long number] => Low <= number && number < Next ? _ring[number & (_ring.Length - 1)] : null;

    /// <summary>Adds an item and returns its number.</summary>
    public long Add(T item)
    {
        Invariant.Holds(!IsFull);
        if (Next - Low == _ring.Length) Grow();
        _ring[Next & (_ring.Length - 1)] = item;
        Count++;
        return Next++;
    }

    /// <summary>Removes and returns the item with a number; null if there is none.</summary>
    public T? Take(long number)
    {
        var item = this[number];
        if (item is null) return null;
        _ring[number & (_ring.Length - 1)] = null;
        Count--;
        while (Low < Next && _ring[Low & (_ring.Length - 1)] is null) Low++;
        return item;
    }

    private void Grow()
    {
        var ring = new T?[_ring.Length * 2];
        for (var number = Low; number < Next; number++) ring[number & (ring.Length - 1)] = _ring[number & (_ring.Length - 1)];
        _ring = ring;
    }
}
