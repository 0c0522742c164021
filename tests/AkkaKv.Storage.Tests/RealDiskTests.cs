using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Tests;

/// <summary>Tests what differs between file systems, on the one that <see cref="MountedDisk.FileSystemUnderTest"/> names.</summary>
public sealed class RealDiskTests : IDisposable
{
    private const long Mebibyte = 1024 * 1024;

    private readonly TemporaryFolder _folder = new();
    private MountedDisk? _disk;

    public void Dispose()
    {
        _disk?.Dispose();
        _folder.Dispose();
    }

    [SkippableFact]
    public void Reserve_grows_until_the_disk_is_full()
    {
        var reserve = new DiskReserve(Mount(MountedDisk.FileSystemUnderTest, 64));

        for (var bytes = 8 * Mebibyte; bytes <= 56 * Mebibyte; bytes += 8 * Mebibyte) Assert.True(reserve.TryResize(bytes));

        Assert.False(reserve.TryResize(1_000 * Mebibyte));
        Assert.Equal(56 * Mebibyte, new FileInfo(_folder.At("disk/reserve")).Length);
    }

    [SkippableFact]
    public void Reserve_that_a_copy_has_made_sparse_holds_space_again()
    {
        var files = Mount(MountedDisk.FileSystemUnderTest, 64);
        using (var sparse = File.Create(files.PathOf(FileNames.Reserve))) sparse.SetLength(32 * Mebibyte);

        Assert.True(new DiskReserve(files).TryResize(33 * Mebibyte));

        // btrfs updates its free space only at its next commit, so another allocation must show what is left.
        Assert.True(Assert.Throws<StorageFailureException>(() => files.Preallocate("other", 58 * Mebibyte)).IsDiskFull);
    }

    /// <summary>Like NFS before 4.2, ext2 has no fallocate.</summary>
    [SkippableFact]
    public void Without_fallocate_only_the_new_part_of_the_reserve_is_written()
    {
        var files = Mount("ext2", 16);
        var (reserve, before) = (new DiskReserve(files), WrittenBytes());

        for (var bytes = Mebibyte; bytes <= 8 * Mebibyte; bytes += Mebibyte) Assert.True(reserve.TryResize(bytes));
        Assert.False(reserve.TryResize(1_000 * Mebibyte));

        Assert.InRange(WrittenBytes() - before, 8 * Mebibyte, 9 * Mebibyte);

        static long WrittenBytes() => long.Parse(File.ReadLines("/proc/thread-self/io").ElementAt(1)["wchar: ".Length..], provider: null);
    }

    [SkippableFact]
    [SupportedOSPlatform("linux")]
    public void Parent_of_the_data_directory_need_not_be_readable()
    {
        Prerequisite.RequireLinux("its own file system calls");
        const UnixFileMode Traversable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        const int Nobody = 65534;
        var (data, mode) = (Directory.CreateDirectory(_folder.At("data")), File.GetUnixFileMode(_folder.Root));
        data.UnixFileMode |= UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;
        File.SetUnixFileMode(_folder.Root, Traversable);

        // Root may read any directory, so this thread accesses files as another user. For any other user, the call does nothing.
        var user = SetFileSystemUser(Nobody);
        try
        {
            Assert.Throws<UnauthorizedAccessException>(() => Directory.GetFiles(_folder.Root));
            using var storage = ReplicaStorage.Open(new OsFileSystem(data.FullName), Records.Options);
            storage.WriteAll(Records.Append(1, 1));
        }
        finally
        {
            _ = SetFileSystemUser(user);
            File.SetUnixFileMode(_folder.Root, mode);
        }
    }

    [DllImport("libc", EntryPoint = "setfsuid")]
    private static extern int SetFileSystemUser(int user);

    private IFileSystem Mount(string fileSystem, int freeMebibytes)
    {
        _disk = MountedDisk.TryMount(_folder.At("disk"), fileSystem, freeMebibytes, out var reason);
        Prerequisite.Require(_disk is null ? reason : null);
        return LocalFiles.In(_folder.At("disk"));
    }
}
