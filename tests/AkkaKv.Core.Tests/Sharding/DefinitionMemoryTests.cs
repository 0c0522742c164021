using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Sharding;

/// <summary>Definitions that one shard accepts, and another has no memory for (rule S6).</summary>
public sealed class DefinitionMemoryTests : IDisposable
{
    private const int Count = 100;

    private static readonly HeapLimit Heap = new(DataBytes: 400_000, CommandBytes: 100_000);
    private static readonly string Padding = " --" + new string('x', 10_000);

    private readonly TestDeployment _shards = new(2);

    public void Dispose() => _shards.Dispose();

    [Theory]
    [InlineData("SCRIPT", false)]
    [InlineData("SCRIPT", true)]
    [InlineData("FUNCTION", false)]
    [InlineData("FUNCTION", true)]
    public void Shard_stays_below_its_ceiling_and_catches_up_after_a_flush(string kind, bool restartsSender)
    {
        Limit(1, Heap);

        Load(0, kind);

        Assert.InRange(_shards[1].State.StoredBytes, Heap.HardBytes, Heap.CeilingBytes);
        Assert.NotEqual(VersionOf(0), VersionOf(1));
        if (restartsSender) _shards.Reload(0);
        Assert.Equal("OK", _shards[0].Do(kind, "FLUSH"));
        _shards.RunUntil(() => VersionOf(0) == VersionOf(1));
        Assert.InRange(_shards[1].State.StoredBytes, 0, Heap.DataBytes);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Scripts_wait_until_a_shard_has_more_memory(int small)
    {
        Limit(small, Heap);

        Load(1 - small, "SCRIPT");

        Assert.InRange(_shards[small].State.StoredBytes, Heap.HardBytes, Heap.CeilingBytes);
        Limit(small, Heap with { DataBytes = 10 * Heap.DataBytes });
        _shards.RunUntil(() => VersionOf(0) == VersionOf(1) && _shards[small].State.ScriptsKept.Scripts == Count);
    }

    [Fact]
    public void Shard_beyond_its_ceiling_still_receives_users()
    {
        Limit(1, new HeapLimit(DataBytes: 1, CommandBytes: 1));

        Assert.Equal("OK", _shards[0].Do("ACL", "SETUSER", UserList.Open.ToString(), "app", "on", "nopass"));

        _shards.RunUntil(() => _shards[1].State.Users?.IsSameAs(_shards[0].State.Users!) == true);
    }

    private long VersionOf(int shard) => _shards.Shard(shard).Definitions.Version;

    private void Limit(int shard, HeapLimit heap) => _shards[shard].RunInternal(
        writer => SetMemoryLimits.Write(writer, new MemoryLimits(new ServerLimits(0, 0, 0, heap), EvictionPolicy.NoEviction, 0, 0, 0)));

    private void Load(int shard, string kind)
    {
        for (var i = 0; i < Count; i++)
        {
            var source = kind == "SCRIPT" ? $"return {i}" : $"#!lua name=l{i}\nredis.register_function('f{i}', function() end)";
            Assert.NotEqual('-', _shards[shard].Do(kind, "LOAD", source + Padding)[0]);
            for (var step = 0; step < 10; step++) _shards.Step();
        }
    }
}
