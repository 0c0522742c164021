using System.Buffers;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State.Collections;

/// <summary>Elements are written in place, but holders of an earlier version of the collection never see a change.</summary>
[Trait("Speed", "Slow")]
public sealed class InPlaceTests
{
    private static readonly byte[] Key = TestLog.Bytes("k");

    private readonly TestLog _log = new();
    private readonly TestRandom _random = new(1);

    /// <summary>For each type, a collection with a single page and one with two levels of inner nodes.</summary>
    public static TheoryData<ItemType, int> Collections => new()
    {
        { ItemType.Hash, 20 }, { ItemType.Hash, 1500 }, { ItemType.Set, 20 }, { ItemType.Set, 1500 },
        { ItemType.SortedSet, 20 }, { ItemType.SortedSet, 1500 }, { ItemType.List, 20 }, { ItemType.List, 1500 },
        { ItemType.Stream, 20 }, { ItemType.Stream, 1500 },
    };

    [Theory]
    [MemberData(nameof(Collections))]
    public void Reader_overtaken_by_a_write_sees_unchanged_trees(ItemType type, int names)
    {
        Write(type, names, 2 * names);
        var runs = 0;
        _log.State.TryReadOne(Key, item =>
        {
            var before = TextOf(item);
            if (runs++ == 0) Write(type, names, 300);
            Assert.Equal(before, TextOf(item));
        }, out _);
        Assert.Equal(2, runs);
    }

    [Theory]
    [MemberData(nameof(Collections))]
    public void Found_pinned_or_copied_collection_never_changes(ItemType type, int names)
    {
        Write(type, names, 2 * names);
        Func<Item?>[] sources =
        [
            () => _log.State.Find(Key),
            () => _log.State.Peek(Key)!.Pin(),
            () => CopyBy("COPY k copy"),
            () => CopyBy(type switch
            {
                ItemType.Set => "SUNIONSTORE copy k",
                ItemType.SortedSet => "ZRANGESTORE copy k 0 -1",
                _ => "COPY k copy REPLACE",
            }),
        ];
        foreach (var source in sources)
        {
            var item = source();
            var before = TextOf(item);
            Write(type, names, 300);
            Assert.Equal(before, TextOf(item));
        }
    }

    [Theory]
    [MemberData(nameof(Collections))]
    public void Snapshot_contains_the_collection_as_of_its_start(ItemType type, int names)
    {
        Write(type, names, 2 * names);
        var before = TextOf(_log.State.Peek(Key));

        var restored = Restored(() => Write(type, names, 100));

        Assert.Equal(before, TextOf(restored.Find(Key)));
    }

    [Theory]
    [MemberData(nameof(Collections))]
    public void Rollback_restores_the_collection(ItemType type, int names)
    {
        Write(type, names, 2 * names);
        var before = TextOf(_log.State.Peek(Key));
        var calls = Enumerable.Range(0, 50).Select(_ => $"redis.call('{string.Join("', '", AnyWrite(type, names))}') ");

        Assert.StartsWith("-", _log.Do("EVAL", string.Concat(calls) + "return string.rep('x', 1e9)", "1", "k"), StringComparison.Ordinal);

        Assert.Equal(before, TextOf(_log.State.Peek(Key)));
        Write(type, names, 10);
    }

    [Theory]
    [MemberData(nameof(Collections))]
    public async Task Readers_on_other_threads_see_consistent_trees(ItemType type, int names)
    {
        var writing = Task.Run(() => Write(type, names, 5_000));
        for (var i = 0; !writing.IsCompleted; i++)
        {
            if (i % 100 == 0) ReadTwice(_log.State.Find(Key));
            else _log.State.TryReadOne(Key, ReadTwice, out _);
        }

        await writing;

        static void ReadTwice(Item? item) => Assert.Equal(TextOf(item), TextOf(item));
    }

    [Fact]
    public void Short_reads_cost_the_next_write_no_copy()
    {
        _log.Do("HSET", "k", "field", "1", "too long for a record", new string('x', Page.OnlyPageBytesMax));
        var page = ((CollectionItem)_log.State.Peek(Key)!).Elements.Root;

        Assert.True(_log.State.TryReadOne(Key, static _ => { }, out _));
        Assert.Equal("2", _log.Do("HINCRBY", "k", "field", "1"));

        Assert.Same(page, ((CollectionItem)_log.State.Peek(Key)!).Elements.Root);
    }

    /// <summary>
    /// Otherwise each of these events would cause every page to be copied again, and promoted twice by the garbage collector.
    /// </summary>
    [Theory]
    [InlineData("a read")]
    [InlineData("a read that is overtaken")]
    [InlineData("a read in the log")]
    [InlineData("a snapshot")]
    [InlineData("a script")]
    [InlineData("several fields")]
    [InlineData("an expiry")]
    [InlineData("a restart")]
    public void Ended_borrow_causes_no_copy_on_later_writes(string before)
    {
        Write(ItemType.Hash, 1500, 3000);
        _log.Do("HSET", "k", "field", "1");
        var (log, runs) = (_log, 0);
        _ = before switch
        {
            "a read" => log.State.TryReadOne(Key, static _ => { }, out _),
            "a read that is overtaken" => log.State.TryReadOne(Key, item => Write(ItemType.Hash, 1500, runs++ == 0 ? 1 : 0), out _),
            "a read in the log" => log.Do("HGET", "k", "field"),
            "a snapshot" => Restored(() => Write(ItemType.Hash, 1500, 1)),
            "a script" => log.Do("EVAL", "return redis.call('HSET', 'k', 'other', 1)", "1", "k"),
            "several fields" => log.Do("HSET", "k", "one", "1", "two", "2"),
            "an expiry" => log.Do("EXPIRE", "k", "100"),
            _ => (object)((log = new TestLog(Restored(static () => { }))).Session = log.OpenSession(ordinal: 0, incarnation: 2)),
        };
        var page = PageOfField();

        Assert.Equal("2", log.Do("HINCRBY", "k", "field", "1"));

        Assert.Same(page, PageOfField());

        byte[] PageOfField() => new NameTree(((CollectionItem)log.State.Peek(Key)!).Elements).Find("field"u8).CurrentPage;
    }

    /// <summary>
    /// Interleaves borrows and pins at random. The twin state pins before every write, so it always copies and serves as the reference.
    /// </summary>
    [Theory]
    [MemberData(nameof(Collections))]
    public void Overlapping_borrows_and_pins_each_keep_their_version(ItemType type, int names)
    {
        var twin = new TestLog();
        var held = new List<(Item? Item, string Text, PointInTimeView? View)>();
        for (var i = 0; i < 2 * names; i++) Do(AnyWrite(type, names));
        for (var step = 0; step < LongRun.Count(250, 600); step++) Step();

        void Step()
        {
            var key = TestLog.Bytes(_random.Below(4) == 0 ? "copy" : "k");
            var choice = _random.Below(40);
            if (choice < 2) held.Add((_log.State.Peek(key), TextOf(_log.State.Peek(key)), _log.State.OpenView()));
            else if (choice < 3) held.Add((_log.State.Find(key), TextOf(_log.State.Peek(key)), null));
            else if (choice < 8) Release();
            else if (choice < 12) ReadDuringWrites(key);
            else if (choice < 16) Do("EVAL", Script(choice == 12 ? "return string.rep('x', 1e9)" : "return 1"), "1", "k");
            else if (choice < 17) Do(_random.Below(2) == 0 ? ["COPY", "k", "copy", "REPLACE"] : ["COPY", "copy", "k", "REPLACE"]);
            else if (choice < 19) Do("EXPIRE", "k", "1000");
            else Do([.. AnyWrite(type, names).Select(argument => argument == "k" ? TestLog.Text(key) : argument)]);
            Assert.Equal(ElementsOf(twin.State.Peek(key)), ElementsOf(_log.State.Peek(key)));
        }

        void Do(params string[] arguments)
        {
            _ = (twin.State.Find(Key), twin.State.Find("copy"u8));
            Assert.Equal(twin.Do(arguments), _log.Do(arguments));
        }

        void Release()
        {
            if (held.Count == 0) return;
            var one = held[_random.Below(held.Count)];
            Assert.Equal(one.Text, TextOf(one.Item));
            one.View?.Dispose();
            held.Remove(one);
        }

        void ReadDuringWrites(byte[] key)
        {
            var steps = _random.Below(8);
            _log.State.TryReadOne(key, item =>
            {
                var before = TextOf(item);
                while (steps-- > 0) Step();
                Assert.Equal(before, TextOf(item));
            }, out _);
        }

        string Script(string end) =>
            string.Concat(Enumerable.Range(0, 5).Select(_ => $"redis.call('{string.Join("', '", AnyWrite(type, names))}') ")) + end;

        static int ElementsOf(Item? item)
        {
            var hash = default(HashCode);
            for (var cursor = (item as CollectionItem)?.Elements.First ?? default; cursor.IsFound; cursor.MoveNext())
                hash.AddBytes(cursor.CurrentPage.AsSpan(cursor.Start..cursor.End));
            return hash.ToHashCode();
        }
    }

    /// <summary>The trees grow and shrink through all heights, and are pinned at random times.</summary>
    [Theory]
    [InlineData(1, 8, 900, 3)]
    [InlineData(2, 60, 500, 10)]
    [InlineData(3, 60, 6_000, 30)]
    [InlineData(4, 1_000, 400, 300)]
    public void In_place_writes_match_path_copying(int seed, int keys, int valueBytesMax, int stepsPerGeneration)
    {
        var (random, writer) = (new TestRandom((ulong)seed), new TreeWriter());
        var (own, copied) = (default(Tree), default(Tree));
        writer.Acquire();
        var versions = new List<(Tree Own, Tree Copied)>();
        for (var step = 0; step < 20_000; step++)
        {
            var key = TestLog.Bytes($"key{random.Below(keys)}");
            var value = TestLog.Bytes(new string((char)('a' + random.Below(26)), random.Below(4) * valueBytesMax / 4));
            var by = random.Below(stepsPerGeneration) == 0 ? null : writer;
            (own, copied) = random.Below(100) < (step / (5 * keys) % 2 == 0 ? 80 : 1)
                ? (own.Put(key, value, by), copied.Put(key, value, null))
                : (own.Remove(key, by), copied.Remove(key, null));
            Assert.Equal((copied.Count, copied.Bytes, copied.Find(key).Index), (own.Count, own.Bytes, own.Find(key).Index));
            if (random.Below(stepsPerGeneration) > 0) continue;
            versions.Add((own, copied));
            writer.SetItem(new CollectionItem(Key, 0, ItemType.Hash, own, null, LogIndex.Zero, Item.NoExpiry));
        }

        Assert.All(versions, static version => Assert.Equal(TextOf(version.Copied), TextOf(version.Own)));
    }

    private KeyValueState Restored(Action meanwhile)
    {
        var (writer, bytes, reader) = (new SnapshotWriter(_log.State.OpenView()), new ArrayBufferWriter<byte>(), new SnapshotReader());
        do meanwhile();
        while (writer.WriteNext(bytes));
        reader.Append(bytes.WrittenSpan);
        return reader.Complete();
    }

    private Item CopyBy(string command)
    {
        _log.Do(command.Split(' '));
        return _log.State.Peek("copy"u8)!;
    }

    private void Write(ItemType type, int names, int times)
    {
        var reply = type switch { ItemType.List => @"^(\d+|\[ +\d+\]|nil)$", ItemType.Stream => @"^""?\d+-\d+""?$", _ => "^[01]$" };
        for (var i = 0; i < times; i++) Assert.Matches(reply, _log.Do(AnyWrite(type, names)));
    }

    private string[] AnyWrite(ItemType type, int names)
    {
        var (name, number, adds) = ($"{_random.Below(names),30}", $"{_random.Below(200)}", _random.Below(4) > 0);
        return type switch
        {
            ItemType.Hash => adds ? ["HSET", "k", name, number] : ["HDEL", "k", name],
            ItemType.Set => [adds ? "SADD" : "SREM", "k", name],
            ItemType.List => [(_random.Below(2) == 0 ? "L" : "R") + (adds ? "PUSH" : "POP"), "k", adds ? name : "1"],
            ItemType.Stream => adds ? ["XADD", "k", "*", name, number] : ["XADD", "k", "MAXLEN", $"{names}", "*", name, number],
            _ => adds ? ["ZADD", "k", number, name] : ["ZREM", "k", name],
        };
    }

    private static string TextOf(Item? item) => item is CollectionItem collection
        ? TextOf(collection.Elements) + TextOf((collection.Index as SortedOrder)?.Members ?? default)
        : "";

    private static string TextOf(Tree tree)
    {
        var pages = new List<string> { $"{tree.Count}:" };
        for (var cursor = tree.First; cursor.IsFound; cursor.MoveToNextPage()) pages.Add(TestLog.Text(cursor.CurrentPage));
        return string.Concat(pages);
    }
}
