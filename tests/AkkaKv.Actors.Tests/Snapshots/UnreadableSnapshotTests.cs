using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Actors.Tests.Snapshots;

/// <summary>Rule R31 with real storage.</summary>
public sealed class UnreadableSnapshotTests
{
    [Fact]
    public async Task A_snapshot_that_does_not_read_back_raises_an_alarm_and_replaces_nothing()
    {
        await using var servers = await InProcessCluster.StartedAsync(1);
        var server = await servers.LeaderAsync();
        await server.CommitAsync(writer => writer.Add("SADD", "set", "member"));
        await WriteUntil(() => server.View.Status.Snapshot > LogIndex.Zero);
        await server.CommitAsync(writer => writer.Add("SADD", "damaged", "member"));
        var damagedAt = server.View.State.AppliedIndex;

        Damage(server.View.State);
        await WriteUntil(() => server.View.Status.IsSnapshotUnreadable);

        Assert.InRange(server.View.Status.Snapshot.Value, 1, damagedAt.Value);
        Assert.Null(server.Fatal);

        await server.CommitAsync(writer => writer.Delete("damaged"u8));
        await WriteUntil(() => server.View.Status is { IsSnapshotUnreadable: false } status && status.Snapshot > damagedAt);

        async Task WriteUntil(Func<bool> condition)
        {
            for (var writes = 0; !condition(); writes++)
            {
                Assert.InRange(writes, 0, 3000);
                await server.PutAsync("filler", new string('x', 10_000));
                await Task.Delay(20);
            }
        }
    }

    private static void Damage(KeyValueState state)
    {
        var page = ((RecordItem)state.Find("damaged"u8, database: 0, ItemAccess.View)!).Record.Value;
        page[^("member".Length + sizeof(uint))] ^= 1; // The member is preceded by neither its hash nor a sequence number.
    }
}
