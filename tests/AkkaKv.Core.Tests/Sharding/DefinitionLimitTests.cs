using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Sharding;

/// <summary>Definitions stay so small that a full shard can receive them (rule S6).</summary>
public sealed class DefinitionLimitTests : IDisposable
{
    private const string Refused = "-" + DefinitionLimit.Error;
    private const int Half = 1_000_000;

    private static readonly string Open = UserList.Open.ToString();
    private static readonly string Padding = new('x', 10_000);

    private readonly TestDeployment _shards = new(2);

    public DefinitionLimitTests()
    {
        Limit(_shards[0], Half);
        Limit(_shards[1], Half);
    }

    public void Dispose() => _shards.Dispose();

    [Theory]
    [InlineData("library")]
    [InlineData("functions")]
    [InlineData("index")]
    public void Change_beyond_the_limit_is_refused_and_has_no_effect(string kind)
    {
        var count = 0;
        DefinitionSet before;
        string reply;
        do
        {
            before = new DefinitionSet(_shards[0].State);
            reply = Define(_shards[0], kind, count++);
        }
        while (reply[0] != '-' && count < 1000);

        Assert.Equal(Refused, reply);
        Assert.Empty(new DefinitionSet(_shards[0].State).ChangesSince(before, Features.Current));
        Converge();
        Assert.InRange(_shards[1].State.StoredBytes, Half / 2, 3 * Half);
        _shards.Reload(0);
        Assert.Equal(Refused, Define(_shards[0], kind, count - 1));
    }

    [Fact]
    public void Deployment_beyond_the_limit_can_be_secured_and_emptied()
    {
        Limit(_shards[0], 100 * Half);
        for (var i = 0; i < 500; i++)
        {
            Define(_shards[0], "library", i);
            Define(_shards[0], "index", i);
            _shards[0].Do("SCRIPT", "LOAD", $"return {i} --{Padding}");
        }

        Limit(_shards[0], Half, dataBytes: _shards[0].State.StoredBytes);

        Assert.Equal("OK", _shards[0].Do("ACL", "SETUSER", Open, "app", "on", "nopass"));
        string[] removals = ["FT.DROPINDEX i0", "FUNCTION DELETE l0", "FUNCTION FLUSH", "SCRIPT FLUSH"];
        Assert.All(removals, removal => Assert.Equal("OK", _shards[0].Do(removal.Split(' '))));
        Converge();
        Assert.Equal(0, _shards[1].State.ScriptsKept.MemoryBytes);
    }

    [Theory]
    [InlineData(0, Half)]
    [InlineData(1, Half)]
    [InlineData(1, 100 * Half)]
    public void Scripts_beyond_the_limit_stay_in_their_shard_and_block_no_other_change(int shard, int ownHalf)
    {
        Limit(_shards[shard], ownHalf);
        for (var i = 0; i < 300; i++)
        {
            var source = $"return {i} --{Padding}";
            Assert.Equal($"\"{ScriptId.Of(TestLog.Bytes(source))}\"", _shards[shard].Do("SCRIPT", "LOAD", source));
            Assert.Equal($"{i}", _shards[shard].Do("EVALSHA", $"{ScriptId.Of(TestLog.Bytes(source))}", "0"));
            _shards.Step();
        }

        Assert.Equal("\"l0\"", Define(_shards[0], "library", 0));
        Converge();

        Assert.InRange(_shards[1 - shard].State.ScriptsKept.MemoryBytes, Half * 9 / 10, Half * 11 / 10);
    }

    [Fact]
    public void Store_without_shards_has_no_such_limit()
    {
        var store = TestLog.AtLevel(FeatureLevel.Current);
        Limit(store, Half);

        Assert.All(Enumerable.Range(0, 200), i => Assert.Equal($"\"l{i}\"", Define(store, "library", i)));
    }

    private static void Limit(TestLog log, long half, long dataBytes = 100 * Half)
    {
        var servers = new ServerLimits(0, 0, 0, new HeapLimit(dataBytes, CommandBytes: 2 * half));
        log.RunInternal(writer => SetMemoryLimits.Write(writer, new MemoryLimits(servers, EvictionPolicy.NoEviction, 0, 0, 0)));
    }

    /// <summary>The table of functions repeats the library's name for each, so "functions" takes far more memory than its source.</summary>
    private static string Define(TestLog log, string kind, int i) => log.Do(kind switch
    {
        "library" => ["FUNCTION", "LOAD", $"#!lua name=l{i}\nredis.register_function('f{i}', function() end) --{Padding}"],
        "functions" =>
        [
            "FUNCTION", "LOAD",
            $"#!lua name=l{i}{Padding[..190]}\nfor n = 1, 200 do redis.register_function('f{i}_' .. n, function() end) end",
        ],
        _ => ["FT.CREATE", $"i{i}", "PREFIX", "1", Padding, "SCHEMA", "tag", "TAG"],
    });

    private void Converge() => _shards.RunUntil(() => _shards.Shard(0).Definitions.Version == _shards.Shard(1).Definitions.Version);
}
