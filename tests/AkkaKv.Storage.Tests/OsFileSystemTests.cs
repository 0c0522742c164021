using System.Runtime.InteropServices;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Wal;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.Tests;

/// <summary>Runs the storage on a real file system.</summary>
public sealed class OsFileSystemTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Segments_are_reused_only_where_a_rename_can_be_synced(bool isPortable)
    {
        var files = OpenFileSystem(_folder.At("1"), isPortable);
        var hadSpares = false;
        using (var storage = ReplicaStorage.Open(files, Records.Options with { PrepareInBackground = true }))
        {
            for (var first = 1; first < 200; first += 40)
            {
                storage.WriteAll(Records.Appends(1, first, first + 39, 1_000));
                storage.TakeSnapshot(first + 29);
                hadSpares |= files.List().Any(FileNames.IsSpare);
            }
        }

        Assert.Equal(files is OsFileSystem, hadSpares);
        using var again = ReplicaStorage.Open(files, Records.Options);
        Assert.Equal(Enumerable.Range(191, 10), again.Entries.Select(entry => (int)entry.Index.Value));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Storage_on_a_real_disk_is_recovered(bool isPortable)
    {
        var files = OpenFileSystem(_folder.At("1"), isPortable);
        using (var storage = ReplicaStorage.Open(files, Records.Options with { PrepareInBackground = true }))
        {
            storage.WriteAll([Records.Join(), Records.Promise(2), .. Records.Appends(1, 1, 100)]);
            storage.WriteSnapshot(Records.At(1, 50), 100_000);
            Assert.True(storage.Log.TryCheckpoint(Records.At(1, 50)));
            storage.CleanUp();
        }

        using var again = ReplicaStorage.Open(files, Records.Options);
        Assert.Equal(50, again.Entries.Count());
        Assert.Equal(Records.Cluster, again.Identity.ClusterId);
        Assert.Equal(2, again.Log.Incarnation);
    }

    [Fact]
    public void Urgent_segment_is_preallocated_without_pauses_and_is_usable()
    {
        var files = OpenFileSystem(_folder.Root, isPortable: false);
        var pauses = 0;
        using (var storage = ReplicaStorage.Open(files, Records.Options)) storage.WriteAll([Records.Join(), Records.Promise(2)]);
        using (var factory = new SegmentFactory(files, new DiskReserve(files), Records.Options.SegmentBytes))
        using (var segment = factory.CreateOrReuse(new IoThrottle(_ => pauses++), isWriterWaiting: static () => true))
        {
            Assert.Equal(Records.Options.SegmentBytes, segment!.Length);
            Assert.Equal(0, pauses);
        }

        using (var storage = ReplicaStorage.Open(files, Records.Options)) storage.WriteAll(Records.Appends(1, 1, 100));
        using var again = ReplicaStorage.Open(files, Records.Options);
        Assert.Equal(100, again.Entries.Count());
    }

    [Fact]
    public void Large_file_is_unlinked_before_its_blocks_are_freed()
    {
        var files = OpenFileSystem(_folder.Root, isPortable: false);
        using (var file = files.Create("large")) file.Write(0, new byte[10_000_000]);
        var pauses = 0;

        files.DeleteDurably("large", _ =>
        {
            pauses++;
            Assert.Empty(files.List());
        });

        Assert.Equal(2, pauses);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Deleting_a_missing_file_fails(bool isThrottled, bool isPortable)
    {
        var files = OpenFileSystem(_folder.Root, isPortable);
        var failure = Assert.Throws<StorageFailureException>(() => files.DeleteDurably("none", isThrottled ? _ => { } : null));
        Assert.Equal(NativeFile.NoEntry, failure.ErrorNumber);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_directory_in_use_is_refused(bool isPortable)
    {
        using var storage = ReplicaStorage.Open(OpenFileSystem(_folder.Root, isPortable), Records.Options);
        var refused = Assert.Throws<StorageRefusedException>(
            () => ReplicaStorage.Open(OpenFileSystem(_folder.Root, isPortable), Records.Options));
        Assert.Contains("in use by another process", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Between fork and exec, a child process holds copies of all file handles.</summary>
    [Fact]
    public void Lock_is_released_even_while_a_duplicate_handle_is_open()
    {
        var files = OpenFileSystem(_folder.Root, isPortable: false);
        var directoryLock = files.Lock("lock");
        var path = _folder.At("lock");
        var handle = Directory.GetFiles("/proc/self/fd").Single(link => new FileInfo(link).LinkTarget == path);
        using var copy = new SafeFileHandle(Duplicate(int.Parse(Path.GetFileName(handle))), ownsHandle: true);
        Assert.False(copy.IsInvalid);

        directoryLock.Dispose();

        files.Lock("lock").Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Path_that_is_not_a_directory_is_refused(bool isPortable)
    {
        var file = _folder.At("file");
        File.WriteAllText(file, "");
        Assert.Throws<StorageRefusedException>(() => OpenFileSystem(file, isPortable));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Damaged_files_are_reported_and_quarantined(bool isPortable)
    {
        var files = OpenFileSystem(_folder.Root, isPortable);
        ReplicaStorage.Open(files, Records.Options).Dispose();
        File.WriteAllText(_folder.At("identity"), "nonsense");
        var damage = Assert.Throws<DamagedDataException>(() => ReplicaStorage.Open(files, Records.Options));
        Assert.Equal(_folder.At("identity"), damage.File);
        using var storage = ReplicaStorage.Open(files, Records.Options with { DiscardDamagedInto = "damaged-now" });
        Assert.Equal("nonsense", File.ReadAllText(Path.Combine(_folder.Root, "damaged-now", "identity")));
    }

    [DllImport("libc", EntryPoint = "dup")]
    private static extern int Duplicate(int descriptor);

    /// <summary>Opens the Linux file system or the portable one.</summary>
    private static IFileSystem OpenFileSystem(string directory, bool isPortable)
    {
        if (isPortable) return new PortableFileSystem(directory);
        Prerequisite.RequireLinux("its own file system calls");
        return new OsFileSystem(directory);
    }

    /// <summary>
    /// On a loop device backed by an undersized tmpfs, the kernel accepts the write and fails the fdatasync. .NET's own flush ignores that
    /// error.
    /// </summary>
    [SkippableTheory]
    [InlineData(false, "fdatasync")]
    [InlineData(true, "fsync")]
    public void An_fdatasync_that_fails_is_reported(bool isPortable, string call)
    {
        Prerequisite.Require(FailingDevice.UnavailableReason);
        using var device = new FailingDevice(_folder.Root);
        var files = OpenFileSystem(device.MountPoint, isPortable);
        using var file = files.Create("file");
        var failure = Assert.Throws<StorageFailureException>(() =>
        {
            var block = new byte[1024 * 1024];
            for (var i = 0; i < 24; i++) file.Write(i * (long)block.Length, block.Select(_ => (byte)i).ToArray());
            file.Sync();
        });
        Assert.Equal(call, failure.Operation);
        Assert.EndsWith("file", failure.File, StringComparison.Ordinal);
    }
}

/// <summary>A 32 MiB file system backed by only 16 MiB of memory.</summary>
internal sealed class FailingDevice : IDisposable
{
    private readonly string _memory;

    public FailingDevice(string directory)
    {
        _memory = Path.Combine(directory, "memory");
        MountPoint = Path.Combine(directory, "mount");
        Directory.CreateDirectory(_memory);
        Directory.CreateDirectory(MountPoint);
        Run("mount", "-t", "tmpfs", "-o", "size=16m", "none", _memory);
        try
        {
            var image = Path.Combine(_memory, "image");
            Run("truncate", "-s", "32M", image);
            Run("mkfs.ext4", "-q", "-O", "^has_journal", image);
            Run("mount", "-o", "loop", image, MountPoint);
        }
        catch
        {
            Run("umount", _memory);
            throw;
        }
    }

    /// <summary>The reason why this machine cannot mount such a device; null if it can.</summary>
    public static string? UnavailableReason =>
        !OperatingSystem.IsLinux() || Environment.UserName != "root" ? "mounting a loop device needs root on Linux"
        : !File.Exists("/dev/loop-control") ? "this machine offers no loop devices"
        : null;

    public string MountPoint { get; }

    public void Dispose()
    {
        Run("umount", "-l", MountPoint);
        Run("umount", "-l", _memory);
    }

    private static void Run(string program, params string[] arguments)
    {
        if (ChildProcess.TryRun(program, arguments) is (false, var output)) throw new InvalidOperationException($"{program}: {output}");
    }
}
