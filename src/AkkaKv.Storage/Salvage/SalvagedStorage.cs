using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Snapshots;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Salvage;

/// <summary>
/// Reads what is intact in the damaged files of a stopped server: its newest readable snapshot, and the entries from there up to the first
/// that is lost. It changes nothing. The caller must hold the directory's lock.
/// </summary>
internal sealed class SalvagedStorage
{
    private readonly IFileSystem _files;
    private readonly StorageIdentity? _identity;
    private readonly StoreId _storage;
    private readonly IntactRecords _records;

    public SalvagedStorage(IFileSystem files)
    {
        _files = files;
        _identity = files.List().Contains(FileNames.Identity) ? UnlessDamaged(() => StorageIdentity.Read(files)) : null;
        _storage = _identity?.StoreId ?? IntactRecords.FindStorage(files) ?? StoreId.None;
        _records = new IntactRecords(files, _storage);
    }

    /// <summary>True if the files show that the storage has never been filled, or if there are none.</summary>
    public bool IsBlank => _identity is { } identity
        ? identity.ClusterId == ClusterId.None
        : !_files.List().Any(static name => FileNames.IsSegment(name, out _) || FileNames.IsPartOfSnapshot(name));

    /// <summary>Returns the server that has written the files; null if neither its identity nor the salvaged state shows it.</summary>
    public ReplicaId? OwnerIn(KeyValueState state)
    {
        var candidates = Enumerable.Range(0, Limits.ReplicasMax).Select(static ordinal => new ReplicaId((byte)ordinal))
            .Where(id => state.Stores[id] != StoreId.None && (_storage == StoreId.None || state.Stores[id] == _storage)).ToList();
        return _identity?.Server ?? (candidates is [var only] ? only : null);
    }

    /// <summary>
    /// Returns an empty state if no snapshot is readable. The log may still reach back to its first entry. The state may have
    /// <see cref="LostKey"/>s.
    /// </summary>
    public KeyValueState LoadSnapshot(ValueStore values)
    {
        var cluster = _identity is { } identity && identity.ClusterId != ClusterId.None ? identity.ClusterId : FindCluster();
        return _files.List().Where(static name => FileNames.IsSnapshot(name, out _)).OrderDescending(StringComparer.Ordinal)
            .Select(name => UnlessDamaged(() => Load(name, cluster, values))).OfType<KeyValueState>().FirstOrDefault()
            ?? new KeyValueState(cluster);
    }

    /// <summary>Returns the intact entries that follow a snapshot. The log is read twice, because it may not fit into memory.</summary>
    public IEnumerable<Entry> ReadAfter(LogPosition snapshot)
    {
        var chain = new IntactChain(snapshot);
        foreach (var (record, followsGap) in _records.Read())
        {
            if (followsGap) chain.OnGap();
            if (EntryIn(record) is { } entry)
                chain.OnAppend(entry.Position);
            else if (record.Kind == LogRecordKind.Truncate)
                chain.OnTruncate(new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(record.Content.Span)));
            else if (record.Kind == LogRecordKind.Restart)
                chain.OnRestart(LogRecord.ReadPosition(record.Content.Span));
        }

        var next = snapshot.Index.Next;
        foreach (var (record, _) in _records.Read())
        {
            if (EntryIn(record) is not { } entry || entry.Index != next || !chain.Contains(entry.Position)) continue;
            next = next.Next;

            // The entry is copied, so that the state cannot retain its whole batch.
            yield return Parse(record.Content.ToArray())!;
        }
    }

    private static Entry? EntryIn(LogRecord record) => record.Kind == LogRecordKind.Append ? Parse(record.Content) : null;

    private static Entry? Parse(ReadOnlyMemory<byte> content) =>
        EntryCodec.TryRead(content, int.MaxValue, out var entry, out _) == OperationStatus.Done ? entry : null;

    private static T? UnlessDamaged<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is DamagedDataException or SnapshotDamagedException)
        {
            return null;
        }
    }

    private KeyValueState? Load(string name, ClusterId cluster, ValueStore values)
    {
        using var snapshot = SnapshotFileReader.Open(_files, name);
        snapshot.Values = values;
        return cluster == ClusterId.None || snapshot.ClusterId == cluster ? snapshot.ReadState() : null;
    }

    private ClusterId FindCluster()
    {
        var cluster = ClusterId.None;
        foreach (var (record, _) in _records.Read())
        {
            if (record.Kind == LogRecordKind.Identity)
                cluster = new ClusterId(new Guid(record.Content.Span[..16]));
            else if (record.Kind == LogRecordKind.Header && SegmentHeader.TryRead(record.Content.Span, out var header))
                cluster = header.ClusterId;
        }

        return cluster;
    }
}
