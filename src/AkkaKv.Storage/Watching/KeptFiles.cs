using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Watching;

/// <summary>
/// Knows the files that a server has in its locked directory, and keeps them open. It can therefore tell when some are gone, and write them
/// again from their descriptors. Thread-safe.
/// </summary>
internal sealed class KeptFiles : IDisposable
{
    private const string TruncationRemedy =
        "Restart it with --discard-damaged. If no majority has intact files, create a new store from the backup instead.";

    /// <summary>Keeps the names on disk together with the table. Unlike <see cref="_lock"/>, it is held during I/O.</summary>
    private readonly Lock _namesLock = new();

    private readonly Lock _lock = new();

    /// <summary>The files by name. The value is null for a data file beyond the limit of descriptors.</summary>
    private readonly SortedDictionary<string, KeptFile?> _kept = new(StringComparer.Ordinal);

    private readonly IFileSystem _files;
    private readonly int _dataFilesMax;
    private int _dataFiles;
    private FileId _directory;
    private (IDisposable Held, FileId? Id) _directoryLock;

    /// <summary>Locks the directory, and opens the storage's files.</summary>
    /// <param name="dataFilesMax">The most data files to keep open. If another one is lost with the rest, nothing is restored.</param>
    public KeptFiles(IFileSystem files, int dataFilesMax)
    {
        (_files, _dataFilesMax) = (files, dataFilesMax);
        _directoryLock.Held = files.Lock(FileNames.Lock);
        try
        {
            (_directory, _directoryLock.Id) = (files.Identify("") ?? default, files.Identify(FileNames.Lock));
            foreach (var name in files.List())
                if (FileNames.IsPartOfStorage(name) || name == FileNames.InsecureCluster) Add(name, TryOpen(name));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>True unless the path has lost this process's lock, so that its files may be another server's. It costs one call.</summary>
    public bool IsLocked => _directoryLock.Id?.IsSameFileAs(_files.Identify(FileNames.Lock)) != false;

    /// <summary>Returns a file, which the caller must release; null if it is not kept open.</summary>
    public KeptFile? Find(string name)
    {
        lock (_lock)
        {
            var file = _kept.GetValueOrDefault(name);
            file?.Retain();
            return file;
        }
    }

    /// <summary>Creates a file, which the caller must release.</summary>
    public KeptFile Create(string name)
    {
        lock (_namesLock)
        {
            var file = Keep(_files.Create(name));
            file.Retain();
            Add(name, file);
            return file;
        }
    }

    public void Rename(string name, string newName)
    {
        lock (_namesLock)
        {
            _files.Rename(name, newName);
            var file = Take(name);

            // A descriptor has its name in its error messages, and some file systems number their files by name.
            if (TryOpen(newName) is { } renamed)
            {
                file?.Replace(renamed.File, renamed.Id);
                file ??= renamed;
            }

            Add(newName, file);
        }
    }

    /// <summary>Called before a file is deleted or moved away. Returns false if it was unknown.</summary>
    public bool Forget(string name)
    {
        KeptFile? file;
        lock (_namesLock)
        {
            lock (_lock)
                if (!_kept.ContainsKey(name)) return false;
            file = Take(name);
        }

        file?.Release();
        return true;
    }

    /// <summary>Returns the name of a file that is gone, replaced or truncated; null if there is none.</summary>
    public string? FindLost()
    {
        lock (_namesLock)
        {
            if (_files.Identify("") is not { } directory || !IsLocked) return FileNames.Lock;
            var present = _files.List().ToHashSet();

            // A data file without a descriptor is left to the scrub and to the repair of cold values.
            foreach (var (name, file) in ListKept())
                if (file is not null && (!present.Contains(name) || IsReplaced(name, file) || file.IsTruncated)) return name;
            _directory = directory; // The volume may have been mounted again.
            return null;
        }
    }

    /// <summary>Writes the missing files again. No other call may change the directory meanwhile.</summary>
    /// <returns>The obstacle; null if the directory is complete and durable.</returns>
    /// <exception cref="StorageFailureException">A file cannot be read or written.</exception>
    /// <exception cref="StorageRefusedException">The directory is inaccessible, or another process has locked it.</exception>
    public LostFiles? TryRestore()
    {
        var place = $"its data directory {_files.Root}";
        if (FindTruncated() is { } truncated)
            return new($"{place} has lost the content of {truncated}, which was truncated", TruncationRemedy) { IsFinal = true };
        if (_files.Identify("") is not { } directory)
            return new($"{place} is gone", "Mount its volume again, move the directory back, or create an empty one in its place.");
        if (!IsLocked && !directory.IsOnVolumeOf(_directory))
            return new($"{place} is on another volume than before", "Mount the previous volume there again.");

        var (present, kept) = (_files.List().ToHashSet(), ListKept());
        if (present.Where(name => IsForeign(name, kept)).Order(StringComparer.Ordinal).FirstOrDefault() is { } foreign)
            return new($"{place} has files that are not its own, such as {foreign}", "Move all files out of the directory.");
        var missing = kept.Where(file => !present.Contains(file.Key)).OrderBy(static file => RankOf(file.Key)).ToList();
        if (missing.Find(static file => file.Value is null).Key is { } closed)
            return new($"{place} has lost {closed}, which its open file limit was too low to keep open", "Move the files back.");

        if (!IsLocked)
        {
            var held = _files.Lock(FileNames.Lock);
            _directoryLock.Held.Dispose();
            _directoryLock = (held, _files.Identify(FileNames.Lock));
        }

        foreach (var (name, file) in missing) Copy(name, file!);
        _files.SyncDirectory(); // The operator may have moved files back.
        return null;
    }

    public void Dispose()
    {
        foreach (var name in ListKept().Keys) Forget(name);
        _directoryLock.Held.Dispose();
    }

    /// <summary>
    /// Orders the copies so that a crash between two leaves a directory that is refused or empty. The identity makes it pass for complete,
    /// and comes last. If that has stayed, recovery misses any segment but the newest, so that one comes first.
    /// </summary>
    private static (int Kind, long Age) RankOf(string name) =>
        name == FileNames.Identity ? (2, 0) : FileNames.IsSegment(name, out var first) ? (1, -first.Value) : (0, 0);

    private static bool IsDataFile(string name) => FileNames.IsDataFile(name, out _);

    private string? FindTruncated() =>
        ListKept().Where(static file => file.Value?.IsTruncated == true).Select(static file => file.Key).Min(StringComparer.Ordinal);

    /// <summary>Only the files of the log are written after they have got their names, so a copy of any other is as good.</summary>
    private bool IsReplaced(string name, KeptFile file) =>
        FileNames.IsPartOfLog(name) && file.Id?.IsSameFileAs(_files.Identify(name)) == false;

    /// <summary>Without its lock, the directory may have become another server's, or an older copy.</summary>
    private bool IsForeign(string name, Dictionary<string, KeptFile?> kept)
    {
        if (!kept.TryGetValue(name, out var file)) return FileNames.IsSegment(name, out _) || FileNames.IsSnapshot(name, out _);
        var mustBeSame = FileNames.IsPartOfLog(name) || (!IsLocked && !IsDataFile(name));
        return mustBeSame && file?.Id?.IsSameFileAs(_files.Identify(name)) == false;
    }

    private void Copy(string name, KeptFile file)
    {
        var (temporary, buffer) = (FileNames.TemporaryFor("restored"), new byte[IoThrottle.ChunkBytes]);
        try
        {
            using var copy = _files.Create(temporary);
            for (var offset = 0L; file.File.Read(offset, buffer) is > 0 and var count; offset += count)
                copy.Write(offset, buffer.AsSpan(0, count));
            copy.Sync();
            copy.DropCache();
        }
        catch (StorageFailureException failure) when (failure.IsDiskFull)
        {
            _files.DeleteIfPresent(temporary);
            _files.DeleteIfPresent(FileNames.Reserve); // The next attempt gets its space.
            throw;
        }

        _files.Rename(temporary, name);
        try
        {
            var restored = Keep(_files.Open(name));
            file.Replace(restored.File, restored.Id);
        }
        catch (StorageFailureException)
        {
            _files.DeleteIfPresent(name); // The next attempt would take it for another server's.
            throw;
        }

        _files.SyncDirectory();
    }

    private KeptFile Keep(IFile file) => new(file, _files.Identify(file.Name));

    /// <summary>Whoever needs a file that cannot be opened reports that.</summary>
    private KeptFile? TryOpen(string name)
    {
        try
        {
            return Keep(_files.Open(name));
        }
        catch (StorageFailureException)
        {
            return null;
        }
    }

    private Dictionary<string, KeptFile?> ListKept()
    {
        lock (_lock) return new(_kept);
    }

    private void Add(string name, KeptFile? file)
    {
        Take(name)?.Release();
        file?.FixedLength = FileNames.IsSegment(name, out _) ? file.File.Length : 0;
        lock (_lock)
        {
            var isCounted = file is not null && IsDataFile(name);
            var isKept = !isCounted || _dataFiles < _dataFilesMax;
            _kept.Add(name, isKept ? file : null);
            if (isKept && isCounted) _dataFiles++;
            if (isKept) return;
        }

        file!.Release();
    }

    private KeptFile? Take(string name)
    {
        lock (_lock)
        {
            if (_kept.Remove(name, out var file) && file is not null && IsDataFile(name)) _dataFiles--;
            return file;
        }
    }
}
