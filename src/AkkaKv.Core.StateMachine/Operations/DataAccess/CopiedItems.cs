using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>
/// Looks up keys for a command that keeps many values at once. Each lookup of a small collection copies it out of its record, so a
/// request that names a million of them could use gigabytes. Repeated keys share one copy, and from level 6 the copies count as the
/// command's memory.
/// </summary>
internal struct CopiedItems
{
    /// <summary>Copies of up to this many bytes are not worth sharing.</summary>
    private const int UnsharedBytesMax = 256 * 1024;

    /// <summary>The memory of an entry of <see cref="_elements"/>. A shorter element is cheaper to copy again.</summary>
    private const int SharedElementBytes = 48;

    private Dictionary<ItemLocation, Item>? _copies;
    private Dictionary<ItemLocation, byte[]>? _elements;
    private long _bytes;
    private long _loadWork;

    /// <summary>Pays for the value of a key that is no argument. Returns false if the command has been refused.</summary>
    public bool TryAdmitUnnamed(ref Execution x, scoped ReadOnlySpan<byte> key)
    {
        if (x.IsInLog) _loadWork += x.Log.Loads.UseUnnamed(ref x, key);
        return _loadWork == 0 || x.Budget.TryAdmit(_loadWork / Limits.ElementWorkBytes, memoryBytes: 0);
    }

    /// <summary>Gets the item of a key, or null. Returns false if the command has been refused, and must return without a reply.</summary>
    /// <param name="isNamed">False for a key that is no argument, so that the <see cref="LoadBudget"/> has not counted it.</param>
    public bool TryFind(ref Execution x, scoped ReadOnlySpan<byte> key, out Item? item, bool isNamed = true)
    {
        item = x.Find(key);
        if (item is null) return true;
        var isCopy = item.Header is { Fits: true } && !(item is RecordItem && x.IsInLog);
        if (!isCopy && (isNamed || !MayBeLoaded(ref x, item))) return true;

        // Outside the log, the bytes of a string may change while they are compared, which a sort does not survive.
        item = item.Pin();
        if (_bytes > UnsharedBytesMax && !(_copies ??= []).TryAdd(item.Location, item))
        {
            item = _copies[item.Location];
            return true;
        }

        return TryCharge(ref x, item.Memory.ObjectBytes);
    }

    /// <summary>
    /// Detaches an element from the copy of a small collection, so that the rest is not kept. Returns false after a refusal.
    /// </summary>
    /// <param name="item">The result of <see cref="Execution.Find"/>.</param>
    /// <param name="element">Bytes of the item. All calls for one key must pass the same element.</param>
    public bool TryKeepElement(ref Execution x, CollectionItem item, ref ReadOnlyMemory<byte> element)
    {
        if (item.Header is not { Fits: true } && !MayBeLoaded(ref x, item)) return true;
        if (_elements?.GetValueOrDefault(item.Location) is { } shared)
        {
            element = shared;
            return true;
        }

        var copy = element.ToArray();
        var isShared = _bytes > UnsharedBytesMax && copy.Length > SharedElementBytes;
        if (isShared) (_elements ??= []).Add(item.Location, copy);
        element = copy;
        return TryCharge(ref x, HeapSize.OfBytes(copy.Length) + (isShared ? SharedElementBytes : 0));
    }

    /// <summary>Called when the command no longer keeps any of the copies.</summary>
    public readonly void Release(ref Execution x) => x.Budget.Release(x.Features.EstimatesRecords ? _bytes : 0);

    /// <summary>Each lookup of a cold value may load another copy. It counts on all replicas, whether it is cold or not.</summary>
    private static bool MayBeLoaded(ref Execution x, Item item) => x.IsInLog && x.Log.Loads.IsLimited && DataFileFormat.IsSeparate(item);

    private bool TryCharge(ref Execution x, long bytes)
    {
        _bytes += bytes;
        return !x.Features.EstimatesRecords || x.Budget.TryAdmitMore(_bytes, bytes);
    }
}
