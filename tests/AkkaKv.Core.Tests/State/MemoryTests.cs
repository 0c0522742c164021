using System.Runtime.CompilerServices;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.RedisTypes.Hashes;
using AkkaKv.Core.RedisTypes.SortedSets;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State;

/// <summary>These tests measure the heap of the whole process, so they must not run in parallel with others.</summary>
[CollectionDefinition(nameof(MemoryTests), DisableParallelization = true)]
[Collection(nameof(MemoryTests))]
[Trait("Speed", "Slow")]
public sealed class MemoryTests
{
    [Theory]
    [InlineData(10_000, 3)]
    [InlineData(60_000, 3)]
    [InlineData(100_000, 3)]
    [InlineData(150_000, 3)]
    [InlineData(60_000, 100)]
    [InlineData(30_000, 600)]
    [InlineData(2_000, 10_000)]
    [InlineData(20, 1_000_000)]
    public void Estimate_matches_the_heap_for_strings(int keys, int valueBytes)
    {
        AssertEstimateMatchesHeap(() => Filled(keys, valueBytes, Item.NoExpiry));
        AssertEstimateMatchesHeap(() => Filled(keys, valueBytes, 99));
    }

    [Theory]
    [InlineData(20_000, 5, 10)]
    [InlineData(500, 300, 10)]
    [InlineData(3, 60_000, 10)]
    [InlineData(100, 100, 3_000)]
    public void Estimate_matches_the_heap_for_hashes(int keys, int fields, int valueBytes) =>
        AssertEstimateMatchesHeap(() => Hashes(keys, fields, valueBytes));

    [Theory]
    [InlineData(20_000, 5)]
    [InlineData(500, 300)]
    [InlineData(3, 60_000)]
    public void Estimate_matches_the_heap_for_sorted_sets(int keys, int members) =>
        AssertEstimateMatchesHeap(() => SortedSets(keys, members));

    [Theory]
    [InlineData(20_000, 5)]
    [InlineData(10, 30_000)]
    public void Estimate_matches_the_heap_for_streams_with_pending_entries(int keys, int entries) =>
        AssertEstimateMatchesHeap(() => Streams(keys, entries));

    /// <summary>Elements are added in unsorted batches, and some of each batch are removed again.</summary>
    [Theory]
    [InlineData("RPUSH", "LREM", 20_000, 5)]
    [InlineData("RPUSH", "LREM", 300, 300)]
    [InlineData("LPUSH", "LPOP", 3, 60_000)]
    [InlineData("SADD", "SREM", 20_000, 5)]
    [InlineData("SADD", "SREM", 300, 300)]
    [InlineData("SADD", "SREM", 3, 60_000)]
    [InlineData("HSETEX", "HDEL", 10_000, 5)]
    [InlineData("HSETEX", "HDEL", 3, 40_000)]
    [InlineData("ZADD", "ZREM", 3, 40_000)]
    public void Estimate_matches_the_heap_for_modified_collections(string add, string remove, int keys, int elements) =>
        AssertEstimateMatchesHeap(() => Changed(add, remove, keys, elements));

    /// <summary>Replicas have different histories, so growing, shrinking or loading a snapshot must not affect the estimate.</summary>
    [Fact]
    public void Estimate_depends_on_contents_and_not_on_history()
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        var empty = log.State.MemoryBytes;
        for (var i = 0; i < 2_000; i++)
        {
            log.Do("SET", $"key{i}", new string('x', i % 700));
            log.Do("EXPIRE", $"key{i % 7 * i}", "1000");
            log.Do("APPEND", $"key{i / 2}", "more");
        }

        for (var i = 0; i < 1_900; i++) log.Do("DEL", $"key{i}");
        var restored = NewState();
        var items = new List<Item>();
        for (long cursor = 0; items.Count < log.State.Count;) cursor = log.State.Scan(cursor, 100, items);
        foreach (var item in items) restored.OpenForRestore(0).TryRestore(item.Key, item.Value, item.Version, item.ExpireAt);
        var sessions = log.State.MemoryBytes - restored.MemoryBytes;
        Assert.InRange(sessions, 1, 1_000);

        log.Do("FLUSHALL");
        Assert.Equal(empty, log.State.MemoryBytes, tolerance: 1_000L);
    }

    [Fact]
    public void Addresses_of_deleted_objects_count_as_unused_until_the_last_object_is_gone()
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        string[] keys = [.. Enumerable.Range(0, 5_000).Select(static key => $"{key}")];
        for (var round = 0; round < 2; round++)
        {
            foreach (var key in keys) log.Do("XADD", key, "*", "field", "value");
            var heap = log.State.TableOf(0)!.Heap;
            foreach (var key in keys[1..]) Assert.Equal("1", log.Do("DEL", key));
            Assert.InRange(heap.UnusedBytes, 11 * keys.Length, 13 * keys.Length);

            log.Do("DEL", keys[0]);
            log.Do("DEL", "absent");
            Assert.Equal(0, heap.UnusedBytes);
        }
    }

    /// <summary>Retries the measurement, because the runtime trims its array pools after a minute of disuse, which distorts it.</summary>
    private static void AssertEstimateMatchesHeap(Func<KeyValueState> fill)
    {
        const int Attempts = 15;
        for (var attempt = 1; ; attempt++)
        {
            var (estimated, measured) = Measure(fill);
            if (attempt < Attempts && (estimated < measured * 0.9 || estimated > measured * 1.1)) continue;
            Assert.InRange(estimated, measured * 0.9, measured * 1.1);
            return;
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)] // Inlining would keep the state of one call alive during the next.
    private static (long Estimated, long Measured) Measure(Func<KeyValueState> fill)
    {
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var state = fill();
        var measured = GC.GetTotalMemory(forceFullCollection: true) - before;

        // The places of the blocks are local, and a small store takes them from the runtime's share.
        return (state.StoredBytes + state.TableOf(0)!.Files.Places.Bytes, measured);
    }

    private static KeyValueState NewState()
    {
        var state = new KeyValueState(TestLog.Cluster);
        state.RestoreLevel(FeatureLevel.Current);
        return state;
    }

    private static KeyValueState Filled(int keys, int valueBytes, long expireAt)
    {
        var state = NewState();
        var value = new byte[valueBytes];
        for (var i = 1; i <= keys; i++) state.OpenForRestore(0).TryRestore(BitConverter.GetBytes(i), value, new LogIndex(i), expireAt);
        return state;
    }

    private static KeyValueState Hashes(int keys, int fields, int valueBytes)
    {
        var state = NewState();
        var value = new byte[valueBytes];
        for (var key = 1; key <= keys; key++)
        {
            var hash = default(HashValue);
            for (var field = 0; field < fields; field++) hash = hash.Put(TestLog.Bytes($"field{field}"), value);
            var header = new CollectionHeader(BitConverter.GetBytes(key), new HashType(), new LogIndex(key), Item.NoExpiry, fields, 0);
            state.OpenForRestore(0).TryRestore(header, hash.Elements, null);
        }

        return state;
    }

    private static KeyValueState SortedSets(int keys, int members)
    {
        var state = NewState();
        for (var key = 1; key <= keys; key++)
        {
            var set = default(SortedSetValue);
            for (var member = 0; member < members; member++) set = set.Put(TestLog.Bytes($"member{member}"), member * 7919 % 1000);
            var header = new CollectionHeader(
                BitConverter.GetBytes(key), new SortedSetType(), new LogIndex(key), Item.NoExpiry, members, 0);
            state.OpenForRestore(0).TryRestore(header, set.Elements, set.Index);
        }

        return state;
    }

    private static KeyValueState Changed(string add, string remove, int keys, int elements)
    {
        const int AtOnce = 100;
        var log = new TestLog();
        for (var key = 0; key < keys; key++)
        {
            for (var first = 0; first < elements; first += AtOnce)
            {
                var count = Math.Min(AtOnce, elements - first);
                var names = Enumerable.Range(first, count).Select(i => $"element{i * 7919L % elements}").ToArray();
                string[] options = add == "HSETEX" ? ["EX", "1000", "FIELDS", $"{count}"] : [];
                var arguments = names.SelectMany(
                    name => add switch { "HSETEX" => [name, "v"], "ZADD" => ["1", name], _ => (string[])[name] });
                log.Do([add, $"{key}", .. options, .. arguments]);
                var removed = names.Where(static (_, i) => i % 3 == 1).ToArray();
                if (remove is "HDEL" or "SREM" or "ZREM") log.Do([remove, $"{key}", .. removed]);
                else if (remove == "LPOP") log.Do(remove, $"{key}", $"{removed.Length}");
                else log.Do(remove, $"{key}", "1", removed[0]);
            }
        }

        // Copy the items to a new state, to exclude the bookkeeping that applying a log leaves behind.
        var state = NewState();
        var items = new List<Item>();
        for (long cursor = 0; items.Count < log.State.Count;) cursor = log.State.Scan(cursor, 100, items);
        foreach (var item in items.Cast<CollectionItem>())
        {
            var header = new CollectionHeader(
                item.KeyArray, DataTypeTable.Of(item), item.Version, item.ExpireAt, (int)item.ElementCount, 0);
            state.OpenForRestore(0).TryRestore(header, item.Elements, item.Index);
        }

        return state;
    }

    private static KeyValueState Streams(int keys, int entries)
    {
        var state = NewState();
        for (var key = 1; key <= keys; key++)
        {
            var stream = StreamValue.Of(default, null, 0);
            Assert.True(StreamGroup.TryFind(StreamGroup.Create(default, "group"u8, StreamId.Zero, 0), "group"u8, out var group));
            group = group.AddConsumer("consumer"u8, now: 1, out var consumer);
            for (var entry = 1; entry <= entries; entry++)
            {
                var id = new StreamId((ulong)entry, 0);
                stream = stream.Add(id, "fields and values"u8);
                group = group.Put(id, new PendingEntry(consumer.Number, 1, 1));
            }

            stream = stream.WithGroups(group.Saved);
            var header = new CollectionHeader(BitConverter.GetBytes(key), new StreamType(), new LogIndex(key), Item.NoExpiry, entries, 0);
            state.OpenForRestore(0).TryRestore(header, stream.Elements, stream.Index);
        }

        return state;
    }
}
