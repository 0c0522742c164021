using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests rule R22 with a mix of this version and a future one that has an additional command.</summary>
public sealed class UpgradeTests
{
    private static readonly OperationSet Next = new([.. OperationTable.All, new FutureCommand()]);

    private readonly bool[] _isUpgraded = new bool[3];

    [Theory]
    [InlineData(0, 2)]
    [InlineData(2, 0)]
    public void New_command_works_once_all_servers_are_upgraded_whichever_leads(int leader, int nextLeader)
    {
        _isUpgraded[2] = true;
        var cluster = Start(leader);
        var early = cluster.Submit(2, static writer => Write(writer, "early"));
        cluster.Run(6000);
        Assert.NotEqual(ReplyStatus.Committed, early.Status);
        CheckAllServe(cluster);

        cluster.Servers[leader].StandDown();
        cluster.Servers[nextLeader].Lead();
        cluster.Run(1000);
        CheckAllServe(cluster);
        Assert.All(cluster.Servers, static server => Assert.Equal(OperationSet.Supported.Level, server.Replica!.State.Level));

        for (var ordinal = 0; ordinal < 2; ordinal++)
        {
            _isUpgraded[ordinal] = true;
            cluster.Servers[ordinal].Kill();
            cluster.Servers[ordinal].Start();
            if (ordinal == nextLeader) cluster.Servers[2].Lead();
            cluster.Run(2000);
        }

        Assert.All(cluster.Servers, static server => Assert.Equal(Next.Level, server.Replica!.State.Level));
        var replies = cluster.Servers.Select(server => cluster.Submit(server.Id.Ordinal, static writer => Write(writer, "late"))).ToList();
        cluster.Run(100);
        Assert.All(replies, static reply => Assert.Equal(ReplyStatus.Committed, reply.Status));
        Assert.Equal("new", cluster.LocalGet(1, "late"));
    }

    [Fact]
    public void Upgraded_cluster_survives_a_failure_and_refuses_the_old_build()
    {
        Array.Fill(_isUpgraded, true);
        var cluster = Start(leader: 0);
        Assert.All(cluster.Servers, static server => Assert.Equal(Next.Level, server.Replica!.State.Level));

        cluster.Servers[0].Kill();
        cluster.Servers[1].Lead();
        cluster.Run(1000);
        var reply = cluster.Submit(1, static writer => Write(writer, "k"));
        cluster.Run(100);
        Assert.Equal(ReplyStatus.Committed, reply.Status);

        _isUpgraded[0] = false;
        var refusal = Assert.Throws<SoftwareTooOldException>(cluster.Servers[0].Start);
        Assert.Contains("Nothing is damaged", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Snapshot_stores_the_feature_level_before_data_that_needs_it()
    {
        Array.Fill(_isUpgraded, true);
        var cluster = Start(leader: 0);
        var snapshot = TestStorage.Encode(cluster.Servers[0].Replica!.State);

        var reader = new SnapshotReader { SupportedOperations = Next };
        reader.Append(snapshot);
        Assert.Equal(Next.Level, reader.Complete().Level);
        Assert.Throws<SoftwareTooOldException>(() => new SnapshotReader().Append(snapshot));
    }

    private static void Write(OperationWriter writer, string key)
    {
        writer.Begin(Next.Find(FutureCommand.Number)!, 1);
        writer.Add(TestCluster.Bytes(key));
    }

    private static void CheckAllServe(TestCluster cluster)
    {
        var replies = cluster.Servers.Select(server => cluster.Put(server.Id.Ordinal, "k", "v")).ToList();
        cluster.Run(1000);
        Assert.All(replies, static reply => Assert.Equal(ReplyStatus.Committed, reply.Status));
    }

    private TestCluster Start(int leader)
    {
        var cluster = new TestCluster(configure: settings =>
            settings with { Operations = _isUpgraded[settings.Self.Ordinal] ? Next : OperationSet.Supported });
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[leader].Lead();
        cluster.Run(1000);
        return cluster;
    }

    private sealed class FutureCommand() : Operation(
        Number, "string", "NOVELTY key", "A command of the next version.", CommandFlags.Write, KeySpec.One)
    {
        public const int Number = 499;

        public override int Level => FeatureLevel.Current + 1;

        internal override void Run(ref Execution x)
        {
            x.Write(x.LookupForWrite(x[1]), "new"u8, Item.NoExpiry);
            x.Reply.Ok();
        }
    }
}
