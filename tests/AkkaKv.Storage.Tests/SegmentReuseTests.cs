using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Tests;

/// <summary>
/// Old segments become new ones without being zero-filled. A segment holds two entries in these tests: segment 2 holds entries 3 and 4,
/// and is reused as segment 4, which starts with entry 7.
/// </summary>
public sealed class SegmentReuseTests
{
    private const int EntryBytes = 6_000;
    private const int BatchBytes = 6_144;
    private const int SecondBatchOffset = LogFormat.BlockBytes + BatchBytes;
    private const int PayloadOffset = LogFormat.BatchHeaderBytes + LogFormat.RecordHeaderBytes + EntryCodec.HeaderBytes;
    private const string Reused = "log-0000000000000007.wal";

    private readonly SimulatedFileSystem _disk = new();

    [Fact]
    public void Steady_log_creates_no_segments_and_spares_are_part_of_the_reserve()
    {
        using var storage = OpenWithSpare();
        var (created, used) = (0, 0L);
        _disk.Inject = operation =>
        {
            if (operation.Call == FileCall.Create && operation.Name.StartsWith("log", StringComparison.Ordinal)) created++;
            return default;
        };
        for (var index = 7; index < 47; index += 2)
        {
            Append(storage, index, index + 1);
            storage.TakeSnapshot(index + 1);
            if (index > 7) Assert.Equal(used, _disk.UsedBytes);
            used = _disk.UsedBytes;
        }

        Assert.Equal((0, 20), (created, _disk.ReusedSegments));
        Assert.InRange(used, 0, 3 * Records.Options.SegmentBytes + 1_000);
    }

    [Fact]
    public void Old_batches_are_not_recovered_and_a_torn_write_over_them_is_discarded()
    {
        using (var storage = OpenWithSpare()) Append(storage, 7, 7);
        var before = _disk.Content(Reused);
        Assert.True(BatchHeader.MayStartWith(before.AsSpan(SecondBatchOffset)), "An old batch must follow the last one.");
        var complete = _disk.Copy();
        using (var storage = Records.Open(complete)) Assert.Equal(7, storage.Log.Last.Value);

        var other = new SimulatedFileSystem();
        using (var storage = OpenWithSpare(other)) Append(storage, 7, 8);
        var after = other.Content(Reused);
        for (var lost = SecondBatchOffset; lost < SecondBatchOffset + BatchBytes; lost += LogFormat.BlockBytes)
        {
            var (torn, content) = (_disk.Copy(), after.ToArray());
            before.AsSpan(lost, LogFormat.BlockBytes).CopyTo(content.AsSpan(lost));
            torn.Put(Reused, content);
            using var storage = Records.Open(torn);
            Assert.Equal(7, storage.Log.Last.Value);
        }
    }

    [Fact]
    public void Recovery_reads_the_old_batches_in_large_chunks()
    {
        const int SegmentBytes = 4 * FileWindow.ChunkBytes;
        var options = Records.Options with { SegmentBytes = SegmentBytes };
        var payload = new byte[SegmentBytes / 5];
        Array.Fill(payload, (byte)1);
        using (var storage = ReplicaStorage.Open(_disk, options))
        {
            for (var index = 1; _disk.ReusedSegments == 0; index++)
            {
                storage.WriteAll(Records.Append(1, index) with { Entry = new Entry(Records.At(1, index), 0, EntryKind.Requests, payload) });
                if (_disk.ReusedSegments == 0) storage.TakeSnapshot(index);
            }
        }

        var reads = 0;
        _disk.Inject = operation =>
        {
            if (operation.Call == FileCall.Read) reads++;
            return default;
        };
        ReplicaStorage.Open(_disk, options).Dispose();

        Assert.InRange(reads, 1, 60);
    }

    [Fact]
    public void Durable_block_that_has_its_old_content_again_is_refused()
    {
        byte[] old;
        using (var storage = OpenWithSpare())
        {
            old = _disk.Content(FileNames.Spare(2));
            Append(storage, 7, 8);
            storage.Log.MarkDurable();
        }

        for (var lost = 0; lost < SecondBatchOffset + BatchBytes; lost += LogFormat.BlockBytes)
        {
            var (damaged, content) = (_disk.Copy(), _disk.Content(Reused));
            old.AsSpan(lost, LogFormat.BlockBytes).CopyTo(content.AsSpan(lost));
            damaged.Put(Reused, content);
            Assert.Throws<DamagedDataException>(() => Records.Open(damaged));
        }
    }

    [Fact]
    public void Segment_with_a_value_that_imitates_a_later_batch_is_not_reused()
    {
        const int Offset = SecondBatchOffset + LogFormat.BlockBytes;
        var imitation = new byte[LogFormat.BatchHeaderBytes];
        var seed = LogFormat.Seed(LogFormat.Seed(Records.Storage, segment: 4), Offset);
        new BatchHeader(Sequence: 99, new LogAddress(4, Offset), 0, 0, 0, 0).Write(seed, imitation);
        var value = new byte[EntryBytes];
        imitation.CopyTo(value, LogFormat.BlockBytes - PayloadOffset);

        using (var storage = OpenWithSpare(fourth: value)) Append(storage, 7, 7);

        Assert.Equal(0, _disk.ReusedSegments);
        var content = _disk.Content(Reused);
        using (var storage = Records.Open(_disk.Copy())) Assert.Equal(7, storage.Log.Last.Value);

        // The imitation would have stopped the server from starting.
        imitation.CopyTo(content, Offset);
        _disk.Put(Reused, content);
        Assert.Throws<DamagedDataException>(() => Records.Open(_disk));
    }

    /// <summary>The longer payload is written from its own memory. Its last two bytes start a block.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(600)]
    public void Imitation_is_noticed_in_every_block_of_a_payload(int blocks)
    {
        using var file = _disk.Create("segment");
        var length = (blocks * LogFormat.BlockBytes) - PayloadOffset + 2;
        bool HasImitation(int at, ReadOnlySpan<byte> bytes)
        {
            var (builder, payload) = (new BatchBuilder(), new byte[length]);
            bytes.CopyTo(payload.AsSpan(at));
            builder.Begin(segmentSeed: 1, offset: LogFormat.BlockBytes);
            builder.Add(Records.Append(1, 1) with { Entry = new Entry(Records.At(1, 1), 0, EntryKind.Requests, payload) });
            builder.Write(file, long.MaxValue, sequence: 1, default, chain: 0, out _);
            return builder.HasImitation;
        }

        foreach (var block in (int[])[1, blocks - 1])
        {
            Assert.True(HasImitation((block * LogFormat.BlockBytes) - PayloadOffset, "AKLB"u8));
            Assert.False(HasImitation((block * LogFormat.BlockBytes) - PayloadOffset + 1, "AKLB"u8));
        }

        Assert.Equal(blocks == 600, HasImitation(length - 2, "AK"u8));
    }

    [Fact]
    public void Torn_header_after_a_reused_segment_is_not_damage()
    {
        using (var storage = OpenWithSpare())
        {
            Append(storage, 7, 7);
            _disk.Inject = operation =>
                operation is { Call: FileCall.Write, Name: FileNames.NextSegment } ? new FileFault(FaultKind.CrashBefore) : default;
            Assert.Throws<SimulatedCrashException>(() => storage.WriteAll(Records.Append(1, 8, 10_000)));
        }

        _disk.Inject = null;
        _disk.LosePower(PowerLoss.LosesAll);
        _disk.FlipBit(FileNames.NextSegment, 0);
        using var again = Records.Open(_disk);
        Assert.Equal(7, again.Log.Last.Value);
    }

    [Fact]
    public void Read_that_overlaps_the_reuse_of_its_segment_ends_without_an_error()
    {
        using var storage = Records.Open(_disk);
        Append(storage, 1, 6);
        var (index, name) = (new EntryIndex(), FileNames.Segment(new LogIndex(3)));
        index.Append(new LogIndex(3), segment: 2, LogFormat.BlockBytes, LogFormat.BlockBytes + LogFormat.BatchHeaderBytes);
        using var file = _disk.Open(name);
        var found = new Queue<LogSegment?>([new(2, file, file.Length, new LogIndex(2), LogFormat.Seed(Records.Storage, 2)), null]);
        storage.TakeSnapshot(6);
        Append(storage, 7, 7);

        Assert.Empty(new LogReader(_disk, index, _ => found.Dequeue()).Read(new LogIndex(3), EntryBytes));
        Assert.Empty(found);
    }

    [Fact]
    public void Snapshot_takes_the_space_of_the_spares_on_a_full_disk()
    {
        using var storage = OpenWithSpare();
        var reserved = _disk.UsedBytes - storage.Log.Summary.Bytes - 1_000;
        _disk.CapacityBytes = _disk.UsedBytes;
        storage.WriteSnapshot(Records.At(2, 9), (int)reserved, received: true);
        Assert.DoesNotContain(_disk.Names, FileNames.IsSpare);
    }

    /// <summary>Segment 3, which starts with entry 5, becomes a spare after segment 2 has been reused.</summary>
    [Theory]
    [InlineData("spare-0000000000000002.tmp")]
    [InlineData("log-0000000000000005.wal")]
    public void Old_segment_is_deleted_if_the_disk_is_too_full_to_rename_it(string name)
    {
        using var storage = OpenWithSpare();
        Assert.Contains(name, _disk.Names);
        _disk.Inject = operation =>
            operation.Call == FileCall.Rename && operation.Name == name ? new(FaultKind.Error, SimulatedFileSystem.NoSpace) : default;

        Append(storage, 7, 8);
        storage.TakeSnapshot(8);

        Assert.Equal(8, storage.Log.Last.Value);
        Assert.DoesNotContain(name, _disk.Names);
    }

    [Fact]
    public void Reserve_makes_room_for_creating_a_file()
    {
        using var storage = OpenWithSpare();
        long? fullAt = null;
        _disk.Inject = operation => operation.Call == FileCall.Create && _disk.UsedBytes >= (fullAt ??= _disk.UsedBytes)
            ? new(FaultKind.Error, SimulatedFileSystem.NoSpace)
            : default;

        storage.TakeSnapshot(6);
        fullAt = null;
        using var dataFile = storage.Snapshots.DataFiles.CreateTemporary();

        Assert.Equal(6, storage.Log.Base.Index.Value);
        Assert.Contains(dataFile.Name, _disk.Names);
    }

    [Theory]
    [InlineData(FileNames.ReusedSegment)]
    [InlineData("snapshot")]
    public void Reserve_makes_room_for_the_name_of_a_new_segment_or_snapshot(string prefix)
    {
        using var storage = OpenWithSpare();
        long? fullAt = null;
        _disk.Inject = operation => operation.Call == FileCall.Rename && operation.Name.StartsWith(prefix, StringComparison.Ordinal)
            && _disk.UsedBytes >= (fullAt ??= _disk.UsedBytes) ? new(FaultKind.Error, SimulatedFileSystem.NoSpace) : default;

        Append(storage, 7, 8);
        storage.TakeSnapshot(8);

        Assert.NotNull(fullAt);
        Assert.Equal((8, 8), (storage.Log.Last.Value, storage.Log.Base.Index.Value));
    }

    [Fact]
    public void Spares_of_an_earlier_run_are_not_reused_and_their_space_stays_reserved()
    {
        OpenWithSpare().Dispose();
        var used = _disk.UsedBytes;
        using var storage = Records.Open(_disk);
        Assert.DoesNotContain(_disk.Names, FileNames.IsSpare);
        Assert.Equal(used, _disk.UsedBytes);
    }

    [Fact]
    public void Spares_are_limited_by_the_size_of_the_data()
    {
        using var storage = Records.Open(_disk);
        storage.SetState(3 * Records.Options.SegmentBytes);
        Append(storage, 1, 30);
        storage.TakeSnapshot(30);
        Assert.Equal(5, _disk.Names.Count(FileNames.IsSpare));

        storage.SetState(0);
        storage.CleanUp();
        Assert.Equal(2, _disk.Names.Count(FileNames.IsSpare));
    }

    private static void Append(ReplicaStorage storage, int first, int last)
    {
        for (var index = first; index <= last; index++) storage.WriteAll(Records.Append(1, index, EntryBytes));
    }

    /// <summary>Writes six entries, and a snapshot that frees the first two segments. The first segment is never reused.</summary>
    /// <param name="fourth">The payload of entry 4.</param>
    private ReplicaStorage OpenWithSpare(SimulatedFileSystem? disk = null, byte[]? fourth = null)
    {
        var storage = Records.Open(disk ?? _disk);
        Append(storage, 1, 3);
        var record = Records.Append(1, 4, EntryBytes);
        storage.WriteAll(fourth is null ? record : record with { Entry = new Entry(Records.At(1, 4), 1004, EntryKind.Requests, fourth) });
        Append(storage, 5, 6);
        storage.TakeSnapshot(6);
        return storage;
    }
}
