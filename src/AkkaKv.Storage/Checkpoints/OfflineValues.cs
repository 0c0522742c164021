using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Keeps the values of a stopped server out of memory. Those of its checkpoint stay in its data files. With tiering, those from a backup or
/// from the log move to a temporary file when they fill the heap. The data directory is only read.
/// </summary>
/// <param name="files">The data directory; null if there is none.</param>
internal sealed class OfflineValues(IFileSystem? files) : IDataFiles, IDisposable
{
    /// <summary>The temporary file is addressed in parts of about this size, because the offset of a value has 31 bits.</summary>
    private const int PartBytes = 1 << 30;

    private readonly DataFileDirectory? _directory = files is null ? null : new(files, new DiskReserve(files));
    private readonly ArrayBufferWriter<byte> _encoded = new();
    private FileStream? _temporary;
    private long _length;

    public ValueStore Store => field ??= new ValueStore(this, new ValueReaders(), ValueStore.CacheBytesFor(ResidentBytesMax));

    /// <summary>The most memory for values that could be on disk. Each time that it is exceeded, all keys are visited.</summary>
    public long ResidentBytesMax { get; set; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8;

    /// <summary>Lists a table's items without loading their values. The caller may replace or remove the current one.</summary>
    public static IEnumerable<Item> ListStored(KeyTable table)
    {
        var (keys, cursor) = (new List<Item>(), 0L);
        do
        {
            keys.Clear();
            cursor = table.Scan(cursor, count: 1, timestamp: 0, keys);
            foreach (var key in keys) yield return table.FindStored(key.Key, table.Hash(key.Key))!;
        }
        while (cursor != 0);
    }

    /// <summary>Returns the exception with which a command reports an unreadable value.</summary>
    public static Exception Translate(ColdValueException failure) =>
        failure.IsDamage ? new DamagedDataException(failure.Message, failure) : new IOException(failure.Message, failure);

    /// <summary>Moves values to the temporary file if there are too many. Call it between entries, or between a backup's items.</summary>
    /// <exception cref="IOException">The temporary file cannot be written.</exception>
    public void LimitMemory(KeyValueState state)
    {
        if (!state.IsTiered || (state.Tiers is var tiers && tiers.OffloadableBytes - tiers.SavedBytes <= ResidentBytesMax)) return;
        state.Residency ??= new Residency(state, Store);
        foreach (var (database, table) in state.Tables)
        {
            if (database % Databases.FirstStaged == Databases.SystemDatabase) continue;
            foreach (var item in ListStored(table).Where(static item => item is not ColdItem && DataFileFormat.IsSeparate(item)))
                state.Exchange(table, item, new ColdItem(item.Key.ToArray(), item.Hash, ItemOutline.Of(item), Append(item)));
        }
    }

    /// <summary>Like <see cref="ListStored"/>, for a caller that may load and replace every item.</summary>
    public IEnumerable<Item> ListForChange(KeyValueState state, KeyTable table)
    {
        foreach (var item in ListStored(table))
        {
            yield return item;
            state.ReclaimBlocks();
            LimitMemory(state);
        }
    }

    /// <summary>No file is deleted while the server is stopped.</summary>
    public bool TryRetain(DataFileId id, bool isForReader) => true;

    public void Release(DataFileId id, bool isForReader)
    {
    }

    public bool IsDamaged(DataFileId id) => false;

    public void MarkDamaged(DataFileId id)
    {
    }

    /// <summary>A read of the temporary file may reach beyond the last value. Each value has a checksum.</summary>
    public void Read(DataFileId id, long offset, Span<byte> destination, bool isRetry)
    {
        if (id.Checkpoint == LogIndex.End) RandomAccess.Read(_temporary!.SafeFileHandle, destination, (long)id.Hash + offset);
        else _directory!.Read(id, offset, destination, isRetry);
    }

    public void Dispose() => _temporary?.Dispose();

    /// <summary>Only its owner can read the file. It is deleted at once, so that a killed process leaves nothing behind.</summary>
    private static FileStream CreateTemporary()
    {
        var file = new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0);
        File.Delete(file.Name);
        return file;
    }

    private ValueAddress Append(Item item)
    {
        var offset = (int)(_length % PartBytes);
        var part = new ValueFile(Store, new DataFileId(LogIndex.End, (ulong)(_length - offset)), End: int.MaxValue);
        _encoded.ResetWrittenCount();
        new ValueEncoder(_encoded).WriteValue(item, offset);
        try
        {
            (_temporary ??= CreateTemporary()).Write(_encoded.WrittenSpan);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"The values exceed memory, and need a temporary file: {e.Message}. Set TMPDIR to a disk with room.", e);
        }

        _length += _encoded.WrittenCount;
        return new ValueAddress(part, offset);
    }
}
