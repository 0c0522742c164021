using System.Buffers;

namespace AkkaKv.Core.State;

/// <summary>
/// Runs pieces of work that are independent of each other, in any order or in parallel, and returns when all are done.
/// </summary>
/// <param name="count">The number of pieces.</param>
/// <param name="run">Runs the piece with a number from 0.</param>
internal delegate void PieceRunner(int count, Action<int> run);

/// <summary>
/// Records of a snapshot on their way into the key tables. <see cref="Add"/> assigns their blocks. Hashing their keys and filling the
/// blocks, which faults in fresh memory, is split into independent pieces. <see cref="TryLink"/> then enters them into the tables.
/// </summary>
internal sealed class RecordBatch
{
    /// <summary>The limits of a batch, which keep it in the CPU cache.</summary>
    private const int BytesMax = 1024 * 1024;
    private const int RecordsMax = 4096;

    private const int RecordsPerPiece = 128;
    private const int PrefetchedRecords = 32;

    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly RecordItem _item = new();
    private readonly RecordItem _found = new();
    private Pending[] _records = new Pending[1];
    private int _count;

    public bool IsFull => _count == RecordsMax || _bytes.WrittenCount >= BytesMax;

    public int PieceCount => (_count + RecordsPerPiece - 1) / RecordsPerPiece;

    /// <summary>Adds a record that <see cref="RecordHeader.Fits"/>. No piece of any batch may be running.</summary>
    public void Add(Keyspace keyspace, in RecordHeader header, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Place place)
    {
        if (_count == _records.Length) Array.Resize(ref _records, 2 * _count);
        _records[_count++] = new Pending(keyspace, header, keyspace.Table.Heap.Reserve(header), _bytes.WrittenCount, place);
        _bytes.Write(key);
        _bytes.Write(value);
    }

    /// <summary>Fills the blocks of one piece. It may run beside other pieces, and while another batch is being linked.</summary>
    public void Fill(int piece)
    {
        var first = piece * RecordsPerPiece;
        foreach (ref var pending in _records.AsSpan(first, Math.Min(RecordsPerPiece, _count - first)))
        {
            var table = pending.Keyspace.Table;
            var record = table.Heap.WriteHeader(pending.Address, pending.Header);
            var bytes = _bytes.WrittenSpan[pending.Offset..];
            bytes[..record.Key.Length].CopyTo(record.Key);
            bytes.Slice(record.Key.Length, record.Value.Length).CopyTo(record.Value);
            pending.Hash = table.Hash(record.Key);
        }
    }

    /// <summary>Enters the filled records into their tables, and empties the batch. Returns false if a key already exists.</summary>
    public bool TryLink()
    {
        var records = _records.AsSpan(0, _count);
        _count = 0;
        _bytes.ResetWrittenCount();
        for (var i = 0; i < records.Length; i++)
        {
            if (i % PrefetchedRecords == 0) Prefetch(records.Slice(i, Math.Min(PrefetchedRecords, records.Length - i)));
            ref readonly var pending = ref records[i];
            var table = pending.Keyspace.Table;
            var item = table.Heap.Read(pending.Address, pending.Hash, _item)!;
            if (table.FindStored(item.Key, pending.Hash, ItemAccess.View, _found) is not null) return false;
            pending.Keyspace.Link(null, item);
            table.Files.Move(pending.Address, item, pending.Place);
        }

        return true;
    }

    /// <summary>The keys of a data file are not in the order of the table, so their cache misses should overlap.</summary>
    private static void Prefetch(ReadOnlySpan<Pending> records)
    {
        foreach (ref readonly var pending in records) pending.Keyspace.Table.Heap.Prefetch(pending.Address);
        foreach (ref readonly var pending in records) pending.Keyspace.Table.PartitionOf(pending.Hash)?.Prefetch(pending.Hash);
    }

    /// <param name="Offset">The offset of the key, which the value follows, in the batch's bytes.</param>
    private record struct Pending(Keyspace Keyspace, RecordHeader Header, BlockAddress Address, int Offset, Place Place)
    {
        public ulong Hash { get; set; }
    }
}
