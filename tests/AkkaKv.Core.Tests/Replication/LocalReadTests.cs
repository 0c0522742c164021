using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Runs alone, because garbage collections caused by other tests can distort this thread's allocation count.</summary>
[CollectionDefinition(nameof(LocalReadTests), DisableParallelization = true)]
[Collection(nameof(LocalReadTests))]
public sealed class LocalReadTests
{
    private static readonly Action<Item?> Read = static _ => { };

    [Theory]
    [InlineData("present")]
    [InlineData("absent")]
    public void A_read_under_the_lease_allocates_nothing(string name)
    {
        var cluster = TestCluster.Running();
        cluster.Put(0, "present", "v");
        cluster.Run(100);
        var reads = cluster.Servers[1].Replica!.Reads;
        var key = TestCluster.Bytes(name);
        var view = new RecordItem();
        Assert.True(reads.TryBorrow(key, Read, view, database: 0));

        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 1_000; i++)
            reads.TryBorrow(key, Read, view, database: 0);
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }
}
