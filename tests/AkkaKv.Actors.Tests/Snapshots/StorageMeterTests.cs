using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Snapshots;

public sealed class StorageMeterTests
{
    [Fact]
    public async Task Start_reports_its_replay_until_the_log_is_applied()
    {
        await using var servers = await InProcessCluster.StartedAsync(3);
        var first = await servers.LeaderAsync();
        await first.PutAsync("color", "blue");
        await Task.WhenAll(servers.All.Select(static server => server.EndAsync()));
        IReplicaView view = first.View;

        // A server cannot tell by itself that its last entry is committed.
        first.Start();
        await Wait.UntilAsync(() => first.View.HasReplica);
        Assert.Equal(view.State.LastLogIndex.Value, view.ReadStorage().Replay.Total);

        foreach (var other in servers.All.Remove(first)) other.Start();
        await Wait.UntilAsync(() => view.ReadStorage().Replay == (0, 0));
    }
}
