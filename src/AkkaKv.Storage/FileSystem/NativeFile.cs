using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.FileSystem;

/// <summary>
/// Direct system calls for durable I/O. .NET's flush ignores fsync errors on Linux, and its file API cannot open a directory to sync it.
/// </summary>
internal static partial class NativeFile
{
    public const int Interrupted = 4;
    public const int NoEntry = 2;
    public const int WouldBlock = 11;
    public const int NotPermitted = 1;
    public const int AccessDenied = 13;
    public const int NoDirectory = 20;
    public const int Invalid = 22;
    public const int TooManyFilesInSystem = 23;
    public const int TooManyFiles = 24;
    public const int NotImplemented = 38;
    public const int NotSupported = 95;
    public const int StaleHandle = 116;
    public const int NoTerminal = 25;

    /// <summary>ENOTSUP on macOS. <see cref="Invalid"/> and <see cref="NoTerminal"/> have the same values there as on Linux.</summary>
    public const int MacNotSupported = 45;
    public const int MacFullSync = 51;

    public const int ReadOnly = 0;
    public const int ReadWrite = 2;
    public const int CreateFile = 0x40;
    public const int Truncate = 0x200;
    public const int CloseOnExec = 0x80000;
    public const int NonBlocking = 0x800;
    public const int MacNonBlocking = 4;
    public const int GetStatusFlags = 3;
    public const short PollIn = 1;

    public const int StatusInode = 0x100;
    public const int StatusMount = 0x1000;

    public const int DontNeed = 4;
    public const int LockExclusive = 2;
    public const int LockNonBlocking = 4;
    public const int Unlock = 8;

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags, int mode);

    [LibraryImport("libc", EntryPoint = "pread", SetLastError = true)]
    public static unsafe partial nint Read(SafeFileHandle file, byte* buffer, nint count, long offset);

    [LibraryImport("libc", EntryPoint = "pwrite", SetLastError = true)]
    public static unsafe partial nint Write(SafeFileHandle file, byte* buffer, nint count, long offset);

    [LibraryImport("libc", EntryPoint = "ftruncate", SetLastError = true)]
    public static partial int SetLength(SafeFileHandle file, long length);

    /// <summary>Gives the kernel a caching hint. Returns the error number instead of setting errno.</summary>
    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    public static partial int Advise(SafeFileHandle file, long offset, long length, int advice);

    /// <summary>Allocates disk blocks. Unlike posix_fallocate, it fails where glibc would write to every block instead.</summary>
    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    public static partial int Allocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    public static partial int SyncData(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    public static partial int SyncAll(SafeFileHandle file);

    /// <summary>
    /// Calls fcntl for operations without an argument. The function is variadic, and some CPUs pass variadic arguments differently.
    /// </summary>
    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    public static partial int Control(SafeFileHandle file, int operation);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    public static partial int Lock(SafeFileHandle file, int operation);

    /// <summary>Unlike stat, it has the same struct on every CPU. An absolute path makes it ignore the directory.</summary>
    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int GetStatus(int directory, string path, int flags, int mask, out FileStatus status);

    [LibraryImport("libc", EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Rename(string path, string newPath);

    [LibraryImport("libc", EntryPoint = "unlink", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Delete(string path);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    public static partial int EventFd(uint initial, int flags);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    public static unsafe partial nint ReadEvent(SafeFileHandle descriptor, void* buffer, nint count);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    public static unsafe partial nint WriteEvent(SafeFileHandle descriptor, void* buffer, nint count);

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    public static unsafe partial int Poll(PollEntry* entries, nuint count, int milliseconds);

    /// <summary>Opens a path, retrying if a signal interrupts the call.</summary>
    public static SafeFileHandle OpenHandle(string path, int flags)
    {
        const int ownerReadsAndWrites = 0x180; // 0600
        while (true)
        {
            var descriptor = Open(path, flags | CloseOnExec, ownerReadsAndWrites);
            if (descriptor >= 0) return new SafeFileHandle(descriptor, ownsHandle: true);

            var error = Marshal.GetLastPInvokeError();
            if (error != Interrupted) throw new StorageFailureException("open", path, error);
        }
    }

    /// <summary>Throws for the last call's errno, unless it is EINTR.</summary>
    public static void ThrowUnlessInterrupted(string operation, string path)
    {
        var error = Marshal.GetLastPInvokeError();
        if (error != Interrupted) throw new StorageFailureException(operation, path, error);
    }

    /// <summary>The used fields of the <c>statx</c> struct.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    public struct FileStatus
    {
        [FieldOffset(32)]
        public ulong Inode;

        /// <summary>The major and the minor number.</summary>
        [FieldOffset(136)]
        public ulong Device;

        /// <summary>0 before Linux 5.8.</summary>
        [FieldOffset(144)]
        public ulong Mount;
    }

    /// <summary>The <c>pollfd</c> struct for <see cref="Poll"/>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct PollEntry
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }
}
