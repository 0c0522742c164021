namespace AkkaKv.Core.Tests.Replication;

public sealed class ClientGuardTests
{
    private readonly HeapTable _heap = new(100 << 20, 4 << 20);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Replica_waits_a_while_for_the_eviction_of_clients_that_exceed_their_share(bool areFreed)
    {
        var cluster = RunWithTooManyClients(areEvicted: true);

        var reply = cluster.Put(0, "key", "value");
        cluster.Run(1_000);
        Assert.Null(reply.Status);

        if (areFreed) _heap.Report(HeapShare.Clients, 0);
        cluster.Run(areFreed ? 10 : 1_100);
        Assert.Equal(ReplyStatus.Committed, reply.Status);
    }

    [Fact]
    public void Replica_does_not_wait_for_memory_that_only_applying_frees()
    {
        var cluster = RunWithTooManyClients(areEvicted: false);

        var reply = cluster.Put(0, "key", "value");
        cluster.Run(100);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
    }

    private TestCluster RunWithTooManyClients(bool areEvicted)
    {
        var cluster = TestCluster.Running(servers: 1, settings => settings with { Heap = _heap });
        _heap.Report(HeapShare.Clients, 2 * _heap.LimitOf(HeapShare.Clients));
        _heap.EvictClients = () => areEvicted;
        return cluster;
    }
}
