using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Actors.Tests.Snapshots;

public sealed class SnapshotScheduleTests
{
    private const int EntryBytes = 1000;

    private LogIndex _applied;

    [Fact]
    public void Snapshot_is_due_after_the_configured_bytes_of_entries()
    {
        var schedule = ForSingleServer(3 * EntryBytes);

        Log(schedule, 2);
        Assert.False(schedule.IsDue);

        Log(schedule, 1);
        Assert.True(schedule.IsDue);
    }

    /// <summary>Otherwise recovery would take as long as all the work since the last snapshot.</summary>
    [Fact]
    public void Apply_work_counts_towards_the_interval()
    {
        var schedule = ForSingleServer(3 * EntryBytes);
        Log(schedule, 1);
        for (var done = 0; done < 2 * EntryBytes * 256; done += 100)
        {
            Assert.False(schedule.IsDue);
            schedule.Count([], done);
        }

        schedule.Count([], 2 * EntryBytes * 256);
        Assert.True(schedule.IsDue);
        schedule.OnStarted();
        schedule.OnTaken(length: 1);
        schedule.Count([], EntryBytes * 256); // The state has been replaced.
        Assert.False(schedule.IsDue);
    }

    [Theory]
    [InlineData(2, 0, 3)]
    [InlineData(20, 0, 10)]
    [InlineData(20, 20, 20)]
    [InlineData(400, 0, 100)]
    public void Checkpoint_waits_for_a_log_that_justifies_its_writes_also_after_a_flush(int dirty, int large, int entries)
    {
        var schedule = ForSingleServer(3 * EntryBytes);
        Take(schedule, length: 100 * EntryBytes);

        schedule.OnCheckpointSize(new StateSize(500 * EntryBytes, dirty * EntryBytes, large * EntryBytes, large * EntryBytes), 0);
        schedule.OnCheckpointSize(default, manifestBytes: 0);

        AssertDueAfter(entries, schedule);
        Take(schedule, length: 100 * EntryBytes);
        schedule.OnCheckpointSize(default, manifestBytes: 0);
        AssertDueAfter(3, schedule);
    }

    [Fact]
    public void Records_without_an_entry_do_not_count()
    {
        var schedule = ForSingleServer(1);

        schedule.Count([new DurableRecord { Kind = DurableRecordKind.Promise, Ticket = 1, Promised = new Epoch(1, 0, 1) }], workDone: 0);

        Assert.False(schedule.IsDue);
    }

    [Fact]
    public void Only_one_snapshot_is_written_at_a_time()
    {
        var schedule = ForSingleServer(EntryBytes);
        Log(schedule, 1);
        schedule.OnStarted();

        Log(schedule, 5);
        Assert.False(schedule.IsDue);
        schedule.OnRequested();
        Assert.False(schedule.IsDue);

        schedule.OnTaken(length: 1);
        Assert.True(schedule.IsDue);
    }

    [Fact]
    public void Entries_logged_during_a_snapshot_count_towards_the_next_one()
    {
        var schedule = ForSingleServer(2 * EntryBytes);
        Log(schedule, 2);
        schedule.OnStarted();
        Log(schedule, 1);
        schedule.OnTaken(length: 1);
        Assert.False(schedule.IsDue);

        Log(schedule, 1);
        Assert.True(schedule.IsDue);
    }

    [Fact]
    public void The_log_grows_to_the_length_of_the_last_snapshot_first()
    {
        var schedule = ForSingleServer(EntryBytes);
        Log(schedule, 1);
        schedule.OnStarted();
        schedule.OnTaken(length: 4 * EntryBytes);

        Log(schedule, 3);
        Assert.False(schedule.IsDue);

        Log(schedule, 1);
        Assert.True(schedule.IsDue);
    }

    [Fact]
    public void Requested_snapshot_is_due_immediately()
    {
        var schedule = ForSingleServer(long.MaxValue);

        schedule.OnRequested();
        Assert.True(schedule.IsDue);

        schedule.OnStarted();
        schedule.OnTaken(length: 1);
        Assert.False(schedule.IsDue);
    }

    [Fact]
    public void Requested_snapshot_is_retried_with_exponential_backoff()
    {
        var clock = new SettableClock();
        var schedule = ForSingleServer(long.MaxValue, clock);
        schedule.OnRequested();
        for (var rest = 2; rest <= 64; rest *= 2)
        {
            Assert.True(schedule.IsDue);
            schedule.OnStarted();
            schedule.OnFailed();
            Assert.False(schedule.IsDue);
            clock.Now += TimeSpan.FromSeconds(rest);
        }

        Take(schedule, length: 1);
        Assert.False(schedule.IsDue);
    }

    [Fact]
    public void Snapshot_is_due_after_every_change_and_a_backoff_when_the_disk_is_full()
    {
        var clock = new SettableClock();
        var schedule = ForSingleServer(long.MaxValue, clock);
        schedule.OnDiskSpaceChanged(DiskRoom.Short);
        Assert.False(schedule.IsDue);

        Log(schedule, 1);
        Assert.True(schedule.IsDue);
        schedule.OnStarted();
        Log(schedule, 1);
        clock.Now += TimeSpan.FromSeconds(7);
        schedule.OnTaken(length: 1);
        clock.Now += TimeSpan.FromSeconds(6);
        Assert.False(schedule.IsDue);
        clock.Now += TimeSpan.FromSeconds(1);
        Assert.True(schedule.IsDue);

        schedule.OnDiskSpaceChanged(DiskRoom.Enough);
        Assert.False(schedule.IsDue);
    }

    [Fact]
    public void Entry_that_is_applied_after_a_snapshot_began_gets_another_when_the_disk_is_full()
    {
        var clock = new SettableClock();
        var schedule = ForSingleServer(long.MaxValue, clock);
        schedule.OnDiskSpaceChanged(DiskRoom.Short);
        Log(schedule, 1);
        schedule.Count([new DurableRecord { Kind = DurableRecordKind.Append, Ticket = 1, Entry = Entries(1)[0] }], workDone: 0);
        Take(schedule, length: 1);
        clock.Now += TimeSpan.FromMinutes(1);
        Assert.False(schedule.IsDue);

        schedule.OnApplied(_applied.Next);
        Assert.True(schedule.IsDue);
    }

    [Fact]
    public void Restart_on_a_full_disk_does_not_repeat_the_snapshot()
    {
        var schedule = ForSingleServer(long.MaxValue);
        schedule.OnRecovered(new LogIndex(7), snapshotLength: 1, entryBytes: 0);
        schedule.OnDiskSpaceChanged(DiskRoom.Short);
        schedule.OnApplied(new LogIndex(7));
        Assert.False(schedule.IsDue);

        schedule.OnApplied(new LogIndex(8));
        Assert.True(schedule.IsDue);
    }

    [Fact]
    public void Failed_snapshot_is_retried_without_a_change_when_the_disk_is_full()
    {
        var clock = new SettableClock();
        var schedule = ForSingleServer(long.MaxValue, clock);
        schedule.OnDiskSpaceChanged(DiskRoom.Short);
        Log(schedule, 1);
        schedule.OnStarted();
        schedule.OnFailed();
        Assert.False(schedule.IsDue);

        clock.Now += TimeSpan.FromSeconds(2);
        Assert.True(schedule.IsDue);
    }

    [Fact]
    public void Log_that_waits_for_space_gets_a_snapshot_at_once_and_again_after_a_short_backoff()
    {
        var clock = new SettableClock();
        var schedule = ForSingleServer(long.MaxValue, clock);
        schedule.OnDiskSpaceChanged(DiskRoom.Short);
        Log(schedule, 1);
        Take(schedule, length: 1);
        Log(schedule, 1);
        Assert.False(schedule.IsDue);

        schedule.OnDiskSpaceChanged(DiskRoom.None);
        for (var failures = 0; failures < 6; failures++)
        {
            Assert.True(schedule.IsDue);
            schedule.OnStarted();
            schedule.OnFailed();
            Assert.False(schedule.IsDue);
            clock.Now += TimeSpan.FromSeconds(4);
        }
    }

    [Fact]
    public void Snapshot_is_due_sooner_when_disk_space_is_low()
    {
        var schedule = ForSingleServer(8 * EntryBytes);
        Log(schedule, 1);
        Assert.False(schedule.IsDue);
        schedule.OnDiskSpaceChanged(DiskRoom.Low);
        Assert.True(schedule.IsDue);
    }

    [Fact]
    public void Failed_snapshot_is_retried_after_another_interval()
    {
        var clock = new SettableClock();
        var schedule = ForSingleServer(2 * EntryBytes, clock);
        Log(schedule, 2);
        schedule.OnStarted();
        schedule.OnFailed();
        clock.Now += TimeSpan.FromMinutes(1);
        Assert.False(schedule.IsDue);

        Log(schedule, 2);
        Assert.True(schedule.IsDue);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(7)]
    public void Servers_with_the_same_log_stagger_their_snapshots(int servers)
    {
        const int cycle = 105; // In entries; divisible by every cluster size.
        var schedules = Enumerable.Range(0, servers)
            .Select(ordinal => new SnapshotSchedule(
                cycle * EntryBytes, new ReplicaId((byte)ordinal), Roster.Configured(servers).Ordinals, new SettableClock()))
            .ToArray();
        var turns = schedules.Select(_ => new List<int>()).ToArray();

        for (var logged = 1; logged <= 4 * cycle; logged++)
        {
            for (var ordinal = 0; ordinal < servers; ordinal++)
            {
                Log(schedules[ordinal], 1);
                if (!schedules[ordinal].IsDue) continue;
                Take(schedules[ordinal], length: 10 * EntryBytes);
                turns[ordinal].Add(logged);
            }
        }

        for (var ordinal = 0; ordinal < servers; ordinal++)
        {
            var first = (ordinal + 1) * cycle / servers;
            Assert.Equal([first, first + cycle, first + (2 * cycle), first + (3 * cycle)], turns[ordinal]);
        }
    }

    [Fact]
    public void Requested_snapshot_does_not_shift_the_schedule()
    {
        var schedule = ForSingleServer(10 * EntryBytes);
        Log(schedule, 6);
        schedule.OnRequested();
        Take(schedule, length: 1);

        AssertDueAfter(4, schedule);
    }

    [Fact]
    public void Restart_preserves_the_schedule()
    {
        var schedule = new SnapshotSchedule(9 * EntryBytes, new ReplicaId(0), Roster.Configured(3).Ordinals, new SettableClock());
        schedule.OnRecovered(new LogIndex(10), snapshotLength: 10 * EntryBytes, 8 * EntryBytes);

        // The snapshot is larger than the setting, so its size is the interval.
        AssertDueAfter(2, schedule);
    }

    [Fact]
    public void Snapshot_waits_for_the_replay_of_the_recovered_log()
    {
        var schedule = ForSingleServer(EntryBytes);
        schedule.OnRecovered(new LogIndex(10), snapshotLength: EntryBytes, 8 * EntryBytes, last: new LogIndex(18));
        schedule.OnApplied(new LogIndex(17));
        Assert.False(schedule.IsDue);

        schedule.OnApplied(new LogIndex(18));
        Assert.True(schedule.IsDue);
    }

    [Fact]
    public void Restart_before_the_first_snapshot_preserves_the_schedule()
    {
        var schedule = new SnapshotSchedule(9 * EntryBytes, new ReplicaId(1), Roster.Configured(3).Ordinals, new SettableClock());
        schedule.OnRecovered(LogIndex.Zero, snapshotLength: null, 5 * EntryBytes);

        AssertDueAfter(1, schedule);
    }

    [Theory]
    [InlineData(0, 1, 6)] // The ordinal after the sender's.
    [InlineData(0, 2, 12)]
    [InlineData(2, 0, 6)]
    [InlineData(1, 0, 12)]
    public void Installed_snapshot_staggers_the_schedule_relative_to_the_sender(byte sender, byte receiver, int entries)
    {
        var schedule = new SnapshotSchedule(EntryBytes, new ReplicaId(receiver), Roster.Configured(3).Ordinals, new SettableClock());
        schedule.OnInstalled(length: 18 * EntryBytes, new ReplicaId(sender));

        AssertDueAfter(entries, schedule);
    }

    [Fact]
    public void Installing_during_a_running_snapshot_does_not_delay_the_next_one()
    {
        var schedule = ForSingleServer(9 * EntryBytes);
        Log(schedule, 9);
        schedule.OnStarted();
        schedule.OnInstalled(length: 1, new ReplicaId(0));
        schedule.OnTaken(length: 1);

        Log(schedule, 9);
        Assert.True(schedule.IsDue);
    }

    private static SnapshotSchedule ForSingleServer(long bytesMin, SettableClock? clock = null) =>
        new(bytesMin, new ReplicaId(0), Roster.Configured(1).Ordinals, clock ?? new SettableClock());

    private void AssertDueAfter(int entries, SnapshotSchedule schedule)
    {
        Log(schedule, entries - 1);
        Assert.False(schedule.IsDue);
        Log(schedule, 1);
        Assert.True(schedule.IsDue);
    }

    private static void Take(SnapshotSchedule schedule, long length)
    {
        schedule.OnStarted();
        schedule.OnTaken(length);
    }

    private void Log(SnapshotSchedule schedule, int entries)
    {
        foreach (var entry in Entries(entries))
            schedule.Count([new DurableRecord { Kind = DurableRecordKind.Append, Ticket = 1, Entry = entry }], workDone: 0);
        schedule.OnApplied(_applied += entries);
    }

    private static Entry[] Entries(int count)
    {
        var epoch = new Epoch(1, 0, 1);
        var payload = new byte[EntryBytes - EntryCodec.HeaderBytes];
        return
        [
            .. Enumerable.Range(1, count)
                .Select(index => new Entry(new LogPosition(epoch, new LogIndex(index)), 0, EntryKind.Requests, payload)),
        ];
    }
}
