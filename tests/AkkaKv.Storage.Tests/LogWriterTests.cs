using System.Collections.Concurrent;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Tests;

public sealed class LogWriterTests
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(30);

    private readonly SimulatedFileSystem _disk = new();
    private readonly Listener _listener = new();
    private long _ticket;

    [Fact]
    public void Queued_records_become_durable_in_order()
    {
        using (var storage = Records.Open(_disk))
        using (var writer = new LogWriter(storage, _listener))
        {
            for (var index = 1; index <= 2_000; index++) writer.Enqueue([Ticketed(Records.Append(1, index))]);
            _listener.WaitForTicket(2_000);
            var counters = writer.Counters;
            Assert.Equal(2_000, counters.Records);
            Assert.InRange(counters.Syncs, 1, 2_000);
        }

        Assert.Equal(_listener.Tickets.Order(), _listener.Tickets);
        _disk.LosePower(PowerLoss.LosesAll);
        using var again = Records.Open(_disk);
        Assert.Equal(2_000, again.Entries.Count());
    }

    [Fact]
    public void A_ticket_is_reported_after_its_sync_and_a_hanging_sync_meanwhile()
    {
        using var storage = Records.Open(_disk);
        using var hold = new ManualResetEventSlim();
        using var reached = new ManualResetEventSlim();
        _disk.Inject = operation =>
        {
            if (operation.Call != FileCall.Sync) return default;
            reached.Set();
            hold.Wait(TestTimeout);
            return default;
        };
        using var writer = new LogWriter(storage, _listener);
        writer.Enqueue([Ticketed(Records.Promise(3))]);
        Assert.True(reached.Wait(TestTimeout));
        var hanging = Assert.IsType<DiskReport.Hanging>(_listener.WaitForReport());
        Assert.True(writer.BlockedFor >= hanging.Duration);
        Assert.Empty(_listener.Tickets);
        hold.Set();
        _listener.WaitForTicket(1);
        Assert.IsType<DiskReport.Completed>(_listener.WaitForReport());
    }

    [Fact]
    public void A_cleanup_that_has_no_descriptor_to_list_the_directory_is_left_to_the_next()
    {
        using var storage = Records.Open(_disk);
        using var listings = new SemaphoreSlim(0);
        var attempts = 0;
        _disk.Inject = operation =>
        {
            if (operation.Call != FileCall.List) return default;
            listings.Release();
            return Interlocked.Increment(ref attempts) == 1
                ? throw new StorageFailureException(OsFileSystem.ListOperation, _disk.Root, NativeFile.TooManyFiles)
                : default;
        };
        using var writer = new LogWriter(storage, _listener);
        Assert.True(listings.Wait(TestTimeout));

        writer.Enqueue([Ticketed(Records.Promise(3))]);

        Assert.True(listings.Wait(TestTimeout));
        _listener.WaitForTicket(1);
    }

    [Fact]
    public void A_failed_sync_is_reported_and_nothing_after_it_is_acknowledged()
    {
        using var storage = Records.Open(_disk);
        using var writer = new LogWriter(storage, _listener);
        _disk.Inject = operation => operation.Call == FileCall.Sync ? new FileFault(FaultKind.Error, SimulatedFileSystem.IoError) : default;
        writer.Enqueue([Ticketed(Records.Promise(3))]);
        Assert.IsType<StorageFailureException>(_listener.WaitForFailure());
        _disk.Inject = null;
        writer.Enqueue([Ticketed(Records.Promise(4))]);
        writer.Dispose();
        Assert.Empty(_listener.Tickets);
    }

    [Fact]
    public void Entries_wait_while_the_disk_is_full_and_resume_when_space_is_freed()
    {
        using var storage = Records.Open(_disk);
        _disk.CapacityBytes = 20 * 1024;
        using var writer = new LogWriter(storage, _listener);
        for (var index = 1; index <= 200; index++) writer.Enqueue([Ticketed(Records.Append(1, index))]);
        _listener.WaitForDiskSpace(DiskRoom.None);
        _disk.CapacityBytes = long.MaxValue;
        _listener.WaitForDiskSpace(DiskRoom.Enough);
        _listener.WaitForTicket(200);
    }

    [Fact]
    public void Truncating_waiting_entries_unblocks_a_promise_on_a_full_disk()
    {
        using var storage = Records.Open(_disk);
        _disk.CapacityBytes = 20 * 1024;
        using var writer = new LogWriter(storage, _listener);
        for (var index = 1; index <= 200; index++) writer.Enqueue([Ticketed(Records.Append(1, index))]);
        _listener.WaitForDiskSpace(DiskRoom.None);
        writer.Enqueue([Ticketed(Records.Truncate(storage.Log.Last.Value + 1)), Ticketed(Records.Promise(9))]);
        _listener.WaitForTicket(202);
        Assert.Equal(Records.Epoch(9), storage.Log.Promised);
    }

    [Fact]
    public void A_checkpoint_waits_for_the_entries_before_it_and_drops_the_log()
    {
        using var storage = Records.Open(_disk);
        using (var writer = new LogWriter(storage, _listener))
        {
            storage.WriteSnapshot(Records.At(1, 180));
            writer.Checkpoint(Records.At(1, 180));
            for (var index = 1; index <= 200; index++) writer.Enqueue([Ticketed(Records.Append(1, index))]);
            Assert.Equal(Records.At(1, 180), _listener.WaitForCheckpoint());
        }

        Assert.Equal(Records.At(1, 180), storage.Log.Base);
        Assert.True(storage.Log.Read(new LogIndex(1), 100) is []);
    }

    [Fact]
    public void Snapshot_ahead_of_a_log_that_waits_for_space_replaces_the_log()
    {
        using (var storage = Records.Open(_disk))
        {
            storage.WriteAll(Records.Appends(1, 1, 100));
            storage.WriteSnapshot(Records.At(1, 240));
            _disk.CapacityBytes = _disk.UsedBytes;
            using var writer = new LogWriter(storage, _listener);
            for (var index = 101; index <= 250; index++) writer.Enqueue([Ticketed(Records.Append(1, index))]);
            _listener.WaitForDiskSpace(DiskRoom.None);

            writer.Checkpoint(Records.At(1, 240));
            Assert.Equal(Records.At(1, 240), _listener.WaitForCheckpoint());
            _listener.WaitForTicket(150);
        }

        using var again = Records.Open(_disk);
        Assert.Equal(Records.At(1, 240), again.Log.Base);
        Assert.Equal(Enumerable.Range(241, 10), again.Entries.Select(static entry => (int)entry.Index.Value));
    }

    [Fact]
    public void Data_that_grows_after_the_last_write_is_noticed()
    {
        using var storage = Records.Open(_disk);
        _disk.CapacityBytes = _disk.UsedBytes + 500_000;
        using var writer = new LogWriter(storage, _listener);
        Assert.True(SpinWait.SpinUntil(() => !storage.Budget.IsUpdateDue, TimeSpan.FromSeconds(30)));

        writer.SetStateSize(Core.State.StateSize.Dirty(300_000), LogIndex.Zero);

        _listener.WaitForDiskSpace(DiskRoom.Short);
    }

    [Fact]
    public void Checkpoint_on_a_full_disk_is_retried()
    {
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Appends(1, 1, 20));
        storage.WriteSnapshot(Records.At(1, 20));
        _disk.CapacityBytes = 0;
        for (var round = 1UL; storage.Log.Write([Records.Promise(round)]) > 0; round++)
        {
        }

        using var writer = new LogWriter(storage, _listener);
        writer.Checkpoint(Records.At(1, 20));
        _listener.WaitForDiskSpace(DiskRoom.Short);
        _disk.CapacityBytes = long.MaxValue;
        Assert.Equal(Records.At(1, 20), _listener.WaitForCheckpoint());
    }

    [Fact]
    public void Checkpoint_waits_until_conflicting_entries_are_replaced()
    {
        using var hold = new ManualResetEventSlim();
        using var reached = new ManualResetEventSlim();
        using (var storage = Records.Open(_disk))
        using (var writer = new LogWriter(storage, _listener))
        {
            writer.Enqueue([.. Records.Appends(1, 1, 20).Select(Ticketed)]);
            _listener.WaitForTicket(20);
            storage.WriteSnapshot(Records.At(3, 19));
            _disk.Inject = operation =>
            {
                if (operation.Call != FileCall.Sync) return default;
                reached.Set();
                hold.Wait(TestTimeout);
                return default;
            };
            writer.Enqueue([Ticketed(Records.Promise(3))]);
            Assert.True(reached.Wait(TestTimeout));

            // While the writer is blocked, the replica replaces entry 19 and takes a snapshot that ends with the new entry.
            writer.Enqueue([Ticketed(Records.Truncate(19)), Ticketed(Records.Append(3, 19))]);
            writer.Checkpoint(Records.At(3, 19));
            hold.Set();
            Assert.Equal(Records.At(3, 19), _listener.WaitForCheckpoint());
            _listener.WaitForTicket(23);
        }

        _disk.Inject = null;
        _disk.Kill();
        using var again = Records.Open(_disk);
        Assert.Equal(Records.At(3, 19), again.Log.Base);
        Assert.Empty(again.Entries);
    }

    [Fact]
    public void Entries_can_be_read_while_they_are_truncated_and_replaced()
    {
        using var storage = ReplicaStorage.Open(_disk, Records.Options with { PrepareInBackground = true });
        using var writer = new LogWriter(storage, _listener);
        var failure = new ConcurrentQueue<Exception>();
        using var stop = new CancellationTokenSource();
        var reader = new Thread(() =>
        {
            try
            {
                while (!stop.IsCancellationRequested)
                    foreach (var entry in storage.Log.Read(new LogIndex(1), 1 << 20)) Assert.NotEmpty(entry.Payload.ToArray());
            }
            catch (Exception exception)
            {
                failure.Enqueue(exception);
            }
        });
        reader.Start();
        for (var round = 1UL; round <= 100; round++)
        {
            var first = 1 + ((long)round * 5);
            if (round == 1) writer.Enqueue([.. Records.Appends(1, 1, first - 1).Select(Ticketed)]);
            writer.Enqueue([.. Records.Appends(round, first, first + 20).Select(Ticketed), Ticketed(Records.Truncate(first + 5))]);
        }

        _listener.WaitForTicket(_ticket);
        stop.Cancel();
        reader.Join();
        Assert.Empty(failure);
    }

    private DurableRecord Ticketed(DurableRecord record) => record with { Ticket = ++_ticket };

    private sealed class Listener : ILogWriterListener
    {
        private readonly BlockingCollection<DiskRoom> _diskSpace = [];
        private readonly BlockingCollection<LogPosition> _checkpoints = [];
        private readonly BlockingCollection<Exception> _failures = [];
        private readonly BlockingCollection<DiskReport> _reports = [];
        private readonly List<long> _tickets = [];

        public IReadOnlyList<long> Tickets
        {
            get
            {
                lock (_tickets) return [.. _tickets];
            }
        }

        public void OnPersisted(long ticket)
        {
            lock (_tickets)
            {
                _tickets.Add(ticket);
                Monitor.PulseAll(_tickets);
            }
        }

        public void OnCheckpoint(LogPosition position) => _checkpoints.Add(position);

        public void OnDiskSpaceChanged(DiskRoom space) => _diskSpace.Add(space);

        public void OnDiskReport(DiskReport report) => _reports.Add(report);

        public void OnFailed(Exception failure) => _failures.Add(failure);

        public void WaitForTicket(long ticket)
        {
            lock (_tickets)
                while (_tickets is not [.., var last] || last < ticket) Assert.True(Monitor.Wait(_tickets, TestTimeout));
        }

        public void WaitForDiskSpace(DiskRoom space)
        {
            while (Wait(_diskSpace) != space)
            {
            }
        }

        public LogPosition WaitForCheckpoint() => Wait(_checkpoints);

        public DiskReport WaitForReport() => Wait(_reports);

        public Exception WaitForFailure() => Wait(_failures);

        private static T Wait<T>(BlockingCollection<T> reports)
        {
            Assert.True(reports.TryTake(out var report, TestTimeout));
            return report;
        }
    }
}
