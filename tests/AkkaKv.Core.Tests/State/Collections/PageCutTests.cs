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

    /// <summary>What a command has written until then counts in the work of an entry.</summary>
    [Theory]
    [InlineData("LRANGE list 0 -1")]
    [InlineData("SMEMBERS set")]
    public void A_reply_becomes_too_large_with_the_same_element(string command)
    {
        var (words, kept) = (command.Split(' '), new KeptArguments());
        foreach (var word in words) kept.Add(TestLog.Bytes(word));
        var operation = OperationTable.All.Single(each => each.Name.Equals(words[0], StringComparison.OrdinalIgnoreCase));

        for (var bytesMax = 1; bytesMax < 30_000; bytesMax += 97)
        {
            var length = LengthOf(_grown, bytesMax);
            Assert.InRange(length, bytesMax, bytesMax + 5_100);
            Assert.Equal(length, LengthOf(_loaded, bytesMax));
        }

        int LengthOf(KeyValueState state, int bytesMax)
        {
            using var reply = new ReplyWriter();
            operation.Read(kept.Arguments, state.Find(TestLog.Bytes(words[1])), reply, new Circumstances(bytesMax));
            return reply.Length;
        }
    }

    private static byte[] SnapshotOf(KeyValueState state) => SnapshotTests.Write(state.BeginCapture());
}
