namespace AkkaKv.Core.State;

/// <summary>
/// Has the readers load values ahead of a pass over all keys. The values are neither cached nor promoted. Used by one thread at a time.
/// </summary>
internal sealed class ValueWindow
{
    /// <summary>The most values that are loaded ahead, and their memory. A larger value is read only when it is taken.</summary>
    private const int CountMax = 64;
    private const int BytesMax = 1024 * 1024;

    /// <summary>One reader loads this many values in a row. That saves thread switches, and leaves half of them to commands.</summary>
    private const int CountPerReader = 8;

    private readonly Queue<ColdItem> _waiting = new();
    private readonly Queue<ValueLoad> _started = new();

    /// <summary>The memory of the values that are loaded ahead.</summary>
    public long StartedBytes { get; private set; }

    public bool IsEmpty => _waiting.Count + _started.Count == 0;

    /// <summary>True if further stubs would only wait.</summary>
    public bool IsFull => _waiting.Count >= CountMax;

    public void Add(ColdItem item) => _waiting.Enqueue(item);

    /// <summary>Returns the oldest item with its value. The caller's thread reads that if no reader has begun to.</summary>
    /// <inheritdoc cref="ValueStore.Read(ColdItem)" path="/exception"/>
    public Item Take(ItemAccess access)
    {
        while (_waiting.Count >= CountPerReader && _started.Count + CountPerReader <= CountMax && NextFits) StartReader();
        if (!_started.TryDequeue(out var load)) return _waiting.Dequeue().Read(access);
        StartedBytes -= load.Item.MemoryBytes;
        load.Run();

        // A load does not wait for an error to pass, but a pass over all keys cannot start over.
        return load.Value is { } value ? load.Item.With(value, access) : load.Item.Read(access);
    }

    private bool NextFits => _waiting.TryPeek(out var next) && StartedBytes + next.MemoryBytes <= BytesMax;

    private void StartReader()
    {
        var (loads, readers) = (new List<ValueLoad>(CountPerReader), _waiting.Peek().Address.File.Store.Readers);
        while (loads.Count < CountPerReader && NextFits)
        {
            loads.Add(new ValueLoad(_waiting.Dequeue()));
            _started.Enqueue(loads[^1]);
            StartedBytes += loads[^1].Item.MemoryBytes;
        }

        readers.Start(() => loads.ForEach(static load => load.Run()), isForLog: false);
    }
}
