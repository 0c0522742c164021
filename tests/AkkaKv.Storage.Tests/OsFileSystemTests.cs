using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.Tests;

/// <summary>The same store on a real disk.</summary>
public sealed class OsFileSystemTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("akkakv-storage-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_store_on_a_real_disk_is_found_again(bool isPortable)
    {
        var files = Use(Path.Combine(_directory, "1"), isPortable);
        using (var store = DurableStore.Open(files, Records.Options with { PrepareInBackground = true }))
        {
            store.WriteAll([Records.Join(), Records.Promise(2), .. Records.Appends(1, 1, 100)]);
            store.WriteSnapshot(Records.At(1, 50), 100_000);
            Assert.True(store.Log.TryCheckpoint(Records.At(1, 50)));
            store.CleanUp();
        }

        using var again = DurableStore.Open(files, Records.Options);
        Assert.Equal(50, again.Entries.Count);
        Assert.Equal(Records.Cluster, again.Identity.ClusterId);
        Assert.Equal(2, again.Log.Incarnation);
    }

    [Fact]
    public void A_segment_that_the_log_waits_for_has_its_length_at_once_and_serves_like_others()
    {
        var files = new OsFileSystem(_directory);
        var rests = 0;
        using (var store = DurableStore.Open(files, Records.Options)) store.WriteAll([Records.Join(), Records.Promise(2)]);
        using (var factory = new SegmentFactory(files, new DiskReserve(files), Records.Options.SegmentBytes))
        using (var segment = factory.CreateOrReuse(new IoThrottle(_ => rests++), isWriterWaiting: static () => true))
        {
            Assert.Equal(Records.Options.SegmentBytes, segment!.Length);
            Assert.Equal(0, rests);
        }

        using (var store = DurableStore.Open(files, Records.Options)) store.WriteAll(Records.Appends(1, 1, 100));
        using var again = DurableStore.Open(files, Records.Options);
        Assert.Equal(100, again.Entries.Count);
    }

    [Fact]
    public void A_large_file_is_gone_before_the_disk_has_all_of_it_back()
    {
        var files = new OsFileSystem(_directory);
        using (var file = files.Create("large")) file.Write(0, new byte[10_000_000]);
        var rests = 0;

        files.DeleteDurably("large", _ =>
        {
            rests++;
            Assert.Empty(files.List());
        });

        Assert.Equal(2, rests);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_file_that_is_not_there_cannot_be_deleted(bool rests, bool isPortable)
    {
        var files = Use(_directory, isPortable);
        var failure = Assert.Throws<StorageFailureException>(() => files.DeleteDurably("none", rests ? _ => { } : null));
        Assert.Equal(NativeFile.NoEntry, failure.ErrorNumber);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_directory_in_use_is_refused(bool isPortable)
    {
        using var store = DurableStore.Open(Use(_directory, isPortable), Records.Options);
        var refused = Assert.Throws<StoreRefusedException>(() => DurableStore.Open(Use(_directory, isPortable), Records.Options));
        Assert.Contains("in use by another process", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Between fork and exec, a process that is being started has copies of all handles.</summary>
    [Fact]
    public void A_directory_is_free_once_it_was_given_back_even_while_another_process_is_started()
    {
        var files = new OsFileSystem(_directory);
        var held = files.Lock("lock");
        var path = Path.Combine(_directory, "lock");
        var handle = Directory.GetFiles("/proc/self/fd").Single(link => new FileInfo(link).LinkTarget == path);
        using var copy = new SafeFileHandle(Duplicate(int.Parse(Path.GetFileName(handle))), ownsHandle: true);
        Assert.False(copy.IsInvalid);

        held.Dispose();

        files.Lock("lock").Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_path_that_is_no_directory_is_refused(bool isPortable)
    {
        var file = Path.Combine(_directory, "file");
        File.WriteAllText(file, "");
        Assert.Throws<StoreRefusedException>(() => Use(file, isPortable));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Damaged_files_are_moved_and_named(bool isPortable)
    {
        var files = Use(_directory, isPortable);
        DurableStore.Open(files, Records.Options).Dispose();
        File.WriteAllText(Path.Combine(_directory, "identity"), "nonsense");
        var damage = Assert.Throws<DamagedDataException>(() => DurableStore.Open(files, Records.Options));
        Assert.Equal(Path.Combine(_directory, "identity"), damage.File);
        using var store = DurableStore.Open(files, Records.Options with { DiscardDamagedInto = "damaged-now" });
        Assert.Equal("nonsense", File.ReadAllText(Path.Combine(_directory, "damaged-now", "identity")));
    }

    [DllImport("libc", EntryPoint = "dup")]
    private static extern int Duplicate(int descriptor);

    /// <summary>That of Linux, or that of other operating systems, as far as it can be tried here.</summary>
    private static IFileSystem Use(string directory, bool isPortable) =>
        isPortable ? new PortableFileSystem(directory) : new OsFileSystem(directory);

    /// <summary>
    /// The kernel accepts the write and fails the fdatasync: a loop device on a tmpfs that is too small. .NET's own flush says
    /// nothing in this case.
    /// </summary>
    [LoopDeviceTheory]
    [InlineData(false, "fdatasync")]
    [InlineData(true, "fsync")]
    public void An_fdatasync_that_fails_is_reported(bool isPortable, string call)
    {
        using var device = new FailingDevice(_directory);
        var files = Use(device.MountPoint, isPortable);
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

/// <summary>Skipped, and says so, where loop devices cannot be mounted.</summary>
internal sealed class LoopDeviceTheoryAttribute : TheoryAttribute
{
    public LoopDeviceTheoryAttribute()
    {
        if (!OperatingSystem.IsLinux() || Environment.UserName != "root") Skip = "needs root on Linux, to mount a loop device";
        else if (!File.Exists("/dev/loop-control")) Skip = "this machine offers no loop devices";
    }
}

/// <summary>A file system of 32 MiB that stands on 16 MiB of memory.</summary>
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

    public string MountPoint { get; }

    public void Dispose()
    {
        Run("umount", "-l", MountPoint);
        Run("umount", "-l", _memory);
    }

    private static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        var errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode != 0) throw new InvalidOperationException($"{program}: {errors}");
    }
}
