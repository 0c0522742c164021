using System.Collections.Concurrent;
using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Watching;

namespace AkkaKv.Storage.Tests;

/// <summary>Tests the storage of a running server whose files someone else deletes, moves or replaces.</summary>
public sealed class LostFilesTests : IDisposable
{
    private const string DataFile = "data-0000000000000001-0000000000000001.kv";

    private readonly TemporaryFolder _folder = new();
    private readonly BlockingCollection<LostFiles?> _reports = [];
    private WatchedFileSystem? _files;
    private ReplicaStorage? _storage;

    private string Data => _folder.At("data");

    public void Dispose()
    {
        _files?.Watch?.Stop();
        _storage?.Dispose();
        _reports.Dispose();
        _folder.Dispose();
    }

    /// <summary>Deletes the files before each call in turn, also in the middle of rotations, snapshots and cleanups.</summary>
    [Theory]
    [InlineData(7)]
    [InlineData(10)]
    public void Storage_continues_whenever_its_files_are_deleted(int seed)
    {
        for (var (call, isReached) = (1, true); isReached; call++)
        {
            var disk = new SimulatedFileSystem();
            var work = new StorageWorkload(disk, (ulong)seed, payloadBytesMax: 4_000) { ReusesSegments = seed == 10, IsWatched = true };
            work.Run(steps: 0);
            var (calls, deleted) = (0, 0);
            work.OnOpened = () => disk.Inject = _ =>
            {
                if (++calls == call) deleted = DeleteAll(disk, static _ => true);
                return default;
            };

            work.Run(steps: 15);

            (isReached, disk.Inject) = (deleted > 0, null);
            disk.LosePower(PowerLoss.LosesAll);
            work.Check($"deletion at call {call}");
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("log-")]
    [InlineData("snapshot-")]
    public void Crash_during_the_rewrite_leaves_a_directory_that_is_whole_or_empty_or_refused(string deleted)
    {
        var outcomes = new HashSet<string>();
        for (var (call, hasCrashed) = (1, true); hasCrashed; call++)
        {
            var disk = new SimulatedFileSystem((ulong)call);
            var files = new WatchedFileSystem(disk, dataFilesMax: 10);
            var whole = Fill(ReplicaStorage.Open(files, Records.Options));
            DeleteAll(disk, name => name.StartsWith(deleted, StringComparison.Ordinal));
            var calls = 0;
            disk.Inject = _ => ++calls == call ? new FileFault(FaultKind.CrashAfter) : default;

            hasCrashed = Record.Exception(files.Watch!.Check) is SimulatedCrashException;

            disk.Inject = null;
            disk.LosePower(PowerLoss.KeepsSome);
            try
            {
                using var storage = Records.Open(disk);
                outcomes.Add(StorageModel.Describe(storage) == whole ? "whole" : storage.Log.Mode == StoreMode.Blank ? "empty" : "partial");
            }
            catch (DamagedDataException)
            {
                outcomes.Add("refused");
            }
        }

        Assert.Equal(["refused", "whole"], outcomes.Except(["empty"]).Order());
    }

    [SkippableFact]
    public void Emptied_directory_gets_its_lock_its_reserve_and_its_data_files_back()
    {
        var whole = Start(dataFilesMax: 1);
        var before = ListFiles();

        foreach (var file in Directory.GetFiles(Data)) File.Delete(file);
        Assert.Equal(5, LengthOf(DataFile));
        _files!.Watch!.Check();

        Assert.Equal(before, ListFiles());
        Assert.Throws<StorageRefusedException>(() => new OsFileSystem(Data).Lock(FileNames.Lock));
        Assert.Equal(whole, Restart());
    }

    [SkippableTheory]
    [InlineData("moved", "is gone")]
    [InlineData("copied", "files that are not its own")]
    [InlineData("taken", "in use by another process")]
    [InlineData("closed", "open file limit")]
    [InlineData("covered", "on another volume")]
    public async Task Writes_wait_until_the_operator_has_brought_the_directory_back(string mishap, string cause)
    {
        Start(dataFilesMax: mishap == "closed" ? 0 : 1);
        var (away, reason) = (_folder.At("away"), "");
        using var volume = mishap == "covered" ? MountedDisk.TryMount(Data, "tmpfs", 1, out reason) : null;
        Prerequisite.Require(reason == "" ? null : reason);
        if (volume is null) Directory.Move(Data, away);
        if (mishap != "moved") Directory.CreateDirectory(Data);
        if (mishap == "copied") Array.ForEach(Directory.GetFiles(away, "log-*"), file => File.Copy(file, file.Replace(away, Data)));
        using var other = mishap == "taken" ? new OsFileSystem(Data).Lock(FileNames.Lock) : null;

        _files!.Watch!.Check();
        var write = Task.Run(() => _storage!.WriteAll(Records.Promise(9)));

        Assert.Contains(cause, _reports.Last()!.Cause, StringComparison.Ordinal);
        Assert.NotEmpty(_storage!.Entries);
        Assert.NotSame(write, await Task.WhenAny(write, Task.Delay(50)));
        volume?.Dispose();
        if (volume is null && mishap != "moved") Directory.Move(Data, _folder.At("other"));
        if (volume is null) Directory.Move(away, Data);
        _files.Watch.Check();
        await write;
        Assert.Contains($"promised {Records.Epoch(9)}", Restart(), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Truncated_log_takes_no_more_writes()
    {
        Start(dataFilesMax: 1);
        new FileStream(Directory.GetFiles(Data, "log-0*").Max()!, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite).Dispose();
        _storage!.WriteAll(Records.Promise(8));

        _files!.Watch!.Check();
        var write = Task.Run(() => _storage!.WriteAll(Records.Promise(9)));
        _files.Watch.Stop();

        Assert.Contains("--discard-damaged", _reports.Last()!.Advice, StringComparison.Ordinal);
        await Assert.ThrowsAsync<StorageFailureException>(() => write);
    }

    [SkippableFact]
    public async Task Waiting_write_fails_when_the_server_stops()
    {
        Start(dataFilesMax: 1);
        Directory.Delete(Data, recursive: true);
        _files!.Watch!.Check();
        var write = Task.Run(() => _storage!.WriteAll(Records.Promise(9)));

        _files.Watch.Stop();

        await Assert.ThrowsAsync<StorageFailureException>(() => write);
        Assert.False(Directory.Exists(Data));
    }

    private static int DeleteAll(SimulatedFileSystem disk, Func<string, bool> isDeleted)
    {
        var names = disk.Names.Where(isDeleted).ToList();
        names.ForEach(disk.Unlink);
        return names.Count;
    }

    /// <summary>Writes a snapshot, several segments and a promise in the last of them, and describes the result.</summary>
    private static string Fill(ReplicaStorage storage)
    {
        storage.WriteAll([Records.Join(), .. Records.Appends(1, 1, 2)]);
        storage.TakeSnapshot(2);
        storage.WriteAll([.. Records.Appends(1, 3, 8, 5_000), Records.Promise(5)]);
        return StorageModel.Describe(storage);
    }

    private string Start(int dataFilesMax)
    {
        Prerequisite.RequireLinux("its own file system calls");
        _files = new WatchedFileSystem(new OsFileSystem(Data), dataFilesMax);
        _storage = ReplicaStorage.Open(_files, Records.Options);
        _files.Watch!.Start(_reports.Add);
        _files.Replace(DataFile, "value"u8);
        return Fill(_storage);
    }

    private string Restart()
    {
        _files!.Watch!.Stop();
        _storage!.Dispose();
        (_files, _storage) = (null, ReplicaStorage.Open(new OsFileSystem(Data), Records.Options));
        return StorageModel.Describe(_storage);
    }

    private long LengthOf(string name)
    {
        using var file = _files!.Open(name);
        return file.Length;
    }

    private (string Name, long Length)[] ListFiles() =>
        [.. new DirectoryInfo(Data).GetFiles().Select(static file => (file.Name, file.Length)).Order()];
}
