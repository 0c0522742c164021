using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage;

/// <summary>The data directory on a real disk, through system calls of Linux.</summary>
public sealed class OsFileSystem : IFileSystem
{
    private const int TruncateStepBytes = 4 * 1024 * 1024;

    private readonly string _root;

    /// <summary>Uses <paramref name="directory"/>, which is created when it does not exist.</summary>
    /// <exception cref="StoreRefusedException">It cannot be created, is no directory, or may not be used by this user.</exception>
    public OsFileSystem(string directory)
    {
        _root = Path.GetFullPath(directory);
        try
        {
            Directory.CreateDirectory(_root);
            SyncPath(Path.GetDirectoryName(_root) ?? _root);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or StorageFailureException)
        {
            throw new StoreRefusedException($"the data directory {_root} cannot be used: {exception.Message}", exception);
        }
    }

    public string Root => _root;

    public IDisposable Lock(string name)
    {
        SafeFileHandle handle;
        try
        {
            handle = NativeFile.OpenHandle(PathOf(name), NativeFile.ReadWrite | NativeFile.CreateFile);
        }
        catch (StorageFailureException exception)
        {
            throw new StoreRefusedException($"the data directory {_root} cannot be used: {exception.Message}", exception);
        }

        while (NativeFile.Lock(handle, NativeFile.LockExclusive | NativeFile.LockNonBlocking) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error == NativeFile.Interrupted) continue;
            handle.Dispose();
            if (error != NativeFile.WouldBlock) throw new StorageFailureException("flock", PathOf(name), error);
            throw new StoreRefusedException($"the data directory {_root} is in use by another process");
        }

        WriteProcessId(handle);
        return new HeldLock(handle);
    }

    public IReadOnlyList<string> List()
    {
        try
        {
            var names = Directory.EnumerateFiles(_root).Select(path => Path.GetFileName(path)).ToArray();
            Array.Sort(names, StringComparer.Ordinal);
            return names;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new StoreRefusedException($"the data directory {_root} cannot be read: {exception.Message}", exception);
        }
    }

    public IFile Open(string name) => OpenFile(name);

    public IFile Create(string name) =>
        new OsFile(
            PathOf(name), name, NativeFile.OpenHandle(PathOf(name), NativeFile.ReadWrite | NativeFile.CreateFile | NativeFile.Truncate));

    public void Rename(string name, string newName)
    {
        while (NativeFile.Rename(PathOf(name), PathOf(newName)) != 0) NativeFile.ThrowUnlessInterrupted("rename", PathOf(name));
    }

    public void Delete(string name)
    {
        while (NativeFile.Delete(PathOf(name)) != 0) NativeFile.ThrowUnlessInterrupted("unlink", PathOf(name));
    }

    /// <remarks>
    /// Measured on ext4 with three files that are written and synced like a log: while another of 64 MiB was deleted, their fdatasync took
    /// up to 23 ms instead of 5, as the file system gives up 16,384 pages and as many blocks at once. In pieces of 4 MiB it took 7.
    /// </remarks>
    public void DeleteDurably(string name, Action<TimeSpan>? pause)
    {
        using var file = pause is null ? null : OpenFile(name);
        Delete(name);
        SyncDirectory();
        if (file is null) return;

        // Without a name it is nobody's: whatever happens from here on, the kernel gives the rest back.
        var throttle = new IoThrottle(pause);
        for (var left = file.Length - TruncateStepBytes; left > 0; left -= TruncateStepBytes)
        {
            file.Truncate(left);
            file.Sync();
            throttle.Pause();
        }
    }

    public void Preallocate(string name, long bytes)
    {
        using var file = new OsFile(PathOf(name), name, NativeFile.OpenHandle(PathOf(name), NativeFile.ReadWrite | NativeFile.CreateFile));
        var before = file.Length;
        if (bytes <= before)
        {
            file.Truncate(bytes);
            return;
        }

        try
        {
            file.Allocate(bytes);
        }
        catch (StorageFailureException)
        {
            file.Truncate(before);
            throw;
        }
    }

    public void Quarantine(string name, string folder)
    {
        var target = PathOf(folder);
        try
        {
            Directory.CreateDirectory(target);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new StorageFailureException($"mkdir failed on {target}: {exception.Message}", exception);
        }

        Rename(name, Path.Combine(folder, name));
        SyncPath(target);
        SyncDirectory();
    }

    public void SyncDirectory() => SyncPath(_root);

    private static void SyncPath(string path)
    {
        using var handle = NativeFile.OpenHandle(path, NativeFile.ReadOnly);
        while (NativeFile.SyncAll(handle) != 0) NativeFile.ThrowUnlessInterrupted("fsync", path);
    }

    private OsFile OpenFile(string name) => new(PathOf(name), name, NativeFile.OpenHandle(PathOf(name), NativeFile.ReadWrite));

    /// <summary>The number of the process, for people who look for it; a full disk holds up nobody who starts.</summary>
    private static void WriteProcessId(SafeFileHandle handle)
    {
        try
        {
            RandomAccess.SetLength(handle, 0);
            RandomAccess.Write(handle, Encoding.ASCII.GetBytes($"{Environment.ProcessId}\n"), 0);
        }
        catch (IOException)
        {
            // It holds all the same.
        }
    }

    private string PathOf(string name) => Path.Combine(_root, name);

    /// <summary>
    /// While this process starts another one, that has a copy of each handle for a moment. A lock that was merely closed would last as
    /// long.
    /// </summary>
    private sealed class HeldLock(SafeFileHandle handle) : IDisposable
    {
        public void Dispose()
        {
            if (!handle.IsClosed) _ = NativeFile.Lock(handle, NativeFile.Unlock);
            handle.Dispose();
        }
    }
}
