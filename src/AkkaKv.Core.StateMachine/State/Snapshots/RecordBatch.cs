using System.Buffers;

namespace AkkaKv.Core.State;

/// <summary>
/// Records of a snapshot on their way into the key tables. Only assigning their blocks and linking them needs the lock that all loaders of
/// a state share. Hashing their keys and filling the blocks, which faults in fresh memory, runs beside the other loaders.
/// </summary>
internal sealed class RecordBatch(Lock gate)
{
    /// <summary>The limits of a batch, which keep it in the CPU cache.</summary>
    private const int BytesMax = 256 * 1024;
    private const int RecordsMax = 1024;

    private const int PrefetchedRecords = 32;

    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly RecordItem _item = new();
    private readonly RecordItem _found = new();
    private Pending[] _records = new Pending[1];
    private int _count;

    public bool IsFull => _count == RecordsMax || _bytes.WrittenCount >= BytesMax;

    /// <summary>Adds a record that <see cref="RecordHeader.Fits"/>.</summary>
    public void Add(Keyspace keyspace, in RecordHeader header, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Place place)
    {
        if (_count == _records.Length) Array.Resize(ref _records, 2 * _count);
        _records[_count++] = new Pending(keyspace, header, keyspace.Table.Hash(key), _bytes.WrittenCount, place);
        _bytes.Write(key);
        _bytes.Write(value);
    }

    /// <summary>Enters the records into their tables, and empties the batch. Returns false if a key already exists.</summary>
    public bool TryStore()
    {
        var records = _records.AsSpan(0, _count);
        lock (gate) Reserve(records);
        foreach (ref var pending in records) Fill(ref pending);
        _count = 0;
        _bytes.ResetWrittenCount();
        lock (gate) return TryLink(records);
    }

    /// <summary>A small slab is copied when it grows, so its blocks must be filled before another loader can take one.</summary>
    private void Reserve(Span<Pending> records)
    {
        foreach (ref var pending in records)
        {
            var heap = pending.Keyspace.Table.Heap;
            pending.Address = heap.Reserve(pending.Header);
            if (heap.MayCopySlabOf(pending.Address)) Fill(ref pending);
        }
    }

    private void Fill(ref Pending pending)
    {
        if (pending.IsFilled) return;
        var record = pending.Keyspace.Table.Heap.WriteHeader(pending.Address, pending.Header);
        var bytes = _bytes.WrittenSpan[pending.Offset..];
        bytes[..record.Key.Length].CopyTo(record.Key);
        bytes.Slice(record.Key.Length, record.Value.Length).CopyTo(record.Value);
        pending.IsFilled = true;
    }

    private bool TryLink(ReadOnlySpan<Pending> records)
    {
        for (var i = 0; i < records.Length; i++)
        {
            if (i % PrefetchedRecords == 0) Prefetch(records.Slice(i, Math.Min(PrefetchedRecords, records.Length - i)));
            ref readonly var pending = ref records[i];
            var table = pending.Keyspace.Table;
            var item = table.Heap.Read(pending.Address, pending.Hash, _item)!;
            if (table.FindStored(item.Key, pending.Hash, ItemAccess.View, _found) is not null) return false;
            pending.Keyspace.Link(null, item, loadedFrom: pending.Place);
        }

        return true;
    }

    /// <summary>The keys of a data file are not in the order of the table, so their cache misses should overlap.</summary>
    private static void Prefetch(ReadOnlySpan<Pending> records)
    {
        foreach (ref readonly var pending in records) pending.Keyspace.Table.PartitionOf(pending.Hash)?.Prefetch(pending.Hash);
    }

    /// <param name="Offset">The offset of the key, which the value follows, in the batch's bytes.</param>
    private record struct Pending(Keyspace Keyspace, RecordHeader Header, ulong Hash, int Offset, Place Place)
    {
        public BlockAddress Address { get; set; }

        public bool IsFilled { get; set; }
    }
}
