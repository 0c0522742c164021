using System.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// The items that one <see cref="KeyTable"/> had when the view was opened, for one reader on any thread. The reader goes through the
/// partitions in order. When the writer changes a key that the reader has not passed, it hands over a copy of the old item, and excludes
/// the old and the new address from the view. The reader takes these copies first, so they use little memory unless it stalls.
/// </summary>
/// <param name="access"><see cref="ItemAccess.Copy"/> or <see cref="ItemAccess.KeyOnly"/>.</param>
/// <param name="onPreserved">Gets the size of each item that the writer has handed over; may be null.</param>
internal sealed class TableView(KeyTable table, ItemAccess access, Action<long>? onPreserved) : ITableReader
{
    private readonly Lock _gate = new();
    private readonly PreservedItems _preserved = new(access);
    private readonly RecordItem _view = new();

    /// <summary>The addresses of the partition that is being read. An object's own changes when it moves out of a staging area.</summary>
    private readonly List<BlockAddress> _addresses = [];

    /// <summary>The stubs that the reader has taken. Only a few of their values are in memory at a time.</summary>
    private readonly ValueWindow _cold = new();

    /// <summary>For each size class, the blocks whose records are newer than the view, or have been preserved.</summary>
    private readonly BitArray?[] _excluded = new BitArray?[SizeClass.Count];

    private KeyTable? _table = table;
    private int _nextPartition;

    /// <summary>True while the reader has addresses that it has not compared with <see cref="_excluded"/>.</summary>
    private bool _isCopying;

    /// <summary>The files of all stubs that the reader may get.</summary>
    private DataFileHold? _files = access == ItemAccess.Copy ? table.Heap.Stubs.Hold(isForReader: true) : null;

    public Lock Gate => _gate;

    public bool IsClosed => Volatile.Read(ref _table) is null;

    /// <inheritdoc cref="OldVersionReader.KeepsFiles"/>
    public bool KeepsFiles => !IsClosed && _files is not null;

    /// <inheritdoc cref="OldVersionReader.RetainedBytes"/>
    public long RetainedBytes
    {
        get
        {
            lock (_gate) return _table is null ? 0 : _preserved.Bytes;
        }
    }

    /// <summary>The memory of the cold value that <see cref="TryNext"/> returned last, and of those that are loaded ahead.</summary>
    public long LoadedBytes { get; private set; }

    /// <inheritdoc cref="OldVersionReader.Measure"/>
    public void Measure(KeyValueState state)
    {
        if (Volatile.Read(ref _table) is { } table) _preserved.Measure(state, table);
    }

    /// <summary>Appends at least one item to an empty list. At the end, returns false and closes the view.</summary>
    public bool TryNext(List<Item> items)
    {
        LoadedBytes = _cold.StartedBytes;
        while (items.Count == 0 && Volatile.Read(ref _table) is { } table)
        {
            if (_cold.IsFull || (!_cold.IsEmpty && _nextPartition == KeyTable.PartitionCount)) ReadValue(items);
            else Take(table, items);
        }

        return items.Count > 0;
    }

    /// <summary>Called by the writer before a key leaves one address or gets another. Returns false if the view is closed.</summary>
    /// <param name="old">The key's current address; the default for a new key.</param>
    /// <param name="replacement">The key's next address; the default if it has none.</param>
    public bool Preserve(int partition, ulong hash, BlockAddress old, BlockAddress replacement)
    {
        if (partition < Volatile.Read(ref _nextPartition)) return !IsClosed;
        var bytes = 0L;
        lock (_gate)
        {
            if (_table is null) return false;
            if (partition < _nextPartition) return true;
            if (old != default && !IsExcluded(old))
            {
                var item = _table.Heap.Read(old, hash, _view)!;
                bytes = item.MemoryBytes;
                _preserved.Add(item, replacement);
                Exclude(old);
            }

            if (replacement != default) Exclude(replacement);
        }

        onPreserved?.Invoke(bytes);
        return true;
    }

    /// <summary>
    /// Called by the writer before a key moves to another block without a change, which rarely needs a copy. The writer holds the
    /// <see cref="Gate"/> until the key has its new address.
    /// </summary>
    public void OnMoved(int partition, ulong hash, BlockAddress original, BlockAddress copy)
    {
        Invariant.Holds(_gate.IsHeldByCurrentThread);
        if (_table is null || partition < _nextPartition) return;
        if (_isCopying || IsExcluded(original))
        {
            Preserve(partition, hash, original, copy);
            return;
        }

        if (IsExcluded(copy)) _excluded[copy.Class]![copy.Index] = false;
        if (access == ItemAccess.Copy && _table.Heap.Read(copy, hash, _view) is ColdItem stub)
            stub.Address.File.AddTo(ref _files, isForReader: true);
    }

    /// <summary>Closes the view and releases the unread items. Thread-safe and idempotent.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            Volatile.Write(ref _table, null);
            _preserved.Clear();
            _view.Clear();
            _files?.Dispose();
            Array.Clear(_excluded);
        }
    }

    private void Take(KeyTable table, List<Item> items)
    {
        lock (_gate)
        {
            _preserved.Take(items);
            _isCopying = items.Count == 0;
        }

        if (_isCopying && _nextPartition == KeyTable.PartitionCount) Dispose();
        else if (_isCopying) ReadPartition(table, items);
        if (_files is null) return;
        foreach (var cold in items.OfType<ColdItem>()) _cold.Add(cold);
        items.RemoveAll(static item => item is ColdItem);
    }

    private void ReadValue(List<Item> items)
    {
        try
        {
            items.Add(_cold.Take(access));
            LoadedBytes = _cold.StartedBytes + items[0].MemoryBytes;
        }
        catch (ColdValueException) when (IsClosed)
        {
            // The view has been abandoned, and has released the file.
        }
    }

    /// <summary>
    /// Reads the next partition that is not empty. It is copied without the lock: whatever changes meanwhile is excluded by the time of the
    /// filter.
    /// </summary>
    private void ReadPartition(KeyTable table, List<Item> items)
    {
        var number = _nextPartition;
        while (number < KeyTable.PartitionCount - 1 && table.PartitionAt(number) is null) number++;
        _addresses.Clear();
        table.PartitionAt(number)?.CopyTo(items, access, _addresses);
        lock (_gate)
        {
            var count = 0;
            for (var i = 0; i < items.Count && _table is not null; i++)
            {
                if (IsExcluded(_addresses[i])) continue;
                if (access == ItemAccess.Copy && _addresses[i].IsObject) _preserved.HoldForReader(items[i]);
                items[count++] = items[i];
            }

            items.RemoveRange(count, items.Count - count);
            _isCopying = false;
            Volatile.Write(ref _nextPartition, number + 1);
        }
    }

    private bool IsExcluded(BlockAddress address) =>
        _excluded[address.Class] is { } bits && address.Index < bits.Length && bits[address.Index];

    private void Exclude(BlockAddress address)
    {
        var bits = _excluded[address.Class] ??= new BitArray(0);
        if (address.Index >= bits.Length) bits.Length = (int)Math.Min(int.MaxValue, 2L * (address.Index + 1));
        bits[address.Index] = true;
    }
}
