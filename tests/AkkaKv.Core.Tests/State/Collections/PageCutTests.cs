using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State.Collections;

/// <summary>A replica that has loaded a snapshot has other pages than one that has not, and nobody can tell.</summary>
public sealed class PageCutTests
{
    private readonly KeyValueState _grown;
    private readonly KeyValueState _loaded;

    public PageCutTests()
    {
        var (log, random) = (new TestLog(), new Prng(1));
        for (var i = 0; i < 3_000; i++)
        {
            var element = $"{i}".PadRight(random.Below(i % 100 == 0 ? 5_000 : 90));
            log.Do(i % 2 == 0 ? "LPUSH" : "RPUSH", "list", element);
            log.Do("SADD", "set", element);
        }

        (_grown, _loaded) = (log.State, SnapshotTests.Read(SnapshotOf(log.State), piece: 4096));
    }

    [Fact]
    public void Snapshots_are_the_same_to_the_byte() => Assert.Equal(SnapshotOf(_grown), SnapshotOf(_loaded));

    /// <summary>Short elements of a page are written in a row, each length in its way, and long ones end the row.</summary>
    [Fact]
    public void Elements_of_all_lengths_are_read_as_they_were_written()
    {
        var log = new TestLog();
        string[] elements = [.. Enumerable.Range(0, 900).Select(static i => $"{i}".PadLeft(3, '0') + Letters(i * 37 % 300))];
        elements = ["", "a", "bc", .. elements];
        for (var i = 0; i < elements.Length; i++)
        {
            log.Do("RPUSH", "list", elements[i]);
            log.Do("ZADD", "zset", $"{i}", elements[i]);
        }

        for (var start = 0; start < elements.Length; start += 7)
        {
            var range = elements.Skip(start).Take(50).ToList();
            var expected = $"*{range.Count}\r\n{string.Concat(range.Select(static each => $"${each.Length}\r\n{each}\r\n"))}";
            Assert.Equal(expected, Read(log.State, $"LRANGE list {start} {start + 49}", int.MaxValue));
            Assert.Equal(expected, Read(log.State, $"ZRANGE zset {start} {start + 49}", int.MaxValue));
        }

        static string Letters(int count) => new([.. Enumerable.Range(0, count).Select(static i => (char)('a' + (i % 23)))]);
    }

    /// <summary>What a command has written until then counts in the work of an entry.</summary>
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

    private static string Read(KeyValueState state, string command, int bytesMax)
    {
        var (words, kept) = (command.Split(' '), new KeptArguments());
        foreach (var word in words) kept.Add(TestLog.Bytes(word));
        using var reply = new ReplyWriter();
        CommandsInTests.Find(words[0]).Read(kept.Arguments, state.Find(TestLog.Bytes(words[1])), reply, new Circumstances(bytesMax));
        return TestLog.Text(reply.Written.Span);
    }

    private static byte[] SnapshotOf(KeyValueState state) => SnapshotTests.Write(state.BeginCapture());
}
