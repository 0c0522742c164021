using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.FileSystem;

/// <summary>
/// The data directory accessed through .NET's file API, for development on macOS and Windows. Synced content is durable (F_FULLFSYNC or
/// FlushFileBuffers), but names are not: after a power loss a file may be missing or have its previous name.
/// </summary>
internal sealed class PortableFileSystem : IFileSystem
{
    private const int NoEntry = 2;
    private const int IoError = 5;
    private const int MacQuotaExceeded = 69;
    private const int WindowsDiskFull = unchecked((int)0x80070070);
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);

    /// <summary>Opens <paramref name="directory"/>, creating it if needed.</summary>
    /// <exception cref="StorageRefusedException">The path cannot be created, is not a directory, or is inaccessible.</exception>
    public PortableFileSystem(string directory)
    {
        Root = Path.GetFullPath(directory);
        RunOrRefuse(Root, () => Directory.CreateDirectory(Root));
    }

    public string Root { get; }

    public bool SyncsDirectory => false;

    public IDisposable Lock(string name) => RunOrRefuse(Root, () =>
    {
        var file = OpenLock(name);
        try
        {
            file.Write(Encoding.ASCII.GetBytes($"{Environment.ProcessId}\n"));
            PortableNames.Recover(Root);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    });

    public IReadOnlyList<string> List() =>
        RunOrRefuse(Root, () => PortableNames.List(Root).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal).ToArray());

    public IFile Open(string name) => OpenFile(name, FileMode.Open);

    public IFile Create(string name) => OpenFile(name, FileMode.Create);

    public void Rename(string name, string newName) => RunOrFail("rename", name, path => PortableNames.Rename(path, PathOf(newName)));

    public void Delete(string name) => RunOrFail("unlink", name, PortableNames.Delete);

    /// <summary>Does nothing: this implementation does not preallocate.</summary>
    public void Preallocate(string name, long bytes)
    {
    }

    public void Quarantine(string name, string folder)
    {
        RunOrFail("mkdir", folder, path => Directory.CreateDirectory(path));
        Rename(name, Path.Combine(folder, name));
    }

    /// <summary>Does nothing: .NET has no API for syncing a directory.</summary>
    public void SyncDirectory()
    {
    }

    private static T RunOrRefuse<T>(string root, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new StorageRefusedException($"the data directory {root} cannot be used: {exception.Message}", exception);
        }
    }

    private void RunOrFail(string operation, string name, Action<string> action)
    {
        try
        {
            action(PathOf(name));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw Failure(operation, PathOf(name), exception);
        }
    }

    private static StorageFailureException Failure(string operation, string path, Exception exception)
    {
        var error = exception is FileNotFoundException or DirectoryNotFoundException ? NoEntry
            : IsDiskFull(exception.HResult) ? StorageFailureException.NoSpace
            : IoError;
        return new StorageFailureException(operation, path, error, exception.Message);
    }

    /// <param name="result">The HRESULT on Windows, and errno elsewhere.</param>
    private static bool IsDiskFull(int result) => result is StorageFailureException.NoSpace or WindowsDiskFull or WindowsHandleDiskFull
        || (OperatingSystem.IsMacOS() && result == MacQuotaExceeded);

    private FileStream OpenLock(string name)
    {
        try
        {
            // On Windows, FileShare.Read lets others read the process id. On Unix they always can, and it would make the lock shared.
            var share = OperatingSystem.IsWindows() ? FileShare.Read : FileShare.None;
            return new FileStream(PathOf(name), FileMode.Create, FileAccess.ReadWrite, share, bufferSize: 0);
        }
        catch (IOException exception)
        {
            throw new StorageRefusedException($"the data directory {Root} is in use by another process", exception);
        }
    }

    private PortableFile OpenFile(string name, FileMode mode)
    {
        FileStream? stream = null;
        RunOrFail("open", name, path => stream = PortableNames.Open(path, mode));
        return new PortableFile(PathOf(name), name, stream!);
    }

    private string PathOf(string name) => Path.Combine(Root, name);

    private sealed class PortableFile(string path, string name, FileStream stream) : IFile
    {
        private readonly SafeFileHandle _handle = stream.SafeFileHandle;

        public string Name => name;

        public long Length => RandomAccess.GetLength(_handle);

        public int Read(long offset, Span<byte> destination)
        {
            var total = 0;
            try
            {
                while (total < destination.Length && RandomAccess.Read(_handle, destination[total..], offset + total) is > 0 and var count)
                    total += count;
                return total;
            }
            catch (IOException exception)
            {
                throw Failure("pread", path, exception);
            }
        }

        public void Write(long offset, ReadOnlySpan<byte> source)
        {
            try
            {
                RandomAccess.Write(_handle, source, offset);
            }
            catch (IOException exception)
            {
                throw Failure("pwrite", path, exception);
            }
        }

        public void Sync()
        {
            if (!OperatingSystem.IsWindows())
            {
                SyncWithLibC();
                return;
            }

            try
            {
                RandomAccess.FlushToDisk(_handle);
            }
            catch (IOException exception)
            {
                throw Failure("FlushFileBuffers", path, exception);
            }
        }

        /// <summary>
        /// Syncs through libc, because .NET ignores fsync errors on Unix. macOS needs F_FULLFSYNC, which some of its file systems lack.
        /// </summary>
        private void SyncWithLibC()
        {
            if (OperatingSystem.IsMacOS())
            {
                int error;
                do
                {
                    if (NativeFile.Control(_handle, NativeFile.MacFullSync) >= 0) return;
                    error = Marshal.GetLastPInvokeError();
                }
                while (error == NativeFile.Interrupted);

                var isFault = error is not (NativeFile.Invalid or NativeFile.MacNotSupported or NativeFile.NoTerminal);
                if (isFault) throw new StorageFailureException("fcntl", path, error);
            }

            while (NativeFile.SyncAll(_handle) != 0) NativeFile.ThrowUnlessInterrupted("fsync", path);
        }

        public void Dispose() => stream.Dispose();
    }
}
