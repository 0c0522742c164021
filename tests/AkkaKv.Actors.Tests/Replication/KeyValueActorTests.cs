using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Replication;

/// <summary>The lifecycle of a server's replica, with real storage.</summary>
public sealed class KeyValueActorTests
{
    [Fact]
    public async Task Draining_server_is_not_ready_until_it_restarts()
    {
        await using var servers = await InProcessCluster.StartedAsync(1);
        var server = servers.All[0];

        server.View.SendClientsAway();

        Assert.False(server.View.Status.Ready);
        Assert.Equal(server.Id, server.View.Status.Leader);
        await server.LeaveAsync();
        server.Start();
        await Wait.UntilAsync(() => server.View.Status.Ready, "it is ready again");
    }

    [Fact]
    public async Task Restarted_server_recovers_its_data_from_snapshot_and_log()
    {
        await using var servers = await InProcessCluster.StartedAsync(1);
        var server = servers.All[0];
        var value = new string('x', 10_000);
        for (var i = 0; i < 20; i++)
            await server.PutAsync($"key {i}", $"{i} {value}");
        await Wait.UntilAsync(() => server.View.Status.Snapshot > LogIndex.Zero, "a snapshot was written");

        await server.EndAsync();
        server.Start();
        await Wait.UntilAsync(() => server.View.Status.Ready, "it is ready again");

        Assert.Equal(20, server.View.State.Count);
        Assert.Equal((ReplyStatus.Committed, $"19 {value}"), await server.ReadAsync("key 19"));
        Assert.Null(server.Fatal);
    }
}
