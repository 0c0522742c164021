using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

[Trait("Speed", "Slow")]
public sealed class SnapshotTests
{
    [Fact]
    public void Restored_state_behaves_like_the_original()
    {
        var log = Small();
        log.Run(writer => writer.Set(Bytes("large"), new byte[300_000]));
        log.Do("XGROUP", "CREATE", "stream", "group", "0", "MKSTREAM");
        for (var i = 0; i < 3_000; i++)
        {
            log.Do("SET", $"many{i}", $"many{i}", "PX", $"{1_000 + (i % 7)}");
            log.Do("HSET", "hash", $"field{i}", $"{i}");
            log.Do("ZADD", "sorted", $"{i % 100}", $"member{i}");
            if (i % 3 == 0) log.Do("HPEXPIRE", "hash", $"{900 + (i % 7)}", "FIELDS", "1", $"field{i}");
            log.Do("XADD", "stream", "*", "field", $"{i}");
            if (i % 2 == 0) log.Do("XREADGROUP", "GROUP", "group", $"{i % 7}", "COUNT", "1", "STREAMS", "stream", ">");
        }

        var bytes = Write(log.State);
        foreach (var chunkBytes in new[] { 1_000, 64 * 1024, bytes.Length })
        {
            var restored = new TestLog(Read(bytes, chunkBytes)) { Session = log.Session, Timestamp = log.Timestamp };
            Assert.Equal(log.State.Applied, restored.State.Applied);
            Assert.Equal(log.State.Timestamp, restored.State.Timestamp);
            Assert.Equal(log.State.Count, restored.State.Count);
            Assert.Equal(log.State.MemoryBytes, restored.State.MemoryBytes);
            Assert.Equal(log.State.Cluster, restored.State.Cluster);
            Assert.Equal(log.State.SoonestExpiry, restored.State.SoonestExpiry);
            Assert.Equal(log.State.Stores.Encode(), restored.State.Stores.Encode());
            Assert.Equal(Lines(log.State), Lines(restored.State));
            Assert.Equal((RequestOutcome.Repeated, "1"), restored.Request(log.Session, 1_000_000, 1, w => w.IncrementBy(Bytes("n"), 1)));
            Assert.Equal((RequestOutcome.Executed, "2"), restored.Request(log.Session, 1_000_001, 1, w => w.IncrementBy(Bytes("n"), 1)));
            Assert.Equal(log.Session + 2, restored.OpenSession(2, 77));
        }
    }

    /// <summary>The sizes lie on both sides of what a record holds, and the items fill many batches in two databases.</summary>
    [Fact]
    public void Records_and_objects_load_together()
    {
        var log = Small();
        for (var i = 0; i < 12_000; i++)
        {
            if (i == 3_000) log.Do("SWAPDB", "0", "3");
            var value = new string('v', i % 1_000 == 0 ? 84_000 + i : i % 100 < 4 ? 4_020 + (i / 100) : i % 300);
            log.Do((i % 4) switch
            {
                0 => ["SET", $"k{i}", value],
                1 => ["HSET", $"k{i}", "a", value, "b", $"{i}"],
                2 => ["SADD", $"k{i}", value, $"{i}"],
                _ => ["RPUSH", $"k{i}", value, $"{i}"],
            });
            if (i % 3 == 0) log.Do("PEXPIRE", $"k{i}", $"{1_000_000 + (i % 97)}");
        }

        var reader = new SnapshotReader();
        reader.Append(Write(log.State));
        var restored = new TestLog(reader.Complete()) { Timestamp = log.Timestamp };

        Assert.Equal((log.State.MemoryBytes, log.State.SoonestExpiry), (restored.State.MemoryBytes, restored.State.SoonestExpiry));
        Assert.Equal(Lines(log.State), Lines(restored.State));
        restored.Session = restored.OpenSession(ordinal: 2, incarnation: 1);
        Assert.Equal(("OK", "OK"), (log.Do("SWAPDB", "0", "3"), restored.Do("SWAPDB", "0", "3")));
        Assert.Equal(Lines(log.State), Lines(restored.State));
    }

    /// <summary>The long value is an object, which is stored at once, and not in a batch.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(100_000)]
    public void Key_that_occurs_twice_is_refused(int valueBytes)
    {
        var log = new TestLog();
        log.Do("SET", "twin-1", "1");
        log.Run(writer => writer.Set(Bytes("twin-2"), new byte[valueBytes]));
        var bytes = Write(log.State);
        "twin-1"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("twin-2"u8)));
        FixChecksums(bytes);

        Assert.Contains("a key occurs twice", Assert.Throws<SnapshotDamagedException>(() => Read(bytes, 64)).Message);
    }

    [Fact]
    public void An_empty_state_survives_the_round_trip()
    {
        var restored = Read(Write(new KeyValueState(Cluster)), 7);
        Assert.Equal(LogIndex.Zero, restored.AppliedIndex);
        Assert.Equal(0, restored.Count);
    }

    /// <summary>Format version 1 has only strings and no type byte.</summary>
    [Fact]
    public void Version_1_snapshot_is_readable()
    {
        var log = new TestLog();
        log.Do("SET", "key", "value", "PX", "7");
        var bytes = Write(log.State).ToList();
        bytes[8] = 1;
        var item = Encoding.Latin1.GetString([.. bytes]).IndexOf("keyvalue", StringComparison.Ordinal) - SnapshotFormat.ItemHeaderBytes;
        bytes.RemoveAt(item);
        bytes[item - 8]--; // The length of the block.
        var former = bytes.ToArray();
        FixChecksums(former);
        Assert.Equal(Lines(log.State), Lines(Read(former, 64)));
    }

    [Fact]
    public void Snapshot_truncated_at_any_offset_is_rejected()
    {
        var bytes = Write(Small().State);
        for (var length = 0; length < bytes.Length; length++)
        {
            var cut = bytes[..length];
            var damage = Assert.Throws<SnapshotDamagedException>(() => Read(cut, 64));
            Assert.Equal(length, damage.Offset);
        }
    }

    [Fact]
    public void A_snapshot_with_any_bit_flipped_is_refused_at_the_block_that_holds_it()
    {
        var bytes = Write(Small().State);
        for (var bit = 0; bit < bytes.Length * 8; bit++)
        {
            var flipped = (byte[])bytes.Clone();
            flipped[bit / 8] ^= (byte)(1 << (bit % 8));
            var damage = Assert.Throws<SnapshotDamagedException>(() => Read(flipped, flipped.Length));
            Assert.InRange(damage.Offset, 0, bit / 8);
        }
    }

    [Fact]
    public void Bytes_after_the_end_and_exchanged_blocks_are_refused()
    {
        var bytes = Write(Small().State);
        var longer = Assert.Throws<SnapshotDamagedException>(() => Read([.. bytes, 0], 64));
        Assert.Equal(bytes.Length, longer.Offset);
        Assert.Throws<SnapshotDamagedException>(() => Read([.. bytes[..12], .. bytes[12..], .. bytes[12..]], 64));
        Assert.Throws<SnapshotDamagedException>(() => Read(new byte[1_000], 64));
    }

    /// <summary>The checksums are recomputed after the corruption, as a faulty writer would do.</summary>
    [Fact]
    public void Corruption_with_valid_checksums_throws_only_SnapshotDamagedException()
    {
        var random = new TestRandom(9);
        var bytes = Write(Small().State);
        for (var i = 0; i < 4_000; i++)
        {
            var changed = (byte[])bytes.Clone();
            for (var n = random.Below(3); n >= 0; n--) changed[12 + random.Below(bytes.Length - 12)] = (byte)random.Next();
            FixChecksums(changed);
            try
            {
                Read(changed, changed.Length);
            }
            catch (SnapshotDamagedException)
            {
            }
        }
    }

    [Fact]
    public void Snapshot_written_during_concurrent_writes_is_the_state_at_its_index()
    {
        var log = Small();
        var expected = Write(log.State);
        var writer = new SnapshotWriter(log.State.OpenView());
        var output = new ArrayBufferWriter<byte>();
        for (var more = true; more;)
        {
            more = writer.WriteNext(output);
            log.Run(w => w.FlushAll());
            log.Run(w => w.Set(Bytes("a"), Bytes("changed")));
        }

        Assert.Equal(expected, output.WrittenSpan.ToArray());
        Assert.Equal(expected.Length, writer.Length);
    }

    internal static KeyValueState Copy(PointInTimeView view) => Read(Write(view), int.MaxValue / 2);

    internal static byte[] Write(KeyValueState state) => Write(state.OpenView());

    internal static byte[] Write(PointInTimeView view)
    {
        var writer = new SnapshotWriter(view);
        var output = new ArrayBufferWriter<byte>();
        while (writer.WriteNext(output))
        {
        }

        return output.WrittenSpan.ToArray();
    }

    internal static KeyValueState Read(byte[] bytes, int chunkBytes)
    {
        var reader = new SnapshotReader();
        for (var start = 0; start < bytes.Length; start += chunkBytes)
        {
            reader.Append(bytes.AsSpan(start, Math.Min(chunkBytes, bytes.Length - start)));
        }

        return reader.Complete();
    }

    private static IEnumerable<string> Lines(KeyValueState state)
    {
        var items = new List<Item>();
        state.Scan(0, int.MaxValue / 2, items);
        return items.Select(item => $"{Text(item.Key)}={Describe(item)} {item.Version} {item.ExpireAt}").Order(StringComparer.Ordinal);
    }

    internal static string Describe(Item item)
    {
        if (item is not CollectionItem collection) return Text(item.Value);
        var text = new StringBuilder($"{item.Type} ending {collection.DueAt} {collection.Times?.EndsAt} ");
        var order = (collection.Index as SortedOrder)?.Members ?? default;
        foreach (var tree in new[] { collection.Elements, collection.Index?.AuxiliaryElements ?? default, order })
        {
            for (var cursor = tree.First; cursor.IsFound; cursor.MoveNext()) text.Append($" {Text(cursor.Key)}:{Text(cursor.Value)}");
            text.Append(" |");
        }

        return text.ToString();
    }

    private static void FixChecksums(byte[] bytes)
    {
        var offset = SnapshotFormat.PreambleBytes;
        while (offset + SnapshotFormat.BlockHeaderBytes + SnapshotFormat.BlockTrailerBytes <= bytes.Length)
        {
            var block = bytes.AsSpan(offset);
            var length = BinaryPrimitives.ReadInt32LittleEndian(block[1..]);
            BinaryPrimitives.WriteUInt32LittleEndian(block[5..], SnapshotFormat.Checksum(offset, block[..5]));
            if (length < 0 || length > block.Length - SnapshotFormat.BlockHeaderBytes - SnapshotFormat.BlockTrailerBytes) return;
            var payload = block.Slice(SnapshotFormat.BlockHeaderBytes, length);
            BinaryPrimitives.WriteUInt32LittleEndian(
                block[(SnapshotFormat.BlockHeaderBytes + length)..], SnapshotFormat.Checksum(offset, payload));
            offset += SnapshotFormat.BlockHeaderBytes + length + SnapshotFormat.BlockTrailerBytes;
        }
    }

    private static TestLog Small()
    {
        var log = new TestLog();
        var registry = StoreRegistry.Empty.With(new ReplicaId(0), new StoreId(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11)));
        var barrier = new Entry(
            new LogPosition(new Epoch(2, 1, 9), log.State.AppliedIndex.Next), log.Timestamp, EntryKind.Barrier, registry.Encode());
        log.State.MarkPending(barrier);
        log.State.Apply(barrier, log);
        log.Run(writer => writer.Set(Bytes("a"), Bytes("1")));
        log.Do("SET", "b", "", "PX", "100");
        log.Run(writer => writer.Set(Bytes(""), Bytes("empty key")));
        log.Do("HSET", "h", "field", "value", "other", "value");
        log.Do("HPEXPIRE", "h", "50", "FIELDS", "1", "field");
        log.Do("ZADD", "z", "2", "second", "1", "first");
        log.Do("XGROUP", "CREATE", "empty stream", "g", "0", "MKSTREAM");
        log.Do("XADD", "s", "5", "field", "value");
        log.OpenSession(ordinal: 1, incarnation: 55);
        Assert.Equal("1", log.Request(log.Session, 1_000_000, 1, writer => writer.IncrementBy(Bytes("n"), 1)).Results);
        return log;
    }
}
