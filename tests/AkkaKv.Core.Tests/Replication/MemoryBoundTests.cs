namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests that each server knows which limit the operator must raise (rule R23).</summary>
public sealed class MemoryBoundTests
{
    private const long MiB = 1 << 20;

    /// <summary>Only the second server has the settings. The others have larger limits. Sizes are in MiB.</summary>
    [Theory]
    [InlineData(100, 0, 4096, 0, "MaxMemory")]
    [InlineData(400, 0, 256, 0, "Heap")]
    [InlineData(160, 80, 256, 0, "Heap")]
    [InlineData(1000, 0, 4096, 10, "MaxData")]
    public void Server_with_the_lowest_limit_names_it(long maxMemory, long lowestMax, long heap, long maxData, string bound)
    {
        var cluster = TestCluster.Running(configure: settings => settings.Self.Ordinal == 1
            ? settings with
            {
                MemoryBytesMax = maxMemory * MiB,
                LowestMemoryBytesMax = lowestMax * MiB,
                Heap = new HeapTable(heap * MiB, maxMemory * MiB),
                DataBytesMax = maxData * MiB,
            }
            : settings with { MemoryBytesMax = 1000 * MiB, DataBytesMax = 2 * maxData * MiB });
        cluster.Run(500);

        Assert.Equal($"OtherServer {bound} OtherServer", BoundsOf(cluster));
    }

    [Fact]
    public void Limit_from_a_client_is_named_by_all()
    {
        var cluster = TestCluster.Running();
        cluster.Run(500);
        Assert.Equal("None None None", BoundsOf(cluster));

        cluster.Submit(0, static writer => writer.Add("CONFIG", "SET", "maxmemory", "5000000"));
        cluster.Run(500);

        Assert.Equal("ConfigSet ConfigSet ConfigSet", BoundsOf(cluster));
    }

    private static string BoundsOf(TestCluster cluster) =>
        string.Join(' ', cluster.Servers.Select(static server => server.Replica!.Status.MemoryBound));
}
