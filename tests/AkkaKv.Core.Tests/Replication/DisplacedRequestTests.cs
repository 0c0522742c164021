namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests rule R18 for requests that share an entry with one that exhausts the budget.</summary>
public sealed class DisplacedRequestTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Displaced_requests_are_resubmitted_first(int ordinal)
    {
        var cluster = TestCluster.Running();
        cluster.Submit(ordinal, static writer => writer.Set("k"u8, new byte[Limits.EntryWorkBytesMax]));
        cluster.Run(1_000);

        var expensive = cluster.Submit(ordinal, static writer =>
        {
            for (var i = 0; i < 100; i++) writer.Add("GETEX", "k", "PERSIST");
        });
        var others = Enumerable.Range(0, 10).Select(i => cluster.Put(ordinal, $"k{i}", "v")).ToList();
        cluster.Run(1_000);

        // One of the hundred commands was executed, and so were all the later requests.
        Assert.InRange(expensive.Reply!.Value.Results.Length, Limits.EntryWorkBytesMax, Limits.EntryWorkBytesMax + 100);
        Assert.All(others, static reply => Assert.Equal("+OK\r\n"u8, reply.Reply!.Value.Results.Span));
    }
}
