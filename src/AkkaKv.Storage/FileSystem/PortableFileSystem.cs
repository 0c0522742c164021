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
    private const int WindowsDiskFull = 0x70;

    /// <summary>Opens <paramref name="directory"/>, creating it if needed.</summary>
    /// <exception cref="StorageRefusedException">The path cannot be created, is not a directory, or is inaccessible.</exception>
    public PortableFileSystem(string directory)
    {
        Root = Path.GetFullPath(directory);
        RunOrRefuse(Root, () => Directory.CreateDirectory(Root));
    }

    public string Root { get; }

    public bool SyncsDirectory => false;

    public IDisposable Lock(string name)
    {
        try
        {
            // On Windows, FileShare.Read lets others read the process id. On Unix they always can, and it would make the lock shared.
            var share = OperatingSystem.IsWindows() ? FileShare.Read : FileShare.None;
            var file = new FileStream(PathOf(name), FileMode.Create, FileAccess.ReadWrite, share);
            file.Write(Encoding.ASCII.GetBytes($"{Environment.ProcessId}\n"));
            file.Flush();
            return file;
        }
        catch (IOException exception)
        {
            throw new StorageRefusedException($"the data directory {Root} is in use by another process", exception);
        }
    }

    public IReadOnlyList<string> List() =>
        RunOrRefuse(Root, () => Directory.GetFiles(Root).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal).ToArray());

    public IFile Open(string name) => OpenFile(name, FileMode.Open);

    public IFile Create(string name) => OpenFile(name, FileMode.Create);

    public void Rename(string name, string newName) => RunOrFail("rename", name, path => File.Move(path, PathOf(newName), overwrite: true));

    public void Delete(string name)
    {
        if (!File.Exists(PathOf(name))) throw new StorageFailureException("unlink", PathOf(name), NoEntry);
        RunOrFail("unlink", name, File.Delete);
    }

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
        var error = exception is FileNotFoundException ? NoEntry
            : (exception.HResult & 0xFFFF) is StorageFailureException.NoSpace or WindowsDiskFull ? StorageFailureException.NoSpace
            : IoError;
        return new StorageFailureException(operation, path, error, exception.Message);
    }

    private PortableFile OpenFile(string name, FileMode mode)
    {
        SafeFileHandle? handle = null;
        RunOrFail("open", name, path => handle = File.OpenHandle(path, mode, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete));
        return new PortableFile(PathOf(name), name, handle!);
    }

    private string PathOf(string name) => Path.Combine(Root, name);

    private sealed class PortableFile(string path, string name, SafeFileHandle handle) : IFile
    {
        public string Name => name;

        public long Length => RandomAccess.GetLength(handle);

        public int Read(long offset, Span<byte> destination)
        {
            var total = 0;
            try
            {
                while (total < destination.Length && RandomAccess.Read(handle, destination[total..], offset + total) is > 0 and var count)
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
                RandomAccess.Write(handle, source, offset);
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
                RandomAccess.FlushToDisk(handle);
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
                if (NativeFile.Control(handle, NativeFile.MacFullSync) >= 0) return;
                var error = Marshal.GetLastPInvokeError();
                var isFault = error is not (NativeFile.Invalid or NativeFile.MacNotSupported or NativeFile.NoTerminal);
                if (isFault) throw new StorageFailureException("fcntl", path, error);
            }

            if (NativeFile.SyncAll(handle) != 0) throw new StorageFailureException("fsync", path, Marshal.GetLastPInvokeError());
        }

        public void Dispose() => handle.Dispose();
    }
}
