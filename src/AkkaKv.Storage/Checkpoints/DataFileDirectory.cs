using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Decides when data files are deleted, and says which can be freed: a file stays for as long as a <see cref="DataFileHold"/> has it. Each
/// manifest on disk has a hold, and so has whoever reads or writes one. Thread-safe.
/// </summary>
internal sealed class DataFileDirectory(IFileSystem files, DiskReserve reserve) : IDataFiles
{
    /// <summary>Keeps a deletion from hitting a new file of the same name. Unlike <see cref="_lock"/>, it is held during I/O.</summary>
    private readonly Lock _namesLock = new();

    private readonly Lock _lock = new();
    private readonly Dictionary<DataFileId, Holds> _holds = [];
    private readonly HashSet<DataFileId> _damaged = [];
    private long _temporaries;
    private long _deletions;

    /// <summary>The number of files without a hold.</summary>
    private int _unused;

    public IFileSystem Files => files;

    public DiskReserve Reserve => reserve;

    /// <summary>Null if no value may ever be cold.</summary>
    public ValueStore? Values { get; set; }

    public ReadRetries Retries { get; set; } = new();

    /// <summary>The durations of <see cref="Read"/>.</summary>
    public Histogram ReadTimes { get; } = new();

    /// <summary>Changes before and after each deletion of a file.</summary>
    public long Deletions => Volatile.Read(ref _deletions);

    public bool IsDeleting => Deletions % 2 == 1;

    /// <summary>True if <see cref="DeleteUnused"/> would free a file now.</summary>
    public bool HasUnusedFiles => Volatile.Read(ref _unused) > 0;

    /// <summary>True if a file stays only for a backup or a transfer.</summary>
    public bool HasFilesForReaders
    {
        get
        {
            lock (_lock) return _holds.Values.Any(static holds => holds is { Own: 0, Readers: > 0 });
        }
    }

    /// <summary>Registers the files that a start finds.</summary>
    public void AddExisting()
    {
        foreach (var name in files.List())
            if (FileNames.IsDataFile(name, out var id)) Add(id);
    }

    /// <summary>Registers a file at a start, so that it can be held. It may be missing.</summary>
    public void Add(DataFileId id)
    {
        lock (_lock)
            if (_holds.TryAdd(id, default)) _unused++;
    }

    /// <summary>
    /// Creates a file under a name that this run has not used. The directory is not synced for each file, so after a power failure the
    /// rename of a reused name could have hit an earlier file.
    /// </summary>
    public IFile CreateTemporary() => reserve.Create(files, FileNames.NewDataFile(Interlocked.Increment(ref _temporaries)));

    /// <summary>Gives a verified file its name, which is durable after the next sync of the directory.</summary>
    public void Publish(string temporary, DataFileId id, DataFileHold hold)
    {
        lock (_namesLock)
        {
            reserve.RunWithReserve(() => files.Rename(temporary, FileNames.DataFile(id)));
            lock (_lock)
            {
                _damaged.Remove(id);
                Add(id);
                hold.TryAdd(id);
            }
        }
    }

    /// <summary>Keeps later checkpoints from referring to a file.</summary>
    public void MarkDamaged(DataFileId id)
    {
        lock (_lock)
            if (_holds.ContainsKey(id)) _damaged.Add(id);
    }

    public bool Contains(DataFileId id)
    {
        lock (_lock) return _holds.ContainsKey(id);
    }

    /// <summary>Returns the files that are on disk, except for one that is being deleted.</summary>
    public List<DataFileId> ListFiles()
    {
        lock (_lock) return [.. _holds.Keys];
    }

    public bool IsDamaged(DataFileId id)
    {
        lock (_lock) return _damaged.Contains(id);
    }

    public bool IsAnyDamaged(IEnumerable<DataFileId> ids)
    {
        lock (_lock) return _damaged.Count > 0 && _damaged.Overlaps(ids);
    }

    /// <summary>Deletes the files that nothing holds. Those that a crash brings back are deleted by the next start.</summary>
    public void DeleteUnused()
    {
        List<DataFileId> unused;
        lock (_lock) unused = [.. _holds.Where(static file => file.Value == default).Select(static file => file.Key)];
        foreach (var id in unused)
        {
            lock (_namesLock)
            {
                if (!TryForget(id)) continue;
                files.DeleteIfPresent(FileNames.DataFile(id));
                Interlocked.Increment(ref _deletions);
            }
        }
    }

    /// <summary>Returns false if replacing a file would free no space now, because a backup or a transfer holds it.</summary>
    public bool CanFree(DataFileId id)
    {
        lock (_lock) return _holds.GetValueOrDefault(id).Readers == 0;
    }

    public bool TryRetain(DataFileId id, bool isForReader)
    {
        lock (_lock)
        {
            if (!_holds.TryGetValue(id, out var holds)) return false;
            _holds[id] = holds.Plus(1, isForReader);
            if (holds == default) _unused--;
            return true;
        }
    }

    public void Release(DataFileId id, bool isForReader)
    {
        lock (_lock)
            if ((_holds[id] = _holds[id].Plus(-1, isForReader)) == default) _unused++;
    }

    public void Read(DataFileId id, long offset, Span<byte> destination, bool isRetry)
    {
        TimeSpan? failingSince = null;
        while (true)
        {
            try
            {
                ReadOnce(id, offset, destination, bypassesCache: isRetry);
                return;
            }
            catch (StorageFailureException failure)
            {
                if (isRetry) failingSince ??= Retries.Now;
                Retries.WaitOrThrow(id, offset, failure, failingSince);
            }
        }
    }

    /// <summary>Opens the file for each read, because a large store has more files than the process has descriptors.</summary>
    private void ReadOnce(DataFileId id, long offset, Span<byte> destination, bool bypassesCache)
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            using var file = files.Open(FileNames.DataFile(id));
            if (bypassesCache) file.DropCache();
            if (file.Read(offset, destination) < destination.Length) throw new SnapshotDamagedException(offset, "the file is truncated");
        }
        finally
        {
            ReadTimes.Add((long)Stopwatch.GetElapsedTime(started).TotalNanoseconds, times: 1);
        }
    }

    private bool TryForget(DataFileId id)
    {
        lock (_lock)
        {
            if (!_holds.TryGetValue(id, out var holds) || holds != default) return false;
            Interlocked.Increment(ref _deletions);
            _unused--;
            _damaged.Remove(id);
            Retries.Forget(id);
            return _holds.Remove(id);
        }
    }

    /// <param name="Own">The holds of this server's manifests, checkpoints and stubs, and of single reads.</param>
    private readonly record struct Holds(int Own, int Readers)
    {
        public Holds Plus(int count, bool isForReader) => isForReader ? new(Own, Readers + count) : new(Own + count, Readers);
    }
}
