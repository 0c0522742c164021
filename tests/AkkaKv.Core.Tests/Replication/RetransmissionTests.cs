using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Rule R4: the leader repeats only what it has sent.</summary>
public sealed class RetransmissionTests
{
    [Fact]
    public void New_leader_whose_timer_fires_at_once_sends_no_entry_that_the_replicas_have()
    {
        var cluster = TestCluster.Running();
        cluster.Put(0, "k", "v");
        cluster.Run(2000);
        cluster.Servers[0].StandDown();
        var fetches = 0;
        cluster.Drops = (_, outgoing) =>
        {
            if (outgoing.Message is Message.Fetch) fetches++;
            return false;
        };

        cluster.Servers[1].TicksBeforeFlush = true;
        cluster.Servers[1].Lead();
        var reply = cluster.Put(1, "k", "w");
        cluster.Run(2000);

        Assert.Equal((ReplyStatus.Committed, 0), (reply.Status, fetches));
    }
}
