using System.Globalization;
using AkkaKv.Core;

namespace AkkaKv.Storage.Tests;

public sealed class WriteAheadLogTests
{
    private readonly SimulatedFileSystem _disk = new();

    [Fact]
    public void A_promise_is_on_disk_when_the_write_returns()
    {
        var storage = Records.Open(_disk);
        storage.WriteAll(Records.Promise(5));
        _disk.LosePower(PowerLoss.LosesAll);
        using var again = Records.Open(_disk);
        Assert.Equal(Records.Epoch(5), again.Log.Promised);
    }

    [Fact]
    public void Each_start_is_counted()
    {
        for (var start = 1; start <= 60; start++)
        {
            using var storage = Records.Open(_disk);
            Assert.Equal(start, storage.Log.Incarnation);
            _disk.LosePower(PowerLoss.LosesAll);
        }
    }

    [Fact]
    public void Read_returns_the_entry_that_replaced_a_truncated_one()
    {
        using (var storage = Records.Open(_disk))
        {
            storage.WriteAll([.. Records.Appends(1, 1, 6), Records.Truncate(4), .. Records.Appends(2, 4, 5)]);
            CheckRead(storage);
        }

        using var again = Records.Open(_disk);
        CheckRead(again);

        static void CheckRead(ReplicaStorage storage) => Assert.Equal(
            ["e1.1.0007/1", "e1.1.0007/2", "e1.1.0007/3", "e2.1.0007/4", "e2.1.0007/5"],
            storage.Log.Read(new LogIndex(1), 1 << 20).Select(entry => entry.Position.ToString()));
    }

    [Fact]
    public void Old_entries_are_read_across_segments_in_chunks()
    {
        using (var storage = Records.Open(_disk))
            for (var first = 1; first <= 200; first += 5) storage.WriteAll(Records.Appends(1, first, first + 4));

        using var again = Records.Open(_disk);
        Assert.True(again.Log.Summary.Segments > 2);
        var next = LogIndex.Zero.Next;
        while (next.Value <= 200)
        {
            var entries = again.Log.Read(next, 3_000);
            Assert.InRange(entries.Count, 1, 22);
            foreach (var entry in entries)
            {
                Assert.Equal(Records.Append(1, next.Value).Entry!.Payload.ToArray(), entry.Payload.ToArray());
                Assert.Equal(next, entry.Index);
                next = next.Next;
            }
        }

        Assert.Empty(again.Log.Read(next, 3_000));
    }

    [Fact]
    public void Segments_are_named_after_their_first_entry()
    {
        using var storage = Records.Open(_disk);
        for (var first = 1; first <= 200; first += 5) storage.WriteAll(Records.Appends(1, first, first + 4));
        var names = Segments();
        Assert.True(names.Count > 2);
        foreach (var name in names)
        {
            var content = _disk.Content(name);
            var first = long.Parse(name[4..^4], CultureInfo.InvariantCulture);
            var payload = Records.Append(1, first).Entry!.Payload.Span;
            Assert.InRange(content.AsSpan().IndexOf(payload), 512, 1535);
        }
    }

    /// <summary>Writes three segments of two 6,000-byte entries each. A new leader then truncates the log and appends.</summary>
    [Theory]
    [InlineData(6, "1 3 5")]
    [InlineData(5, "1 3 5")]
    [InlineData(4, "1 3 4")]
    [InlineData(3, "1 3")]
    [InlineData(2, "1 2")]
    [InlineData(1, "1")]
    public void Entry_below_the_first_index_of_the_segment_supersedes_truncated_segments(int from, string expected)
    {
        using (var storage = Records.Open(_disk))
        {
            for (var index = 1; index <= 6; index++) storage.WriteAll(Records.Append(1, index, 6_000));
            Assert.Equal("1 3 5", FirstEntries());
            storage.WriteAll(Records.Promise(2), Records.Truncate(from), Records.Append(2, from), Records.Append(2, from + 1));
            Assert.Equal(expected, FirstEntries());
            Assert.Equal(storage.Log.Summary.Segments, Segments().Count);
        }

        _disk.LosePower(PowerLoss.LosesAll);
        using var again = Records.Open(_disk);
        Assert.Equal(expected, FirstEntries());
        Assert.Equal(Records.Epoch(2), again.Log.Promised);
        Assert.Equal(
            Enumerable.Range(1, from + 1).Select(index => Records.At(index < from ? 1UL : 2UL, index)),
            again.Log.Read(new LogIndex(1), 1 << 20).Select(entry => entry.Position));
    }

    [Fact]
    public void Truncation_across_segments_succeeds_on_a_full_disk_while_entries_wait()
    {
        using (var storage = Records.Open(_disk))
        {
            for (var index = 1; index <= 6; index++) storage.WriteAll(Records.Append(1, index, 6_000));
            _disk.CapacityBytes = 0;
            Assert.Equal(2, storage.Log.Write([Records.Promise(2), Records.Truncate(2), Records.Append(2, 2)]));
            Assert.Equal(0, storage.Log.Write([Records.Append(2, 2)]));
            Assert.Equal(1, storage.Log.Write([Records.Promise(3), Records.Append(2, 2)]));
            _disk.CapacityBytes = long.MaxValue;
            storage.WriteAll(Records.Append(3, 2));
            Assert.Equal("1 2", FirstEntries());
        }

        using var again = Records.Open(_disk);
        Assert.Equal(Records.Epoch(3), again.Log.Promised);
        Assert.Equal([Records.At(1, 1), Records.At(3, 2)], again.Entries.Select(entry => entry.Position));
    }

    [Fact]
    public void Recovery_renames_a_segment_whose_rename_was_lost()
    {
        using (var storage = Records.Open(_disk))
        {
            for (var index = 1; index <= 3; index++) storage.WriteAll(Records.Append(1, index, 6_000));
            Assert.Equal("1 3", FirstEntries());
        }

        _disk.LosePower(PowerLoss.LosesAll);
        Assert.Contains("log-next.wal", _disk.Names);
        using var again = Records.Open(_disk);
        Assert.Equal("1 3", FirstEntries());
        Assert.Equal(3, again.Entries.Count());
    }

    /// <summary>An empty payload is ordinary. Any other in these tests is malformed, and therefore notable.</summary>
    [Fact]
    public void Startup_reads_only_the_first_entry_the_notable_ones_and_the_end_of_the_log_again()
    {
        using (var storage = Records.Open(_disk))
        {
            storage.WriteAll([.. Records.Appends(1, 1, 499, 0), Records.Append(1, 500), .. Records.Appends(1, 501, 999, 0)]);
            storage.WriteAll([Records.Append(1, 1_000), Records.Truncate(900), .. Records.Appends(2, 900, 2_000, 0)]);
            storage.WriteSnapshot(Records.At(1, 100));
            Assert.True(storage.Log.TryCheckpoint(Records.At(1, 100)));
        }

        using var again = Records.Open(_disk);
        var recovered = again.Load(_ => new(Records.Cluster), tailBytes: 1);
        Assert.Equal([101, 500, 900, 2_000], recovered.Entries.Select(entry => entry.Index.Value));
        Assert.InRange(recovered.OmittedBytes, 1_500 * 50, 2_100 * 60);

        var end = again.Load(_ => new(Records.Cluster), tailBytes: 30_000).Entries.Select(entry => entry.Index.Value).TakeLast(200);
        Assert.Equal(Enumerable.Sequence(1_801L, 2_000, 1), end);
    }

    [Fact]
    public void Corrupt_entry_is_never_returned()
    {
        using var storage = Records.Open(_disk);
        storage.WriteAll(Records.Appends(1, 1, 3));
        var content = _disk.Content("log-0000000000000001.wal");
        using var file = _disk.Open("log-0000000000000001.wal");
        var offset = Array.FindLastIndex(content, b => b != 0);
        file.Write(offset, [(byte)~content[offset]]);
        Assert.Throws<DamagedDataException>(() => storage.Log.Read(new LogIndex(1), 1 << 20));
    }

    [Fact]
    public void Only_segments_covered_by_a_snapshot_are_dropped()
    {
        using (var storage = Records.Open(_disk))
        {
            for (var first = 1; first <= 200; first += 5) storage.WriteAll(Records.Appends(1, first, first + 4));
            var segments = storage.Log.Summary.Segments;
            storage.WriteSnapshot(Records.At(1, 150));
            Assert.True(storage.Log.TryCheckpoint(Records.At(1, 150)));
            storage.CleanUp();
            Assert.InRange(storage.Log.Summary.Segments, 1, segments - 1);
            Assert.Empty(storage.Log.Read(new LogIndex(1), 1000));
            Assert.Equal(new LogIndex(151), storage.Log.Read(new LogIndex(151), 1000)[0].Index);
        }

        using var again = Records.Open(_disk);
        Assert.Equal(Records.At(1, 150), again.Log.Base);
        Assert.Equal(Enumerable.Range(151, 50), again.Entries.Select(entry => (int)entry.Index.Value));
    }

    /// <summary>A marker is the cheapest write, so the writer looks up its segment often enough to overlap with a removal.</summary>
    [Fact]
    public async Task Writer_stays_in_the_last_segment_while_another_thread_drops_older_ones()
    {
        const int Entries = 1_000;
        for (var round = 0; round < 10; round++)
        {
            var disk = new SimulatedFileSystem();
            using var storage = Records.Open(disk);
            for (var index = 1; index <= Entries; index++) storage.WriteAll(Records.Append(1, index, 6_000));
            storage.WriteSnapshot(Records.At(1, Entries));
            Assert.True(storage.Log.TryCheckpoint(Records.At(1, Entries)));
            var written = new HashSet<string>();
            disk.Inject = operation =>
            {
                if (operation.Call == FileCall.Write) written.Add(operation.Name);
                return default;
            };

            // The files are kept, because deleting them would make the threads take turns at the lock of the simulated disk.
            var dropping = Task.Factory.StartNew(
                () => storage.Log.DropThrough(new LogIndex(Entries), pause: null, tryKeep: static _ => true),
                CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            do storage.Log.MarkDurable();
            while (!dropping.IsCompleted);
            await dropping;

            Assert.Equal(["log-0000000000000999.wal"], written);
        }
    }

    [Fact]
    public void A_received_snapshot_replaces_the_log_and_keeps_the_promise()
    {
        using (var storage = Records.Open(_disk))
        {
            storage.WriteAll([Records.Promise(4), .. Records.Appends(1, 1, 10)]);
            storage.WriteSnapshot(Records.At(3, 7), received: true);
            storage.WriteAll([Records.Restart(Records.At(3, 7)), Records.Append(3, 8)]);
            storage.CleanUp();
        }

        using var again = Records.Open(_disk);
        Assert.Equal(Records.At(3, 7), again.Log.Base);
        Assert.Equal(Records.Epoch(4), again.Log.Promised);
        Assert.Equal([Records.At(3, 8)], again.Entries.Select(entry => entry.Position));
    }

    [Fact]
    public void Snapshot_without_a_log_record_is_deleted_at_startup()
    {
        using (var storage = Records.Open(_disk))
        {
            storage.WriteAll(Records.Appends(1, 1, 10));
            storage.WriteSnapshot(Records.At(3, 20), received: true);
        }

        using var again = Records.Open(_disk);
        Assert.Equal(LogPosition.Start, again.Log.Base);
        Assert.Equal(10, again.Entries.Count());
        Assert.DoesNotContain(_disk.Names, name => name.StartsWith("snapshot", StringComparison.Ordinal));
    }

    [Fact]
    public void Full_disk_refuses_entries_but_accepts_promises_and_truncations()
    {
        using (var storage = Records.Open(_disk))
        {
            _disk.CapacityBytes = 20 * 1024;
            var next = 1L;
            while (storage.Log.Write(Records.Appends(1, next, next)) == 1) next++;
            Assert.Equal(next - 1, storage.Log.Last.Value);
            Assert.Equal(0, storage.Log.Write(Records.Appends(1, next, next + 3)));
            Assert.Equal(1, storage.Log.Write([Records.Promise(2), .. Records.Appends(1, next, next + 3)]));

            // A later truncation cancels the waiting entries, and the promise between them is still written.
            Assert.Equal(4, storage.Log.Write(
                [.. Records.Appends(1, next, next + 1), Records.Promise(3), Records.Truncate(next)]));
            Assert.Equal(Records.Epoch(3), storage.Log.Promised);
            Assert.Equal(next - 1, storage.Log.Last.Value);

            _disk.CapacityBytes = long.MaxValue;
            Assert.Equal(4, storage.Log.Write(Records.Appends(3, next, next + 3)));
            Assert.Equal(next + 3, storage.Log.Last.Value);
        }

        using var again = Records.Open(_disk);
        Assert.Equal(Records.Epoch(3), again.Log.Promised);
    }

    [Fact]
    public void Failed_sync_prevents_further_writes()
    {
        using var storage = Records.Open(_disk);
        _disk.Inject = operation => operation.Call == FileCall.Sync ? new FileFault(FaultKind.Error, SimulatedFileSystem.IoError) : default;
        Assert.Throws<StorageFailureException>(() => storage.Log.Write([Records.Promise(2)]));
        _disk.Inject = null;
        Assert.Throws<InvariantException>(() => storage.Log.Write([Records.Promise(2)]));
    }

    [Fact]
    public void Recovery_rewrites_batches_left_in_the_page_cache_by_a_failed_sync()
    {
        var storage = Records.Open(_disk);
        _disk.Inject = operation => operation.Call == FileCall.Sync ? new FileFault(FaultKind.Error, SimulatedFileSystem.IoError) : default;
        Assert.Throws<StorageFailureException>(() => storage.Log.Write([Records.Promise(2)]));
        _disk.Inject = null;
        _disk.Kill();
        using (var again = Records.Open(_disk)) Assert.Equal(Records.Epoch(2), again.Log.Promised);
        _disk.LosePower(PowerLoss.LosesAll);
        using var third = Records.Open(_disk);
        Assert.Equal(Records.Epoch(2), third.Log.Promised);
    }

    /// <summary>The segments are larger than recovery's read buffer.</summary>
    [Fact]
    public void Large_segments_are_recovered_with_a_preallocated_next_segment()
    {
        var options = Records.Options with { SegmentBytes = 3 * 1024 * 1024, ReserveBytes = 64 * 1024, PrepareInBackground = true };
        using (var storage = ReplicaStorage.Open(_disk, options))
            for (var first = 1; first <= 60; first += 5) storage.WriteAll(Records.Appends(1, first, first + 4, 120_000));

        for (var start = 0; start < 3; start++)
        {
            using var again = ReplicaStorage.Open(_disk, options);
            Assert.Equal(60, again.Entries.Count());
            Assert.Equal(60, again.Log.Read(new LogIndex(1), int.MaxValue).Count);
        }
    }

    [Fact]
    public void Another_servers_data_is_refused()
    {
        Records.Open(_disk).Dispose();
        var refused = Assert.Throws<StorageRefusedException>(
            () => ReplicaStorage.Open(_disk, Records.Options with { Server = new ReplicaId(2) }));
        Assert.Contains("2 in id order, but this server has position 3", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Directory_cannot_be_opened_twice()
    {
        using var storage = Records.Open(_disk);
        Assert.Throws<StorageRefusedException>(() => Records.Open(_disk));
    }

    private List<string> Segments() =>
        [.. _disk.Names.Where(name => name.StartsWith("log-0", StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    private string FirstEntries() => string.Join(' ', Segments().Select(name => name[4..^4].TrimStart('0')));
}
