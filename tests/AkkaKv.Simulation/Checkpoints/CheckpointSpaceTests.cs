using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>Counts what checkpoints write and keep, and fills disks whose reserve is far smaller than the data (rule R19).</summary>
public sealed class CheckpointSpaceTests
{
    private const int Keys = 2_000;
    private const int Capacity = 1_500_000;

    private static readonly string Value = new('v', 500);

    private static readonly StorageOptions Options = CheckpointedStore.DefaultOptions with
    {
        SegmentBytes = 32 * 1024,
        DataFileBytes = 16 * 1024,
        CheckpointMarginBytes = 64 * 1024,
    };

    private readonly Random _random = new(1);
    private CheckpointedStore _store = new(new SimulatedFileSystem(), options: Options);
    private bool _waits = true;
    private bool _interrupts;
    private int _attempts;

    [HeavyTheory]
    [InlineData(Keys, 1.5)]
    [InlineData(Keys / 100, 0.3)]
    public void Overwrites_keep_the_files_and_the_writes_within_bounds(int busyKeys, double writtenPerByteMax)
    {
        Fill();
        var (written, rounds) = (0L, 120);
        for (var round = 0; round < rounds; round++)
        {
            for (var i = 0; i < 100; i++) _store.Do("SET", $"key{_random.Next(busyKeys) * (Keys / busyKeys)}", Value);
            _store.Checkpoint();
            written += _store.Storage.SnapshotSize.WrittenBytes - _store.Storage.SnapshotSize.OwnBytes;
            Assert.InRange(_store.Storage.SnapshotSize.DataFileBytes, Keys * Value.Length, 1.71 * _store.State.Size.Bytes);
        }

        Assert.InRange(written, 1, writtenPerByteMax * rounds * 100 * _store.State.Size.Bytes / Keys);
        Assert.InRange(_store.Storage.Budget.ReservedBytes, Options.CheckpointMarginBytes, _store.State.Size.Bytes / 4);
        _store.Restart();
    }

    [Fact]
    public void A_small_store_keeps_more_dead_items_and_writes_less()
    {
        const int Few = Keys / 3, Rounds = 60, PerRound = Few / 10;
        Fill(Few);
        var written = 0L;
        for (var round = 0; round < Rounds; round++)
        {
            for (var i = 0; i < PerRound; i++) _store.Do("SET", $"key{_random.Next(Few)}", Value);
            _store.Checkpoint();
            written += _store.Storage.SnapshotSize.WrittenBytes - _store.Storage.SnapshotSize.OwnBytes;
        }

        Assert.InRange(_store.Storage.SnapshotSize.DataFileBytes, 2.5 * _store.State.Size.Bytes, 2.76 * _store.State.Size.Bytes);
        Assert.InRange(written, 1, 1.05 * Rounds * PerRound * _store.State.Size.Bytes / Few);
    }

    [Fact]
    public void Dead_items_do_not_make_a_disk_short_of_space()
    {
        Fill();
        _store.Disk.CapacityBytes = 2 * _store.State.Size.Bytes;
        for (var i = 1; i <= 3 * Keys; i++)
        {
            Run("SET", $"key{_random.Next(Keys)}", Value);
            if (i % 80 == 0) _store.Checkpoint();
            Assert.NotEqual(DiskRoom.Short, _store.Storage.Budget.Room);
        }
    }

    [Fact]
    public void Unchanged_keys_are_not_written_again()
    {
        Fill();
        var files = _store.DataFiles;

        _store.Restart();
        _store.Do("SWAPDB", "0", "3");
        _store.Checkpoint();

        Assert.Equal(files, _store.DataFiles);
        Assert.False(_store.Storage.Checkpoints.CanFreeSpace(_store.State));
        _store.Do("FLUSHALL");
        _store.Checkpoint();
        Assert.Empty(_store.DataFiles);
    }

    [Fact]
    public void Small_files_are_merged()
    {
        for (var i = 0; i < 100; i++)
        {
            _store.Do("SET", $"key{i}", "v");
            _store.Checkpoint();
            Assert.InRange(_store.DataFiles.Count, 1, 9);
        }

        _store.Restart();
    }

    [Fact]
    public void A_file_has_no_more_items_than_a_place_can_name()
    {
        _store = new(new SimulatedFileSystem(), options: Options with { DataFileBytes = StorageOptions.DataFileBytesMax });
        for (var i = 0; i < 70; i++) _store.Do(["MSET", .. Enumerable.Range(2_000 * i, 2_000).Select(static number => $"{number}")]);

        _store.Checkpoint();

        Assert.Equal(2, _store.DataFiles.Count);
        _store.Restart();
    }

    [Fact]
    public void The_log_is_retained_for_a_member_that_lags_up_to_a_quarter_of_the_data()
    {
        Fill();
        var slowest = _store.Storage.SlowestMember = _store.State.AppliedIndex;

        Fill(Keys / 16);
        Assert.True(_store.Storage.Log.First <= slowest);
        Fill(Keys / 2);
        Assert.InRange(_store.Storage.Log.Summary.Bytes, _store.State.Size.Bytes / 5, _store.State.Size.Bytes / 3);
        _store.Storage.SlowestMember = _store.State.AppliedIndex;
        _store.Storage.CleanUp();
        Assert.Equal(1, _store.Storage.Log.Summary.Segments);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Commands_that_add_no_data_continue_for_ever_on_a_full_disk(bool hasLargeValues) => RunOnFullDisk(hasLargeValues);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_disk_that_has_enough_space_is_not_outgrown_by_a_burst_of_changes(bool interruptsCheckpoints)
    {
        Fill();
        (_store.Disk.CapacityBytes, _interrupts) = (Capacity, interruptsCheckpoints);
        Assert.Equal(DiskRoom.Enough, _store.Storage.CleanUp());

        ExpireAtRandom(Keys);

        _store.Checkpoint();
        _store.Restart();
    }

    [Theory]
    [InlineData(5_000, 100)]
    [InlineData(91_000, int.MaxValue)]
    public void The_largest_command_does_not_outgrow_a_full_disk(int valueBytes, int changedKeysMax)
    {
        _store = new(new SimulatedFileSystem(), options: Options with { CommandMemoryBytes = 510_000, LateGrowthBytesMin = valueBytes });
        var keys = GrowUntilRefused(key => ["SETRANGE", $"key{key}", $"{valueBytes}", "x"]);
        for (var round = 0; round < 5; round++)
        {
            MakeRoom(meanwhile: null);
            _store.Apply(writer =>
            {
                foreach (var key in Enumerable.Range(0, keys).OrderBy(_ => _random.Next()).Take(changedKeysMax))
                    writer.Add("EXPIRE", $"key{key}", "1000000");
            });
        }

        _store.Checkpoint();
        _store.Restart();
    }

    [Fact]
    public void The_space_for_a_large_command_is_allocated_when_free_space_gets_scarce()
    {
        const int CommandBytes = 500_000;
        _store = new(new SimulatedFileSystem(), options: Options with { CommandMemoryBytes = CommandBytes });
        Fill();
        var ample = _store.Storage.Budget.ReservedBytes;

        _store.Disk.CapacityBytes = _store.Disk.UsedBytes + (CommandBytes * 3 / 2);

        Assert.Equal(DiskRoom.Enough, _store.Storage.CleanUp());
        Assert.Equal(ample + CommandBytes, _store.Storage.Budget.ReservedBytes);
    }

    [Fact]
    public void Mutant_that_applies_without_waiting_outgrows_the_disk()
    {
        _waits = false;

        Assert.True(Assert.Throws<StorageFailureException>(() => RunOnFullDisk(hasLargeValues: false)).IsDiskFull);
    }

    [Fact]
    public void Mutant_whose_cleaner_ignores_the_reserve_outgrows_the_disk()
    {
        var limits = new CleaningLimits(Options.DataFileBytes, CopiedBytesMax: long.MaxValue, IsSpaceLow: true);
        var mutant = CheckpointMutant.None with { Begin = (storage, state) => new Checkpoint(state, storage.Snapshots, limits) };
        _store = new CheckpointedStore(new SimulatedFileSystem(), mutant, Options);

        Assert.True(Assert.Throws<StorageFailureException>(() => RunOnFullDisk(hasLargeValues: false)).IsDiskFull);
    }

    [Fact]
    public void Cleaning_continues_after_another_program_has_taken_most_of_the_reserve()
    {
        Fill();
        for (var i = 0; i < Keys; i += 3) _store.Do("DEL", $"key{i}");
        _store.Checkpoint();
        _store.Disk.Kill();
        Storage.FileSystem.DiskReserve.TryDelete(_store.Disk);
        _store.Disk.CapacityBytes = _store.Disk.UsedBytes + (2 * Options.DataFileBytes);
        _store.Start();

        Assert.Equal(DiskRoom.Short, _store.Storage.Budget.Room);
        while (_store.Storage.Checkpoints.CanFreeSpace(_store.State)) _store.Checkpoint();
        Assert.Equal(DiskRoom.Enough, _store.Storage.Budget.Room);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_manifest_whose_name_cannot_be_synced_neither_loses_nor_leaks_files(bool hasNamesake, bool losesPower)
    {
        Fill(100);
        var (before, isRenamed) = (_store.DataFiles, false);
        if (hasNamesake) _store.Storage.Snapshots.DataFiles.MarkDamaged(_store.State.TableOf(0)!.Files.ListFiles()[0].Id);
        else _store.Do("SET", "key0", "new");
        _store.Disk.Inject = operation =>
        {
            isRenamed |= operation.Call == FileCall.Rename && !operation.Name.Contains("-part-");
            return isRenamed && operation.Call == FileCall.SyncDirectory ? new(FaultKind.Error, SimulatedFileSystem.NoSpace) : default;
        };

        Assert.Throws<StorageFailureException>(() => _store.Checkpoint());

        _store.Disk.Inject = null;
        Assert.Equal(before, hasNamesake ? _store.DataFiles.Intersect(before) : _store.DataFiles);
        if (losesPower) _store.Restart();
        _store.Do("FLUSHALL");
        _store.Checkpoint();
        Assert.Empty(_store.DataFiles);
    }

    [Theory]
    [InlineData(Keys)]
    [InlineData(3)]
    [InlineData(1)]
    public void Shrinking_ends_with_a_snapshot_that_is_hardly_larger_than_the_data(int deletedStep)
    {
        Fill();
        for (var i = 0; i < Keys; i += deletedStep) _store.Do("DEL", $"key{i}");
        var (checkpoints, rounds) = (_store.Storage.Checkpoints, 0);
        Assert.False(checkpoints.ContinueShrinking(_store.State.Size));

        checkpoints.StartShrinking();
        for (; checkpoints.ContinueShrinking(_store.State.Size); rounds++) _store.Checkpoint();

        Assert.InRange(rounds, 0, deletedStep == Keys ? 0 : 16);
        Assert.InRange(_store.Storage.SnapshotSize.DataFileBytes, 0, 1.13 * _store.State.Size.Bytes);
        _store.Do("FLUSHALL");
        Assert.False(checkpoints.ContinueShrinking(_store.State.Size));
        _store.Restart();
    }

    private void Fill(int keys = Keys)
    {
        for (var i = 0; i < keys; i++) _store.Do("SET", $"key{i}", Value);
        _store.Checkpoint();
    }

    /// <summary>Grows the data until that is refused, changes every key several times, and deletes half of them.</summary>
    private void RunOnFullDisk(bool hasLargeValues)
    {
        var keys = GrowUntilRefused(key =>
            hasLargeValues && key % 25 == 0 ? ["RPUSH", $"key{key}", .. Enumerable.Repeat(Value, 10)] : ["SET", $"key{key}", Value]);
        Assert.InRange(_store.State.Size.Bytes, (hasLargeValues ? 0.6 : 0.75) * Capacity, Capacity);
        ExpireAtRandom(keys);
        for (var i = 0; i < keys; i += 2) Run("DEL", $"key{i}");
        while (_store.Storage.Checkpoints.CanFreeSpace(_store.State)) _store.Checkpoint();
        Assert.Equal(DiskRoom.Enough, _store.Storage.Budget.Room);
        _store.Restart();
    }

    /// <returns>The number of keys.</returns>
    private int GrowUntilRefused(Func<int, string[]> create)
    {
        _store.Disk.CapacityBytes = Capacity;
        var keys = 0;
        for (; _store.Storage.Budget.Room != DiskRoom.Short; keys++)
        {
            Run(create(keys));
            if (_store.Storage.Budget.Room != DiskRoom.Enough) _store.Checkpoint();
        }

        return keys;
    }

    private void Run(params string[] command)
    {
        if (_store.Storage.Budget.IsUpdateDue) _store.Storage.CleanUp();
        MakeRoom(meanwhile: null);
        _store.Do(command);
    }

    private void ExpireAtRandom(int keys)
    {
        for (var batch = 0; batch < keys / 20; batch++)
        {
            MakeRoom(meanwhile: Expire);
            Expire();
        }

        void Expire() => _store.Apply(writer =>
        {
            for (var i = 0; i < 20; i++) writer.Add("EXPIRE", $"key{_random.Next(keys)}", "1000000");
        });
    }

    /// <summary>The reserve is updated as late as possible: when it does not cover the next batch.</summary>
    private bool MustWait()
    {
        var storage = _store.Storage;
        storage.Budget.State = (_store.State.Size, _store.State.AppliedIndex);
        if (!storage.Budget.HasSpaceToApply(_store.State.Size)) storage.CleanUp();
        return _waits && storage.Checkpoints.Measure(_store.State) == CheckpointSpace.Growing;
    }

    /// <summary>Takes checkpoints as late as possible: when the log is blocked, or applying must wait.</summary>
    private void MakeRoom(Action? meanwhile)
    {
        for (var rounds = 0; !_store.TryWriteLog() || MustWait(); rounds++)
        {
            Assert.True(rounds < 100, "Checkpoints make no room.");
            try
            {
                _store.Checkpoint(() =>
                {
                    for (var i = 0; i < 30 && rounds == 0 && !MustWait(); i++) meanwhile?.Invoke();
                    if (_interrupts && ++_attempts % 3 > 0) _store.State.NewReaders.Last().Abandon("the test interrupts it");
                });
            }
            catch (InsufficientMemoryException)
            {
                // The next round tries again.
            }
        }
    }
}
