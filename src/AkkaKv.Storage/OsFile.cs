using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage;

/// <summary>A file on a real disk. The handle counts its users, so closing it beside a read ends no other file's read.</summary>
internal sealed class OsFile(string path, string name, SafeFileHandle handle) : IFile
{
    private const int LargeWriteBytesMin = 1024 * 1024;

    /// <summary>
    /// What long writes have covered since the last sync, after which it leaves the kernel's cache: the next one then gets these pages, and
    /// neither new ones nor those of other files. With three logs that took 8 MiB after 8 MiB, other writes waited a third less.
    /// </summary>
    private (long From, long To)? _largeWrites;

    public string Name => name;

    public long Length => RandomAccess.GetLength(handle);

    public unsafe int Read(long offset, Span<byte> destination)
    {
        var total = 0;
        fixed (byte* buffer = destination)
        {
            while (total < destination.Length)
            {
                var count = NativeFile.Read(handle, buffer + total, destination.Length - total, offset + total);
                if (count == 0)
                {
                    // Closed beside this read, a file may be given back to the disk from its end: that is no end of what it held.
                    ObjectDisposedException.ThrowIf(handle.IsClosed, this);
                    break;
                }

                if (count > 0) total += (int)count;
                else NativeFile.ThrowUnlessInterrupted("pread", path);
            }
        }

        return total;
    }

    public unsafe void Write(long offset, ReadOnlySpan<byte> source)
    {
        if (source.Length >= LargeWriteBytesMin) _largeWrites = (_largeWrites?.From ?? offset, offset + source.Length);
        var total = 0;
        fixed (byte* buffer = source)
        {
            while (total < source.Length)
            {
                var count = NativeFile.Write(handle, buffer + total, source.Length - total, offset + total);
                if (count >= 0) total += (int)count;
                else NativeFile.ThrowUnlessInterrupted("pwrite", path);
            }
        }
    }

    /// <summary>Gives the bytes from <paramref name="length"/> on back to the disk.</summary>
    public void Truncate(long length)
    {
        while (NativeFile.SetLength(handle, length) != 0) NativeFile.ThrowUnlessInterrupted("ftruncate", path);
    }

    /// <summary>Makes the file this long, with a place on the disk for each of its bytes where the file system can do that.</summary>
    public void Allocate(long length)
    {
        while (NativeFile.Allocate(handle, 0, length) is not (0 or NativeFile.NotSupported or NativeFile.Invalid) and var error)
            if (error != NativeFile.Interrupted) throw new StorageFailureException("posix_fallocate", path, error);
    }

    public void Sync()
    {
        // Not repeated when interrupted: a second fsync after a failed first one reports success for pages it gave up on.
        if (NativeFile.SyncData(handle) != 0) throw new StorageFailureException("fdatasync", path, Marshal.GetLastPInvokeError());
        if (_largeWrites is var (from, to)) _ = NativeFile.Advise(handle, from, to - from, NativeFile.DontNeed);
        _largeWrites = null;
    }

    public void Dispose() => handle.Dispose();
}
