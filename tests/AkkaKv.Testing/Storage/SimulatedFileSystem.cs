using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Testing;

/// <summary>The <see cref="IFileSystem"/> and <see cref="IFile"/> calls that access the disk.</summary>
public enum FileCall
{
    Lock,
    List,
    Open,
    Create,
    Read,
    Write,
    Sync,
    Rename,
    Delete,
    Preallocate,
    Quarantine,
    SyncDirectory,
}

/// <summary>One file system call. Calls are numbered from 1, across restarts.</summary>
public readonly record struct FileOperation(long Number, FileCall Call, string Name);

/// <summary>The fault to inject into a call.</summary>
public enum FaultKind
{
    None,

    /// <summary>The call fails with an errno and has no effect. A failed sync drops the dirty pages, as on Linux.</summary>
    Error,

    /// <summary>A write stores half of its bytes, then fails with an errno.</summary>
    ShortWrite,

    /// <summary>The process dies just before the call. With <see cref="CrashAfter"/>, it dies just after.</summary>
    CrashBefore,
    CrashAfter,

    /// <summary>The process dies halfway through a write. For other calls this equals <see cref="CrashBefore"/>.</summary>
    CrashDuring,
}

public readonly record struct FileFault(FaultKind Kind, int ErrorNumber = 0);

/// <summary>How much unsynced data, and how many unsynced directory changes, survive a power loss.</summary>
public enum PowerLoss
{
    LosesAll,
    KeepsAll,

    /// <summary>Each 512-byte sector and each directory change survives with a probability of one half.</summary>
    KeepsSome,
}

/// <summary>Whether overwriting needs free space, until the old blocks are freed, and which call reports that it is missing.</summary>
public enum CopyOnWrite
{
    None,

    /// <summary>The write fails without an effect, as on btrfs.</summary>
    FailsWrite,

    /// <summary>The write reaches the page cache, and the sync fails and drops it.</summary>
    FailsSync,
}

/// <summary>Thrown by the call in which the simulated process dies, and by every call until it is restarted.</summary>
public sealed class SimulatedCrashException : Exception
{
    public SimulatedCrashException()
        : base("the simulated process died")
    {
    }

    public SimulatedCrashException(string message)
        : base(message)
    {
    }

    public SimulatedCrashException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}

/// <summary>
/// A deterministic in-memory disk that can lose unsynced data, fill up, fail calls, tear writes and corrupt bytes. The object survives
/// simulated crashes: call <see cref="Kill"/> or <see cref="LosePower"/>, then reopen the storage on it.
/// </summary>
internal sealed class SimulatedFileSystem(ulong seed = 1) : IFileSystem
{
    public const int NoEntry = 2;
    public const int IoError = 5;
    public const int NoSpace = 28;

    private readonly Lock _lock = new();
    private SortedDictionary<string, SimulatedFile> _names = new(StringComparer.Ordinal);
    private SortedDictionary<string, SimulatedFile> _durableNames = new(StringComparer.Ordinal);
    private readonly List<Action<SortedDictionary<string, SimulatedFile>>> _nameChanges = [];
    private ulong _random = seed;
    private bool _isLocked;
    private bool _isDead;
    private int _generation;

    public string Root => "/simulated";

    /// <summary>Called before each operation to choose a fault. Null disables fault injection.</summary>
    public Func<FileOperation, FileFault>? Inject { get; set; }

    /// <summary>The number of calls that have been passed to <see cref="Inject"/>.</summary>
    public long Operations { get; private set; }

    /// <summary>The maximum total size of all files.</summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    public CopyOnWrite CopyOnWrite { get; set; }

    /// <summary>The number of calls that have failed because of <see cref="CopyOnWrite"/>.</summary>
    public int FailedCopies { get; private set; }

    /// <summary>See <see cref="IFile.PageBytes"/>.</summary>
    public int PageBytes { get; init; } = 1;

    /// <summary>The number of old log segments that have become new ones.</summary>
    public int ReusedSegments { get; private set; }

    /// <summary>Receives the new name of each renamed file.</summary>
    public Action<string>? Renamed { get; set; }

    /// <summary>The total size of all files.</summary>
    public long UsedBytes
    {
        get
        {
            lock (_lock) return _names.Values.Distinct().Sum(static file => file.Length);
        }
    }

    public long? FindFreeBytes() => CapacityBytes - UsedBytes;

    public FileId? Identify(string name)
    {
        lock (_lock) return name == "" ? new FileId(1, 0) : _names.TryGetValue(name, out var file) ? new FileId(1, file.Inode) : null;
    }

    /// <summary>Simulates a process crash. Unsynced writes stay in the page cache.</summary>
    public void Kill()
    {
        lock (_lock) Restart();
    }

    /// <summary>Simulates a power loss.</summary>
    public void LosePower(PowerLoss loss)
    {
        lock (_lock)
        {
            foreach (var change in _nameChanges)
                if (Survives(loss)) change(_durableNames);
            _nameChanges.Clear();
            _names = new(_durableNames, StringComparer.Ordinal);
            foreach (var file in _names.Values) file.LosePower(() => Survives(loss));
            Restart();
        }
    }

    /// <summary>Returns a copy of the disk in which all content is durable.</summary>
    public SimulatedFileSystem Copy()
    {
        lock (_lock)
        {
            var copy = new SimulatedFileSystem(_random);
            foreach (var (name, file) in _names)
            {
                copy.Put(name, file.Content.ToArray());
                copy._names[name].PreallocatedBytes = file.PreallocatedBytes;
            }

            return copy;
        }
    }

    /// <summary>Returns a file's content as a process would read it.</summary>
    public byte[] Content(string name)
    {
        lock (_lock) return _names[name].Content.ToArray();
    }

    /// <summary>Replaces a file's content durably, to simulate corruption, truncation or a restored backup.</summary>
    public void Put(string name, byte[] content)
    {
        lock (_lock)
        {
            var file = new SimulatedFile();
            file.Set(content);
            _names[name] = file;
            _durableNames[name] = file;
        }
    }

    /// <summary>Deletes a file durably, as another process would.</summary>
    public void Unlink(string name)
    {
        lock (_lock)
        {
            _names.Remove(name);
            SyncNames();
        }
    }

    public void FlipBit(string name, long bit)
    {
        var content = Content(name);
        content[bit / 8] ^= (byte)(1 << (int)(bit % 8));
        Put(name, content);
    }

    /// <summary>All file names. Files in subdirectories include the directory's name.</summary>
    public IReadOnlyList<string> Names
    {
        get
        {
            lock (_lock) return [.. _names.Keys];
        }
    }

    public IDisposable Lock(string name) => Execute(FileCall.Lock, name, () =>
    {
        if (_isLocked) throw new StorageRefusedException("the simulated directory is in use by another process");
        _isLocked = true;
        return new SimulatedLock(this, _generation);
    });

    public IReadOnlyList<string> List() =>
        Execute<IReadOnlyList<string>>(
            FileCall.List, "", () => [.. _names.Keys.Where(name => !name.Contains('/', StringComparison.Ordinal))]);

    public IFile Open(string name) =>
        Execute<IFile>(FileCall.Open, name, () => new SimulatedHandle(this, name, Find("open", name), _generation));

    public IFile Create(string name) => Execute<IFile>(FileCall.Create, name, () =>
    {
        if (_names.TryGetValue(name, out var file))
        {
            file.Truncate();
        }
        else
        {
            file = new SimulatedFile();
            Change(names => names[name] = file);
        }

        return new SimulatedHandle(this, name, file, _generation);
    });

    public void Rename(string name, string newName) => Execute(FileCall.Rename, name, () =>
    {
        Find("rename", name);
        if (name == FileNames.ReusedSegment) ReusedSegments++;
        Renamed?.Invoke(newName);
        return Change(names =>
        {
            if (names.Remove(name, out var file)) names[newName] = file;
        });
    });

    public void Delete(string name) => Execute(FileCall.Delete, name, () =>
    {
        Find("unlink", name);
        return Change(names => names.Remove(name));
    });

    public void Preallocate(string name, long bytes) => Execute(FileCall.Preallocate, name, () =>
    {
        if (!_names.TryGetValue(name, out var file))
        {
            file = new SimulatedFile();
            CheckCapacity(file, bytes);
            Change(names => names[name] = file);
        }

        CheckCapacity(file, bytes);
        file.PreallocatedBytes = bytes;
        return true;
    });

    public void Quarantine(string name, string folder) => Execute(FileCall.Quarantine, name, () =>
    {
        Find("rename", name);
        Change(names =>
        {
            if (names.Remove(name, out var file)) names[$"{folder}/{name}"] = file;
        });
        return SyncNames();
    });

    public void SyncDirectory() => Execute(FileCall.SyncDirectory, "", SyncNames);

    private bool SyncNames()
    {
        _durableNames = new(_names, StringComparer.Ordinal);
        _nameChanges.Clear();
        return true;
    }

    private bool Change(Action<SortedDictionary<string, SimulatedFile>> change)
    {
        change(_names);
        _nameChanges.Add(change);
        return true;
    }

    private SimulatedFile Find(string operation, string name) =>
        _names.TryGetValue(name, out var file) ? file : throw new StorageFailureException(operation, $"{Root}/{name}", NoEntry);

    private T Execute<T>(FileCall call, string name, Func<T> act, Action? fail = null)
    {
        lock (_lock)
        {
            if (_isDead) throw new SimulatedCrashException();
            var fault = Inject?.Invoke(new FileOperation(++Operations, call, name)) ?? default;
            switch (fault.Kind)
            {
                case FaultKind.Error:
                case FaultKind.ShortWrite when call != FileCall.Write:
                    if (call == FileCall.Sync) fail?.Invoke();
                    throw new StorageFailureException(NameOf(call), $"{Root}/{name}", fault.ErrorNumber);
                case FaultKind.ShortWrite:
                    fail!();
                    throw new StorageFailureException(NameOf(call), $"{Root}/{name}", fault.ErrorNumber);
                case FaultKind.CrashBefore:
                case FaultKind.CrashDuring:
                    if (fault.Kind == FaultKind.CrashDuring && call == FileCall.Write) fail!();
                    _isDead = true;
                    throw new SimulatedCrashException();
                case FaultKind.CrashAfter:
                    act();
                    _isDead = true;
                    throw new SimulatedCrashException();
                default:
                    return act();
            }
        }
    }

    private static string NameOf(FileCall call) => call switch
    {
        FileCall.Read => "pread",
        FileCall.Write => "pwrite",
        FileCall.Sync => "fdatasync",
        FileCall.SyncDirectory => "fsync",
        _ => call.ToString(),
    };

    private bool Survives(PowerLoss loss) => loss switch
    {
        PowerLoss.LosesAll => false,
        PowerLoss.KeepsAll => true,
        _ => (NextRandom() & 1) == 0,
    };

    private ulong NextRandom()
    {
        // SplitMix64 instead of Random, because a seed's sequence must not change between .NET versions.
        _random += 0x9E3779B97F4A7C15;
        var mixed = (_random ^ (_random >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return mixed ^ (mixed >> 31);
    }

    private void Restart()
    {
        _isDead = false;
        _isLocked = false;
        _generation++;
    }

    private void CheckCapacity(SimulatedFile file, long length)
    {
        if (length <= file.Length || CapacityBytes == long.MaxValue) return;

        var others = _names.Values.Distinct().Where(other => other != file).Sum(static other => other.Length);
        if (others + length > CapacityBytes)
            throw new StorageFailureException("pwrite", Root, NoSpace);
    }

    private void CheckSpaceForCopy(SimulatedFile file, CopyOnWrite mode, long bytes)
    {
        if (CopyOnWrite != mode || bytes <= 0 || bytes <= CapacityBytes - UsedBytes) return;
        FailedCopies++;
        if (mode == CopyOnWrite.FailsSync) file.FailSync();
        throw new StorageFailureException(mode == CopyOnWrite.FailsSync ? "fdatasync" : "pwrite", Root, NoSpace);
    }

    private sealed class SimulatedLock(SimulatedFileSystem disk, int generation) : IDisposable
    {
        public void Dispose()
        {
            lock (disk._lock)
                if (disk._generation == generation) disk._isLocked = false;
        }
    }

    private sealed class SimulatedHandle(SimulatedFileSystem disk, string name, SimulatedFile file, int generation) : IFile
    {
        private bool _isClosed;

        public string Name => name;

        public int PageBytes => disk.PageBytes;

        public long Length
        {
            get
            {
                lock (disk._lock) return file.Length;
            }
        }

        public int Read(long offset, Span<byte> destination)
        {
            var content = disk.Execute(FileCall.Read, name, () => Checked().Content);
            lock (disk._lock) return content.Read(offset, destination);
        }

        public void Write(long offset, ReadOnlySpan<byte> source)
        {
            var bytes = source.ToArray();
            disk.Execute(
                FileCall.Write,
                name,
                () =>
                {
                    disk.CheckCapacity(Checked(), offset + bytes.Length);
                    disk.CheckSpaceForCopy(file, CopyOnWrite.FailsWrite, Math.Min(bytes.Length, file.Content.Length - offset));
                    return file.Write(offset, bytes);
                },
                () => file.Write(offset, bytes.AsSpan(0, bytes.Length / 2)));
        }

        public void Sync() => disk.Execute(
            FileCall.Sync,
            name,
            () =>
            {
                disk.CheckSpaceForCopy(Checked(), CopyOnWrite.FailsSync, file.OverwrittenBytes);
                return file.Sync();
            },
            file.FailSync);

        public void Dispose() => _isClosed = true;

        private SimulatedFile Checked()
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            return disk._generation == generation ? file : throw new SimulatedCrashException();
        }
    }
}
