namespace AkkaKv.Core.State;

/// <summary>One read of a cold value, which all that need the value share. Thread-safe.</summary>
internal sealed class ValueLoad(ColdItem item)
{
    /// <summary>The memory beyond the value's estimate: its items, and its places in collections.</summary>
    private const int OverheadBytes = 512;

    /// <summary>Building a tree takes about this many times as long as reading its bytes.</summary>
    private const int TreeFactor = 4;

    private readonly Lock _reading = new();
    private volatile Item? _value;
    private volatile ColdValueException? _failure;

    public ColdItem Item => item;

    /// <summary>Null until the value has been read. It has no location, see <see cref="ColdItem.With"/>.</summary>
    public Item? Value => _value;

    public ColdValueException? Failure => _failure;

    /// <summary>Returns the memory of a loaded value. <see cref="LoadBudget"/> makes this part of the replicated state machine.</summary>
    public static long BytesOf(Item item) => item.MemoryBytes + OverheadBytes;

    /// <summary>Returns the work of loading a value, which is replicated too.</summary>
    public static long WorkOf(Item item) => item.MemoryBytes * (item.Type == ItemType.String ? 1 : TreeFactor);

    /// <summary>Reads the value, or waits for the thread that does. It does not throw if the value is unreadable.</summary>
    public void Run() => Run(isMiss: false);

    /// <inheritdoc cref="Run()"/>
    /// <param name="isMiss">True to count a read from the disk in <see cref="ValueStore.Misses"/>.</param>
    public void Run(bool isMiss)
    {
        lock (_reading)
        {
            if (isMiss && _value is null && _failure is null) item.Address.File.Store.CountMiss();
            try
            {
                if (_failure is null) _value ??= item.Address.File.Store.ReadWithoutWaiting(item);
            }
            catch (ColdValueException failure)
            {
                _failure = failure;
            }
        }
    }
}
