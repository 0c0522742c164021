using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Sharding;

/// <summary>Tests moves of slots whose values are cold (rule R38).</summary>
public sealed class ColdSlotMoveTests : IDisposable
{
    private const int Keys = 60;

    private readonly TestDeployment _deployment = new(shards: 2);
    private readonly ColdDisk _disk = new();

    public ColdSlotMoveTests()
    {
        for (var key = 0; key < Keys; key++) _deployment.Route($"SETRANGE {{a}}{key} 100000 {key}");
        _deployment[0].Disk = _disk;
        _deployment.Do<ShardMove>(0, "0-16383", 1);
    }

    public void Dispose() => _deployment.Dispose();

    [Fact]
    public void Values_are_loaded_in_bounded_batches_by_the_readers()
    {
        _deployment.RunUntil(() => _disk.Values.Reads > 0);
        Assert.InRange(_disk.Values.Reads, 1, Keys / 2);
        Assert.Equal((0, null), (_disk.Values.CacheBytes, _disk.Values.TryTakeAccessed()));
        for (var key = 0; key < Keys; key += 2) _deployment.Route($"APPEND {{a}}{key} !");
        _deployment.Settle();

        Assert.Equal(0, _disk.BlockingReads);
        for (var key = 0; key < Keys; key++)
            Assert.Equal(key % 2 == 0 ? $"{key}!" : $"{key}", _deployment[1].Get($"{{a}}{key}")![100_000..]);
    }

    [Fact]
    public void A_damaged_value_fails_the_attempt_and_a_later_one_moves_it()
    {
        _disk.IsBroken = true;
        _deployment.RunUntil(() => _deployment.Calls.Contains("abort", StringComparer.OrdinalIgnoreCase));
        Assert.Equal(0, _deployment[1].State.Count);

        _disk.IsBroken = false;
        _deployment.Settle();

        Assert.Equal(Keys, _deployment[1].State.Count);
    }
}
