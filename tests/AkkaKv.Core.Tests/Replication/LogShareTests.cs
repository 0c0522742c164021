using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Servers whose log has the smallest share, 8 MiB, under entries of the largest size that is not uploaded.</summary>
[Trait("Speed", "Slow")]
public sealed class LogShareTests
{
    private const int ShareBytes = 8 << 20;

    private static readonly string Value = new('v', (5 << 18) - 1_000);

    private readonly TestCluster _cluster =
        TestCluster.Running(configure: static settings => settings with { Heap = new HeapTable(104 << 20, maxMemory: 8 << 20) });

    private long _peak;

    [Theory]
    [InlineData("nothing")]
    [InlineData("a follower")]
    [InlineData("a follower's disk")]
    [InlineData("the leader's disk")]
    [InlineData("all followers")]
    public void Entries_stay_within_the_share_and_are_all_applied_after_a_stall_of(string stalled)
    {
        for (var origin = 0; origin < 3; origin++) _cluster.Put(origin, "session", "open");
        _cluster.Run(100);
        _cluster.Servers[0].DiskHangs = stalled == "the leader's disk";
        _cluster.Servers[2].DiskHangs = stalled == "a follower's disk";
        if (stalled == "a follower") _cluster.Isolate(2);
        if (stalled == "all followers")
            _cluster.Drops = static (_, outgoing) => outgoing is { Message: Message.Replicate, To.Ordinal: not 0 };

        var origins = stalled == "a follower" ? 2 : 3;
        var replies = Enumerable.Range(0, 24).Select(number => _cluster.Put(number % origins, "key", Value)).ToList();
        Run(1_000);
        _cluster.Heal();
        foreach (var server in _cluster.Servers) server.DiskHangs = false;
        Run(3_500);

        Assert.All(replies, static reply => Assert.Equal(ReplyStatus.Committed, reply.Status));
        Assert.Single(_cluster.Servers.Select(static server => server.Replica!.State.AppliedIndex).Distinct());
        Assert.InRange(_peak, stalled == "nothing" ? 0 : Value.Length, ShareBytes);
    }

    [Fact]
    public void Entry_of_an_old_level_that_exceeds_the_share_is_applied()
    {
        var old = TestCluster.Running(configure: static settings => settings with
        {
            Heap = new HeapTable(128 << 20, maxMemory: 32 << 20),
            Operations = new OperationSet([.. OperationTable.All.Where(static operation => operation.Level <= 2)], level: 2),
        });

        var reply = old.Put(1, "key", new string('v', 2 * ShareBytes));
        old.Run(3_000);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
        Assert.All(old.Servers, static server => Assert.InRange(server.Replica!.LogBytes, 0, ShareBytes / 4));
    }

    private void Run(int milliseconds)
    {
        for (var step = 0; step < milliseconds; step += 10)
        {
            _cluster.Run(10);
            _peak = Math.Max(_peak, _cluster.Servers.Max(static server => server.Replica!.LogBytes + (server.Leader?.LogBytes ?? 0)));
        }
    }
}
