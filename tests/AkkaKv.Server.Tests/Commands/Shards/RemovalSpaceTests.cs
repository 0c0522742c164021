using AkkaKv.Server.Commands.Shards;
using AkkaKv.Transfer;
using static AkkaKv.Server.Tests.Commands.Shards.TestViews;

namespace AkkaKv.Server.Tests.Commands.Shards;

/// <summary>Shard 1 has 400 MiB, all of which would go to shard 2.</summary>
public sealed class RemovalSpaceTests
{
    private const long MiB = 1024 * 1024;

    private static readonly DeploymentView Deployment =
        View(Done, new ShardView(1, Ready(1, new(1, Done)) with { MemoryBytes = 400 * MiB }));

    [Theory]
    [InlineData(1100, 1600, false, true)]
    [InlineData(1101, 1600, false, false)] // A sixteenth is kept for the target's own clients.
    [InlineData(1600, 1600, true, true)]
    [InlineData(1600, 0, false, true)]
    public void Data_fits_if_its_target_has_room_or_evicts(long used, long max, bool evicts, bool fits)
    {
        var problem = RemovalSpace.FindProblem(Deployment, removed: 1, _ => new StoreMemory(used * MiB, max * MiB, evicts));

        Assert.Equal(fits ? null : "Shard 2 would receive", problem?.Split(" about ")[0]);
    }

    [Fact]
    public void Shard_that_is_down_is_not_asked() =>
        Assert.Null(RemovalSpace.FindProblem(View(Done, Deployment.Shards[1], Down(2)), removed: 1, _ => throw new IOException()));
}
