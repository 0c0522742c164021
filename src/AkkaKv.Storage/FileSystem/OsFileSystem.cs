using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.FileSystem;

/// <summary>The data directory on Linux, accessed through system calls.</summary>
internal sealed class OsFileSystem : IFileSystem
{
    /// <summary>The <see cref="StorageFailureException.Operation"/> of a <see cref="List"/> that lacked a file descriptor.</summary>
    public const string ListOperation = "opendir";

    private const int TruncateStepBytes = 4 * 1024 * 1024;

    /// <summary>btrfs frees an extent only as a whole, so a file must be allocated in pieces if a truncation is to free space.</summary>
    private const int AllocationStepBytes = 4 * 1024 * 1024;

    private readonly string _root;

    /// <summary>False until the reserve has been allocated from its start, because copying it may have made it sparse.</summary>
    private bool _isReserveFilled;

    /// <summary>Opens <paramref name="directory"/>, creating it if needed.</summary>
    /// <exception cref="StorageRefusedException">The path cannot be created, is not a directory, or is inaccessible.</exception>
    public OsFileSystem(string directory)
    {
        _root = Path.GetFullPath(directory);
        try
        {
            Directory.CreateDirectory(_root);
            SyncParent();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or StorageFailureException)
        {
            throw new StorageRefusedException($"the data directory {_root} cannot be used: {exception.Message}", exception);
        }
    }

    public string Root => _root;

    public FileId? Identify(string name)
    {
        try
        {
            if (NativeFile.GetStatus(0, PathOf(name), 0, NativeFile.StatusInode | NativeFile.StatusMount, out var status) == 0)
                return new FileId(status.Device, status.Inode) { Mount = status.Mount };
        }
        catch (EntryPointNotFoundException)
        {
            return null; // The C library is older than statx.
        }

        // The system call filters of old container runtimes deny the call.
        var error = Marshal.GetLastPInvokeError();
        return error is NativeFile.NoEntry or NativeFile.NoDirectory or NativeFile.StaleHandle or NativeFile.NotPermitted
            or NativeFile.NotImplemented
            ? null
            : throw new StorageFailureException("statx", PathOf(name), error);
    }

    public IDisposable Lock(string name)
    {
        SafeFileHandle handle;
        try
        {
            handle = NativeFile.OpenHandle(PathOf(name), NativeFile.ReadWrite | NativeFile.CreateFile);
        }
        catch (StorageFailureException exception)
        {
            throw new StorageRefusedException($"the data directory {_root} cannot be used: {exception.Message}", exception);
        }

        while (NativeFile.Lock(handle, NativeFile.LockExclusive | NativeFile.LockNonBlocking) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error == NativeFile.Interrupted) continue;
            handle.Dispose();
            if (error != NativeFile.WouldBlock) throw new StorageFailureException("flock", PathOf(name), error);
            throw new StorageRefusedException($"the data directory {_root} is in use by another process");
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
        catch (IOException exception) when (exception.HResult is NativeFile.TooManyFiles or NativeFile.TooManyFilesInSystem)
        {
            // A lack of file descriptors is temporary. A supervisor restarts the server after a failure, but not after a refusal.
            throw new StorageFailureException(ListOperation, _root, exception.HResult);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new StorageRefusedException($"the data directory {_root} cannot be read: {exception.Message}", exception);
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
    /// Freeing all blocks of a 64 MiB file at once delays concurrent fdatasync calls on ext4 severalfold. Truncating it in steps of 4 MiB
    /// avoids that.
    /// </remarks>
    public void DeleteDurably(string name, Action<TimeSpan>? pause)
    {
        using var file = pause is null ? null : OpenFile(name);
        Delete(name);
        SyncDirectory();
        if (file is null) return;

        // The file is already unlinked, so the kernel frees the remaining blocks even if this process dies.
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
            Extend(file, before, bytes);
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

    /// <summary>
    /// Makes the directory's own name durable. A parent that may only be traversed cannot be opened for that. Whoever may write to it has
    /// then created the directory in advance.
    /// </summary>
    private void SyncParent()
    {
        try
        {
            SyncPath(Path.GetDirectoryName(_root) ?? _root);
        }
        catch (StorageFailureException failure) when (failure.ErrorNumber == NativeFile.AccessDenied)
        {
            SyncPath(_root);
        }
    }

    /// <summary>XFS needs free space for the whole range of a call, even for the blocks that the file has already.</summary>
    private void Extend(OsFile file, long before, long bytes)
    {
        // What probably does not fit is requested at once, so that it fails without having filled the disk.
        var mayFit = !(((IFileSystem)this).FindFreeBytes() < bytes - before);
        var fillsHoles = mayFit && file.Name == FileNames.Reserve && !_isReserveFilled;
        var step = mayFit ? AllocationStepBytes : bytes;
        for (var offset = fillsHoles ? 0 : before; offset < bytes; offset += step)
        {
            if (file.TryAllocate(offset, Math.Min(step, bytes - offset))) continue;
            if (!mayFit) throw new StorageFailureException("fallocate", PathOf(file.Name), StorageFailureException.NoSpace);

            // NFS before 4.2 has no fallocate, and reports a full disk only in a sync.
            file.WriteZeros(before, bytes - before);
            file.Sync();
            break;
        }

        _isReserveFilled |= fillsHoles;
    }

    private OsFile OpenFile(string name) => new(PathOf(name), name, NativeFile.OpenHandle(PathOf(name), NativeFile.ReadWrite));

    /// <summary>
    /// Writes the process id to the lock file, for operators. A full disk must not prevent startup, so errors are ignored.
    /// </summary>
    private static void WriteProcessId(SafeFileHandle handle)
    {
        try
        {
            RandomAccess.SetLength(handle, 0);
            RandomAccess.Write(handle, Encoding.ASCII.GetBytes($"{Environment.ProcessId}\n"), 0);
        }
        catch (IOException)
        {
            // The lock works without the process id.
        }
    }

    private string PathOf(string name) => Path.Combine(_root, name);

    /// <summary>
    /// Releases the lock explicitly. Closing the handle is not enough, because a child process holds a copy between fork and exec.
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
