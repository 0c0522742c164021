using System.Buffers;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State.Collections;

/// <summary>Single elements are written in place, and nobody can tell who has the collection as it was.</summary>
public sealed class InPlaceTests
{
    private static readonly byte[] Key = TestLog.Bytes("k");

    private readonly TestLog _log = new();
    private readonly Prng _random = new(1);

    /// <summary>Of each type a single page, and a tree with two levels of nodes.</summary>
    public static TheoryData<ItemType, int> Collections => new()
    {
        { ItemType.Hash, 20 }, { ItemType.Hash, 1500 }, { ItemType.Set, 20 }, { ItemType.Set, 1500 },
        { ItemType.SortedSet, 20 }, { ItemType.SortedSet, 1500 },
    };

    [Theory]
    [MemberData(nameof(Collections))]
    public void A_reader_who_is_overtaken_is_not_disturbed(ItemType type, int names)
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
    public void What_is_found_kept_or_copied_stays_as_it_was(ItemType type, int names)
    {
        Write(type, names, 2 * names);
        Func<Item?>[] ways =
        [
            () => _log.State.Find(Key),
            () => _log.State.Peek(Key)!.Keep(),
            () => CopyBy("COPY k copy"),
            () => CopyBy(type switch
            {
                ItemType.Set => "SUNIONSTORE copy k",
                ItemType.SortedSet => "ZRANGESTORE copy k 0 -1",
                _ => "COPY k copy REPLACE",
            }),
        ];
        foreach (var way in ways)
        {
            var item = way();
            var before = TextOf(item);
            Write(type, names, 300);
            Assert.Equal(before, TextOf(item));
        }
    }

    [Theory]
    [MemberData(nameof(Collections))]
    public void A_snapshot_has_the_moment_at_which_it_began(ItemType type, int names)
    {
        Write(type, names, 2 * names);
        var before = TextOf(_log.State.Peek(Key));
        var (writer, bytes, reader) = (new SnapshotWriter(_log.State.BeginCapture()), new ArrayBufferWriter<byte>(), new SnapshotReader());

        do Write(type, names, 100);
        while (writer.WriteNext(bytes));

        reader.Append(bytes.WrittenSpan);
        Assert.Equal(before, TextOf(reader.Complete().Find(Key)));
    }

    [Theory]
    [MemberData(nameof(Collections))]
    public void What_is_taken_back_leaves_no_trace(ItemType type, int names)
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
    public async Task Readers_on_other_threads_see_whole_trees(ItemType type, int names)
    {
        var writing = Task.Run(() => Write(type, names, 5_000));
        for (var i = 0; !writing.IsCompleted; i++)
        {
            if (i % 100 == 0) LookTwice(_log.State.Find(Key));
            else _log.State.TryReadOne(Key, LookTwice, out _);
        }

        await writing;

        static void LookTwice(Item? item) => Assert.Equal(TextOf(item), TextOf(item));
    }

    [Fact]
    public void Short_reads_cost_the_next_write_no_copy()
    {
        _log.Do("HSET", "k", "field", "1");
        var page = ((CollectionItem)_log.State.Peek(Key)!).Elements.Root;

        Assert.True(_log.State.TryReadOne(Key, static _ => { }, out _));
        Assert.Equal("2", _log.Do("HINCRBY", "k", "field", "1"));

        Assert.Same(page, ((CollectionItem)_log.State.Peek(Key)!).Elements.Root);
    }

    /// <summary>Trees grow and shrink through all their heights, and are given away at any time.</summary>
    [Theory]
    [InlineData(1, 8, 900, 3)]
    [InlineData(2, 60, 500, 10)]
    [InlineData(3, 60, 6_000, 30)]
    [InlineData(4, 1_000, 400, 300)]
    public void The_writer_makes_what_copies_would_make(int seed, int keys, int valueBytesMax, int stepsOfMoment)
    {
        var (random, writer) = (new Prng((ulong)seed), new TreeWriter());
        var (own, copied) = (default(Tree), default(Tree));
        var moments = new List<(Tree Own, Tree Copied)>();
        for (var step = 0; step < 20_000; step++)
        {
            var key = TestLog.Bytes($"key{random.Below(keys)}");
            var value = TestLog.Bytes(new string((char)('a' + random.Below(26)), random.Below(4) * valueBytesMax / 4));
            var by = random.Below(stepsOfMoment) == 0 ? null : writer;
            (own, copied) = random.Below(100) < (step / (5 * keys) % 2 == 0 ? 80 : 1)
                ? (own.Put(key, value, by), copied.Put(key, value, null))
                : (own.Remove(key, by), copied.Remove(key, null));
            Assert.Equal((copied.Count, copied.Bytes, copied.Find(key).Index), (own.Count, own.Bytes, own.Find(key).Index));
            if (random.Below(stepsOfMoment) > 0) continue;
            moments.Add((own, copied));
            writer.TurnTo(null);
        }

        Assert.All(moments, static moment => Assert.Equal(TextOf(moment.Copied), TextOf(moment.Own)));
    }

    private Item CopyBy(string command)
    {
        _log.Do(command.Split(' '));
        return _log.State.Peek("copy"u8)!;
    }

    private void Write(ItemType type, int names, int times)
    {
        for (var i = 0; i < times; i++) Assert.Matches("^[01]$", _log.Do(AnyWrite(type, names)));
    }

    private string[] AnyWrite(ItemType type, int names)
    {
        var (name, number, adds) = ($"{_random.Below(names),30}", $"{_random.Below(200)}", _random.Below(4) > 0);
        return type switch
        {
            ItemType.Hash => adds ? ["HSET", "k", name, number] : ["HDEL", "k", name],
            ItemType.Set => [adds ? "SADD" : "SREM", "k", name],
            _ => adds ? ["ZADD", "k", number, name] : ["ZREM", "k", name],
        };
    }

    private static string TextOf(Item? item) => item is CollectionItem collection
        ? TextOf(collection.Elements) + TextOf((collection.Index as SortedOrder)?.Members ?? default)
        : "";

    private static string TextOf(Tree tree)
    {
        var pages = new List<string> { $"{tree.Count}:" };
        for (var place = tree.First; place.IsFound; place.MoveToNextPage()) pages.Add(TestLog.Text(place.InPage));
        return string.Concat(pages);
    }
}
