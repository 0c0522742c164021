using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Core.State;

/// <summary>
/// Reads the values of a table's stubs from one data file, from front to back and in large reads. Used by one thread at a time.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The cursors have only pooled arrays, which an abandoned scan leaves to the GC.")]
internal sealed class ValueScan
{
    /// <summary>The limits of a batch. Promoting it delays the next entry by about a millisecond.</summary>
    private const int BatchCountMax = 1024;
    private const int BatchBytesMax = 1024 * 1024;

    private const int ReadAheadBytes = 512 * 1024;

    private readonly ValueFile _file;
    private readonly KeyListReader _keys;
    private readonly FileCursor _values;
    private long _endOfLastValue;

    /// <summary>After a fault, each value is read by itself, so that a bad sector affects no others.</summary>
    private bool _hasFailed;

    public ValueScan(KeyTable table, ValueFile file, long length)
    {
        (Table, _file) = (table, file);
        _keys = new KeyListReader(new FileCursor(Read, file.End, length, ReadAheadBytes));
        _values = new FileCursor(Read, 0, file.End, ReadAheadBytes);

        void Read(long offset, Span<byte> bytes) => file.Store.Files.Read(file.Id, offset, bytes, isRetry: false);
    }

    public KeyTable Table { get; }

    public List<(ColdItem Stub, Item Value)> Batch { get; } = [];

    public long BatchBytes { get; private set; }

    public bool IsAtEnd { get; private set; }

    /// <summary>True if the scan has ended at a value that did not fit.</summary>
    public bool LacksMemory { get; private set; }

    /// <summary>Replaces the <see cref="Batch"/>. It does not throw: what is unreadable stays cold.</summary>
    public void ReadBatch(long freeBytes)
    {
        Batch.Clear();
        (BatchBytes, IsAtEnd) = (0, true);
        using var hold = new DataFileHold(_file.Store.Files);
        try
        {
            IsAtEnd = !hold.TryAdd(_file.Id) || !TryFill(freeBytes);
        }
        catch (SnapshotDamagedException)
        {
            // The keys are in memory, so a checkpoint can replace the file.
            _file.Store.Files.MarkDamaged(_file.Id);
        }
        catch (IOException)
        {
            // The values are still loaded on demand.
        }

        if (!IsAtEnd) return;
        _keys.Dispose();
        _values.Dispose();
    }

    private bool TryFill(long freeBytes)
    {
        while (Batch.Count < BatchCountMax && BatchBytes < BatchBytesMax)
        {
            if (!_keys.TryNext(out var entry)) return false;
            var address = new ValueAddress(_file, (int)(_endOfLastValue + entry.Gap));
            _endOfLastValue = (long)address.Offset + entry.Length;
            if (Table.FindStored(entry.Key, Table.Hash(entry.Key), ItemAccess.KeyOnly) is not ColdItem stub || stub.Address != address)
                continue;
            LacksMemory = BatchBytes + stub.MemoryBytes > freeBytes;
            if (LacksMemory) return false;
            if (ReadValue(stub) is not { } value) continue;
            Batch.Add((stub, value));
            BatchBytes += stub.MemoryBytes;
        }

        return true;
    }

    private Item? ReadValue(ColdItem stub)
    {
        try
        {
            if (_hasFailed) return _file.Store.ReadWithoutWaiting(stub);
            _values.Skip((int)(stub.Address.Offset - _values.Offset));
            return ValueBuilder.Build(stub, _values);
        }
        catch (ColdValueException)
        {
            return null; // The store has listed a damaged value for repair.
        }
        catch (Exception failure) when (!_hasFailed && failure is SnapshotDamagedException or IOException)
        {
            _hasFailed = true;
            return ReadValue(stub);
        }
    }
}
