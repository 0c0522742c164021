using AkkaKv.Core.Search.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Shard 1 stands for a store that runs 0.3.0, which refuses a request with a context.</summary>
public sealed class MixedShardQueryTests : IDisposable
{
    private readonly SearchDeployment _store = new();

    public MixedShardQueryTests()
    {
        _store.Define("FT.CREATE i SCHEMA n NUMERIC g TAG");
        _store.Split();
        foreach (var key in "abcdef") _store.Write($"HSET {key} n 1 g x-y");
    }

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("FT.SEARCH i * NOCONTENT SORTBY n DESC LIMIT 0 2", "[6, a, b]")]
    [InlineData(@"FT.SEARCH i @g:{$p} LIMIT 0 0 PARAMS 2 p x\-y", "[0]")]
    [InlineData("FT.SEARCH i -@g:{z}|* LIMIT 0 0", "[6]")]
    [InlineData("FT.SEARCH i -@g:{z}|* LIMIT 0 0 DIALECT 1", "[0]")]
    [InlineData("FT.TAGVALS i g", "[x-y]")]
    [InlineData("FT.PROFILE i SEARCH QUERY *", "ERR shard 1 runs a release without this command; upgrade all its servers")]
    public void All_shards_answer_by_the_rules_of_the_oldest(string line, string expected)
    {
        var parts = new PartCollector { DefaultDialect = 2 };
        new ReplyReader().Read("-ERR syntax error\r\n"u8, out var refusal, out _);
        long? now = 0;
        while (!parts.IsComplete && now is not null)
        {
            var (request, shards) = _store.BeginRound(parts, line);
            var hasContext = request.Arguments.Is(5, "CONTEXT"u8);
            shards.ForEach(shard => parts.Add(shard, shard == 1 && hasContext ? refusal : _store.Ask(shard, request)));
            if (!parts.IsComplete) now = parts.NextRound(now.Value, TimeSpan.FromSeconds(1));
        }

        Assert.Equal(expected, parts.IsComplete ? SearchDeployment.Merge(parts, line) : parts.Error);
    }
}
