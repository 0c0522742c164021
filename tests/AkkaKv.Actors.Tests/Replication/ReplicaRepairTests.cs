using System.Runtime.CompilerServices;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Actors.Tests.Replication;

/// <summary>Rule R25 with real storage and real streams.</summary>
public sealed class ReplicaRepairTests
{
    [Fact]
    public async Task A_corrupted_value_is_repaired_and_stays_repaired_after_a_restart()
    {
        await using var servers = await InProcessCluster.StartedAsync(3);
        var leader = await servers.LeaderAsync();
        var victim = servers.All.First(server => server.Id != leader.Id);
        await leader.PutAsync("counter", "10");
        await Wait.UntilAsync(() => victim.View.State is { Checksum: not null, Count: 1 }, "checksums are enabled");
        var corrupted = victim.View.State;

        Unsafe.AsRef(in corrupted.Find("counter"u8, database: 0, ItemAccess.View)!.Value[0]) = (byte)'7';
        for (var i = 0; i < 10; i++)
            await leader.PutAsync("filler", new string('x', 10_000));
        await Wait.UntilAsync(() => victim.View.Status.Snapshot > LogIndex.Zero, "the wrong value is in a snapshot");
        Assert.Equal(":11\r\n", await leader.CommitAsync(writer => writer.IncrementBy("counter"u8, 1)));
        await Wait.UntilAsync(() => IsRepaired(victim.View, corrupted), "the server is repaired");
        Assert.Equal((ReplyStatus.Committed, "11"), await victim.ReadAsync("counter"));

        var repairedAt = victim.View.Status.Snapshot;
        await victim.LeaveAsync();
        victim.Start();
        await Wait.UntilAsync(() => victim.View.Status.Ready, "the server is back");
        Assert.Equal((ReplyStatus.Committed, "11"), await victim.ReadAsync("counter"));
        Assert.Equal(repairedAt, victim.View.Status.Snapshot);
        Assert.All(servers.All, server => Assert.Null(server.Fatal));
    }

    private static bool IsRepaired(ReplicaView view, KeyValueState corrupted) =>
        view.State != corrupted && view.Status is { Ready: true, Divergence: Divergence.None };
}
