using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State.Collections;

/// <summary>
/// A replica that loaded a snapshot has a different page layout than one that applied the log. The difference must not be observable.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class PageLayoutTests
{
    private readonly KeyValueState _grown;
    private readonly KeyValueState _loaded;

    public PageLayoutTests()
    {
        var (log, random) = (new TestLog(), new TestRandom(1));
        for (var i = 0; i < 3_000; i++)
        {
            var element = $"{i}".PadRight(random.Below(i % 100 == 0 ? 5_000 : 90));
            log.Do(i % 2 == 0 ? "LPUSH" : "RPUSH", "list", element);
            log.Do("SADD", "set", element);
        }

        (_grown, _loaded) = (log.State, SnapshotTests.Read(SnapshotOf(log.State), chunkBytes: 4096));
    }

    [Fact]
    public void Snapshots_are_identical_regardless_of_page_layout() => Assert.Equal(SnapshotOf(_grown), SnapshotOf(_loaded));

    /// <summary>The first page is split where a long element crosses its middle, and then several fields change in one batch.</summary>
    [Fact]
    public void Page_split_at_a_long_element_keeps_no_removed_field()
    {
        var log = new TestLog();
        string[] fields = ["a", "b", "c", "d", "e"];
        fields = [.. fields.OrderBy(static name => NameTree.OrderOf(TestLog.Bytes(name)))];
        foreach (var (field, bytes) in new[] { (0, 10), (2, 1_500), (3, 2_400), (4, 10), (1, 480) })
            log.Do("HSET", "hash", fields[field], new string('v', bytes));

        log.Do("HDEL", "hash", fields[0], fields[4]);

        Assert.Equal(":0\r\n", Read(log.State, $"HEXISTS hash {fields[0]}", int.MaxValue));
        Assert.Equal(":3\r\n", Read(log.State, "HLEN hash", int.MaxValue));
        TreeTests.CheckNodes(((CollectionItem)log.State.Find("hash"u8)!).Elements);
    }

    /// <summary>A collection outgrows its first page only once, so many collections are needed to cover all cases.</summary>
    [Fact]
    public void Small_collections_of_mixed_element_sizes_match_a_reference()
    {
        var (log, random) = (new TestLog(), new TestRandom(1));
        for (var round = 0; round < 400; round++)
        {
            var (hash, list) = (new Dictionary<string, string>(), new List<string> { "first" });
            log.Do("FLUSHALL");
            log.Do("RPUSH", "list", list[0]);
            for (var step = 0; step < 20; step++)
            {
                var (field, other) = ($"f{random.Below(12)}", $"f{random.Below(12)}");
                var value = $"{step}:".PadRight(random.Below(random.Pick(30, 500, 500, 4_200)));
                log.Do("HSET", "hash", field, hash[field] = value);
                if (step % 5 == 4)
                {
                    log.Do("HDEL", "hash", other, "f0");
                    hash.Remove(other);
                    hash.Remove("f0");
                }

                var at = random.Below(list.Count);
                log.Do("LINSERT", "list", "BEFORE", list[at], value);
                list.Insert(at, value);
                foreach (var key in new[] { "hash", "list" })
                    TreeTests.CheckNodes((log.State.Find(TestLog.Bytes(key)) as CollectionItem)?.Elements ?? default);
            }

            Assert.Equal(ReplyOf(list), Read(log.State, "LRANGE list 0 -1", int.MaxValue));
            var values = hash.OrderBy(static pair => NameTree.OrderOf(TestLog.Bytes(pair.Key))).Select(static pair => pair.Value);
            Assert.Equal(ReplyOf([.. values]), Read(log.State, "HVALS hash", int.MaxValue));
        }
    }

    /// <summary>Replies encode runs of short elements on length-specific fast paths, and a long element ends a run.</summary>
    [Fact]
    public void Elements_of_all_lengths_are_read_as_they_were_written()
    {
        var log = new TestLog();
        string[] elements = [.. Enumerable.Range(0, 900).Select(static i => $"{i}".PadLeft(3, '0') + Alphabet(i * 37 % 300))];
        elements = ["", "a", "bc", .. elements];
        for (var i = 0; i < elements.Length; i++)
        {
            log.Do("RPUSH", "list", elements[i]);
            log.Do("ZADD", "zset", $"{i}", elements[i]);
        }

        for (var start = 0; start < elements.Length; start += 7)
        {
            var expected = ReplyOf([.. elements.Skip(start).Take(50)]);
            Assert.Equal(expected, Read(log.State, $"LRANGE list {start} {start + 49}", int.MaxValue));
            Assert.Equal(expected, Read(log.State, $"ZRANGE zset {start} {start + 49}", int.MaxValue));
        }

        static string Alphabet(int count) => new([.. Enumerable.Range(0, count).Select(static i => (char)('a' + (i % 23)))]);
    }

    /// <summary>
    /// The bytes written before the limit is reached are charged to the entry, so they must not depend on the page layout.
    /// </summary>
    [Theory]
    [InlineData("LRANGE list 0 -1")]
    [InlineData("SMEMBERS set")]
    public void A_reply_becomes_too_large_with_the_same_element(string command)
    {
        for (var bytesMax = 1; bytesMax < 30_000; bytesMax += 97)
        {
            var length = Read(_grown, command, bytesMax).Length;
            Assert.InRange(length, bytesMax, bytesMax + 5_100);
            Assert.Equal(length, Read(_loaded, command, bytesMax).Length);
        }
    }

    private static string ReplyOf(List<string> elements) =>
        $"*{elements.Count}\r\n{string.Concat(elements.Select(static each => $"${each.Length}\r\n{each}\r\n"))}";

    private static string Read(KeyValueState state, string command, int bytesMax)
    {
        var (arguments, stored) = (command.Split(' '), new OwnedArguments());
        foreach (var argument in arguments) stored.Add(TestLog.Bytes(argument));
        using var reply = new ReplyWriter();
        TestCommands.Find(arguments[0]).Read(
            stored.Arguments, state.Find(TestLog.Bytes(arguments[1])), reply, new ReadEnvironment(bytesMax));
        return TestLog.Text(reply.Written.Span);
    }

    private static byte[] SnapshotOf(KeyValueState state) => SnapshotTests.Write(state.OpenView());
}
