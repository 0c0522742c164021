using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

/// <summary>Prefetching has no visible effect, so these tests check that hints lead to the right page and never throw.</summary>
[Trait("Speed", "Slow")]
public sealed class PrefetcherTests
{
    private const int Elements = 2_000;

    private static readonly string[] Writes = ["HSET h # value", "SADD s #", "ZADD z 1 #", "RPUSH l #", "XADD x * # value", "SET # value"];

    private readonly TestLog _log = new();

    [Theory]
    [InlineData("HGET h #")]
    [InlineData("HSET h # value")]
    [InlineData("SISMEMBER s #")]
    [InlineData("ZADD z 1 #")]
    [InlineData("ZINCRBY z 1 #")]
    [InlineData("ZRANK z # WITHSCORE")]
    public void A_hint_leads_to_the_page_of_the_element(string command)
    {
        Fill();
        var tree = ((CollectionItem)_log.State.Find(Bytes(command.Split(' ')[1]))!).Elements;

        for (var i = 0; i < Elements; i++)
        {
            Assert.Same(new NameTree(tree).Find(Bytes($"{i}")).CurrentPage, PageFor(ArgumentsOf(command, i), tree));
        }
    }

    [Fact]
    public void A_hint_leads_to_the_end_of_a_list()
    {
        Fill();
        var tree = ((CollectionItem)_log.State.Find("l"u8)!).Elements;

        Assert.Same(tree.First.CurrentPage, PageFor(["LPUSH", "l", "element"], tree));
        Assert.Same(tree.First.CurrentPage, PageFor(["LRANGE", "l", "0", "9"], tree));
        Assert.Same(tree.End.CurrentPage, PageFor(["RPOP", "l"], tree));
    }

    [Fact]
    public void A_hint_leads_to_the_page_of_a_new_score()
    {
        for (var i = 0; i < Elements; i++) _log.Do("ZADD", "z", $"{i}", $"{i}");
        var item = (CollectionItem)_log.State.Find("z"u8)!;
        var scoreIndex = SortedSetValue.Of(item.Elements, item.Index, timestamp: 0).ScoreIndex;

        for (var i = 0; i < Elements; i++)
        {
            var hint = TestCommands.Find("ZADD").ScoreIn(RequestOf(["ZADD", "z", $"{i}.5", "new"]).Arguments);
            Assert.Same(scoreIndex.Find("new"u8, SortedSetValue.NumberOf(i + 0.5)).CurrentPage, PageFor(hint, scoreIndex.Order));
        }
    }

    /// <summary>The prefetcher receives unvalidated requests on a thread that serves many clients, so it must not throw.</summary>
    [Fact]
    public async Task Any_request_can_be_prefetched_during_concurrent_writes()
    {
        string[] arguments = ["h", "s", "z", "l", "x", "7", "2", "0", "-1", "9223372036854775807", "", "STREAMS", new string('k', 300)];
        Fill();
        var writing = Task.Run(() =>
        {
            for (var i = 0; i < Elements; i++) _log.Do(ArgumentsOf("HDEL h #", i));
            _log.Do("FLUSHALL");
            Fill();
        });

        var (prefetcher, random) = (new Prefetcher(), new TestRandom(1));
        for (var round = 0; round < 50 || !writing.IsCompleted; round++)
        {
            foreach (var operation in OperationTable.All)
            {
                var request = RequestOf(["", .. Enumerable.Range(0, random.Below(7)).Select(_ => random.Pick(arguments))]);
                prefetcher.Add(_log.State, operation, request.Arguments, database: random.Below(2));
                if (random.Below(100) == 0) prefetcher.Fetch(_log.State);
            }
        }

        await writing;
    }

    private static object PageFor(string[] arguments, Tree tree) =>
        PageFor(TestCommands.Find(arguments[0]).OrderIn(RequestOf(arguments).Arguments), tree);

    private static object PageFor(ulong? order, Tree tree)
    {
        var node = tree.Root!;
        while (Child.ChildrenOf(node) is { } children) node = children[Child.Before(children, order!.Value)].Node;
        return node;
    }

    private static OwnedRequest RequestOf(string[] arguments) =>
        new(arguments[0], [.. arguments[1..].Select(static argument => (ReadOnlyMemory<byte>)Bytes(argument))]);

    private static string[] ArgumentsOf(string command, int number) =>
        command.Replace("#", $"{number}", StringComparison.Ordinal).Split(' ');

    private void Fill()
    {
        for (var i = 0; i < Elements; i++)
        {
            foreach (var write in Writes) _log.Do(ArgumentsOf(write, i));
        }
    }
}
