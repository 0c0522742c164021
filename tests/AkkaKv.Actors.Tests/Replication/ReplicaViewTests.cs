using AkkaKv.Core;

namespace AkkaKv.Actors.Tests.Replication;

public sealed class ReplicaViewTests
{
    [Fact]
    public void View_without_a_replica_serves_nothing_and_is_not_ready()
    {
        var view = new ReplicaView(new ReplicaId(1));

        Assert.False(view.Reads.TryGet("key"u8, static _ => Assert.Fail("It was served.")));
        Assert.False(view.Reads.TryRead(0, static (_, _) => Assert.Fail("It was served.")));
        Assert.False(view.Status.Ready);
        Assert.False(view.Status.LeaseValid);
        Assert.Null(view.Status.Leader);
        Assert.Equal(new ReplicaId(1), view.Status.Id);
        Assert.Equal(0, view.State.Count);
        Assert.Null(view.DiskCounters);
    }
}
