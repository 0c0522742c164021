namespace AkkaKv.Core.State;

/// <summary>
/// Reads the cold values of one state, and keeps the most recent ones for repeated lookups and for promotion. A value is an immutable item
/// without a location, which <see cref="ColdItem.With"/> makes usable. Thread-safe.
/// </summary>
/// <param name="cacheBytesMax">The memory of the kept values. The last one is kept in any case.</param>
internal sealed class ValueStore(IDataFiles files, long cacheBytesMax)
{
    private const int ReadAheadBytes = 512 * 1024;

    /// <summary>The memory of a kept value beyond its estimate: its items, and its places in the collections.</summary>
    private const int CachedOverheadBytes = 512;

    /// <summary>The most accesses that wait for <see cref="TryTakeAccessed"/>. Further ones promote nothing.</summary>
    private const int AccessesMax = 4096;

    private readonly Lock _lock = new();
    private readonly Dictionary<ValueAddress, Item> _cache = [];
    private readonly Queue<ValueAddress> _oldestFirst = new();
    private readonly Queue<ColdItem> _accessed = new();
    private long _cacheBytes;
    private long _reads;

    public IDataFiles Files => files;

    /// <summary>True to let values of any length become cold, although short ones save no memory. Only tests set it.</summary>
    public bool SeparatesShortValues { get; init; }

    /// <summary>The number of values that have been read from the disk.</summary>
    public long Reads => Volatile.Read(ref _reads);

    /// <summary>Returns a value for a command, from memory or else from the disk.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public Item Load(ColdItem item)
    {
        Item? value;
        lock (_lock) value = _cache.GetValueOrDefault(item.Address);
        value ??= Read(item);
        lock (_lock)
        {
            if (_cache.TryAdd(item.Address, value)) OnCached(item.Address, value);
            if (_accessed.Count < AccessesMax) _accessed.Enqueue(item);
        }

        return value;
    }

    /// <summary>Reads a value from the disk.</summary>
    /// <exception cref="ColdValueException">The value is damaged, or its file is gone.</exception>
    public Item Read(ColdItem item)
    {
        var (file, start) = item.Address;
        if (!files.TryRetain(file.Id)) throw new ColdValueException(item, damage: null);
        try
        {
            Interlocked.Increment(ref _reads);
            var (builder, end) = (new ValueBuilder(item), Math.Min(file.End, start + ValueDecoder.BytesMaxOf(item.Outline)));
            using var cursor = new FileCursor((offset, bytes) => files.Read(file.Id, offset, bytes), start, end, ReadAheadBytes);
            new ValueDecoder(cursor, database: 0, builder, keepsBytes: true).Read(item.Outline, item.Key);
            return builder.Result!;
        }
        catch (SnapshotDamagedException damage)
        {
            throw new ColdValueException(item, damage);
        }
        finally
        {
            files.Release(file.Id);
        }
    }

    /// <summary>Returns the next item that was loaded, with its usage before that, unless its value has been forgotten since.</summary>
    public (ColdItem Item, Item Value)? TryTakeAccessed()
    {
        lock (_lock)
        {
            while (_accessed.TryDequeue(out var item))
                if (_cache.TryGetValue(item.Address, out var value)) return (item, value);
            return null;
        }
    }

    private void OnCached(ValueAddress address, Item value)
    {
        _cacheBytes += value.MemoryBytes + CachedOverheadBytes;
        while (_cacheBytes > cacheBytesMax && _oldestFirst.TryDequeue(out var oldest) && _cache.Remove(oldest, out var forgotten))
            _cacheBytes -= forgotten.MemoryBytes + CachedOverheadBytes;
        _oldestFirst.Enqueue(address);
    }
}
