using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.FileSystem;

/// <summary>
/// A file accessed through Linux system calls. The handle is reference-counted, so disposing during a read cannot redirect it to another
/// file.
/// </summary>
internal sealed class OsFile(string path, string name, SafeFileHandle handle) : IFile
{
    private const int LargeWriteBytesMin = 1024 * 1024;

    /// <summary>
    /// The range covered by large writes since the last sync. It is evicted from the page cache after the sync, so that the next large
    /// write reuses these pages instead of taking fresh ones or evicting other files.
    /// </summary>
    private (long From, long To)? _largeWrites;

    public string Name => name;

    public long Length => RandomAccess.GetLength(handle);

    public int PageBytes => Environment.SystemPageSize;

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
                    // A file that was closed during this read may be being truncated for deletion. That is not its real end.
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

    /// <summary>Truncates the file to <paramref name="length"/> bytes.</summary>
    public void Truncate(long length)
    {
        while (NativeFile.SetLength(handle, length) != 0) NativeFile.ThrowUnlessInterrupted("ftruncate", path);
    }

    /// <summary>Allocates the blocks of a range, which may extend the file. Returns false if the file system cannot do that.</summary>
    public bool TryAllocate(long offset, long length)
    {
        while (NativeFile.Allocate(handle, mode: 0, offset, length) != 0)
        {
            if (Marshal.GetLastPInvokeError() is NativeFile.NotSupported or NativeFile.NotImplemented or NativeFile.Invalid) return false;
            NativeFile.ThrowUnlessInterrupted("fallocate", path);
        }

        return true;
    }

    public void Sync()
    {
        // Never retried, even on EINTR: after a failed fsync, a second one reports success for pages that were not written.
        if (NativeFile.SyncData(handle) != 0) throw new StorageFailureException("fdatasync", path, Marshal.GetLastPInvokeError());
        if (_largeWrites is var (from, to)) _ = NativeFile.Advise(handle, from, to - from, NativeFile.DontNeed);
        _largeWrites = null;
    }

    public void DropCache(long offset = 0) => _ = NativeFile.Advise(handle, offset, length: 0, NativeFile.DontNeed);

    public void Dispose() => handle.Dispose();
}
