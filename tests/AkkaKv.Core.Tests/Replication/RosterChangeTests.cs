using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Changes of the servers (M1 to M10), in simulated time. A server's ordinal is its id minus one.</summary>
[Trait("Speed", "Slow")]
public sealed class RosterChangeTests
{
    [Fact]
    public void Cluster_grows_and_moves_to_new_servers_without_a_failed_or_delayed_write()
    {
        var cluster = Running(founders: 1);
        var count = 0;
        foreach (var voters in (int[][])[[1, 2, 3], [1, 2, 3, 4, 5], [3, 4, 5], [6, 7, 8]])
        {
            Assert.Null(Request(cluster, voters));
            for (var step = 0; !IsComplete(cluster, voters); step++)
            {
                Assert.InRange(step, 0, 500);
                var at = Array.FindLast(cluster.Servers, static server => server.Replica is { Status.Ready: true })!;
                var reply = cluster.Submit(at.Id.Ordinal, static writer => writer.IncrementBy("n"u8, 1));
                Run(cluster, 20);
                Assert.Equal(++count, reply.Integer);
            }
        }

        Assert.Equal([6, 7, 8], cluster.Servers.Where(static server => server.IsRunning).Select(static server => server.Id.Ordinal + 1));
        using var view = cluster.Servers[7].Replica!.State.OpenView();
        Assert.All(view.Sessions, static session => Assert.InRange(session.Ordinal.Ordinal, 5, 7));
    }

    [Fact]
    public void Dead_server_is_replaced_without_waiting_for_its_lease_again()
    {
        var cluster = Running(founders: 3);
        cluster.Servers[2].Kill();
        cluster.Run(1_000);

        Assert.Null(Request(cluster, [1, 2, 4]));
        for (var step = 0; !IsComplete(cluster, [1, 2, 4]); step++)
        {
            Assert.InRange(step, 0, 500);
            var reply = cluster.Put(1, "k", $"{step}");
            Run(cluster, 20);
            Assert.Equal(ReplyStatus.Committed, reply.Status);
        }

        // The dead server returns with its old roster, and is told that it was removed.
        cluster.Servers[2].Start();
        cluster.Servers[2].StartStandby();
        Run(cluster, 500);
        Assert.False(cluster.Servers[2].IsRunning);
    }

    [Fact]
    public void Read_replica_serves_current_reads_and_delays_no_write_when_it_fails()
    {
        var cluster = Running(founders: 3);
        Assert.Null(Request(cluster, [1, 2, 3], readReplicas: [4]));
        Run(cluster, 2_000);
        var write = cluster.Put(3, "k", "forwarded");
        cluster.Run(5);
        var read = cluster.Get(3, "k");
        cluster.Run(5);
        Assert.Equal((ReplyStatus.Committed, "forwarded"), (write.Status, read.Value));

        cluster.Isolate(3);
        (write, read) = (cluster.Put(1, "k", "next"), cluster.Get(3, "k"));
        cluster.Run(1);
        Assert.Equal((ReplyStatus.Committed, null), (write.Status, read.Value));
    }

    [Fact]
    public void Voters_do_not_change_until_the_new_server_has_joined_and_the_change_can_be_cancelled()
    {
        var cluster = Running(founders: 3);
        Assert.Null(Request(cluster, [1, 2, 4]));
        cluster.Run(20_000);
        Assert.Equal("v1 members {0 1 2 3} old {0 1 2} new {0 1 2} target {0 1 3} leaving {2}", RosterOf(cluster).ToString());

        Assert.Null(Request(cluster, [1, 2, 3]));
        cluster.Run(2_000);
        Assert.True(IsComplete(cluster, [1, 2, 3]));
    }

    [Theory]
    [InlineData("1 3", "the change would leave no working majority: of 2 voters, these do not work: 3")]
    [InlineData("", "a cluster needs 1 to 7 voters, but the change leaves 0")]
    [InlineData("1 2 3 4 5 6 7 8", "a cluster needs 1 to 7 voters, but the change leaves 8")]
    [InlineData("1 2 2", "server 2 is listed twice")]
    [InlineData("1 2 256", "server id 256 is not between 1 and 255")]
    public void Change_that_cannot_work_is_refused(string voters, string problem)
    {
        var cluster = Running(founders: 3);
        cluster.Servers[2].Kill();
        cluster.Run(2_000);

        Assert.Equal(problem, Request(cluster, [.. voters.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse)]));
        cluster.Run(500);
        Assert.False(RosterOf(cluster).IsLogged);
    }

    [Fact]
    public void Change_needs_an_ordinal_for_every_old_and_new_server()
    {
        var roster = Roster.Configured(3);
        var change = new MembershipChange(roster.Version, [new(4, "d", IsVoter: true), new(5, "e", IsVoter: true)]);

        Assert.Null(change.FindProblem(roster, roster.Voters, ordinals: 5));
        Assert.Equal(
            "a change involves at most 4 old and new servers, not 5; remove servers first",
            change.FindProblem(roster, roster.Voters, ordinals: 4));
    }

    [Fact]
    public void Roster_is_decoded_only_from_its_whole_encoding()
    {
        var roster = new MembershipChange(0, [new(2, "b", IsVoter: true), new(9, "ü", IsVoter: false)]).Begin(Roster.Configured(3));
        var bytes = RosterCodec.Encode(roster.EnterJoint().LeaveJoint().DropDismissed());

        Assert.Equal(bytes, RosterCodec.Encode(RosterCodec.Decode(bytes)!));
        Assert.Null(RosterCodec.Decode([.. bytes, 0]));
        for (var length = 0; length < bytes.Length; length++) Assert.Null(RosterCodec.Decode(bytes.AsSpan(0, length)));
    }

    /// <summary>Starts the founders of a cluster of eight machines. The others start with the roster that is committed by then.</summary>
    private static TestCluster Running(int founders)
    {
        TestCluster cluster = null!;
        cluster = new TestCluster(8, settings =>
            settings with { Roster = settings.Self.Ordinal < founders ? Roster.Configured(founders) : RosterOf(cluster) });
        foreach (var server in cluster.Servers[..founders]) server.Start();
        foreach (var server in cluster.Servers[1..founders]) server.StartStandby();
        cluster.Servers[0].Lead();
        cluster.Run(1_000);
        return cluster;
    }

    private static Roster RosterOf(TestCluster cluster) =>
        cluster.Servers.Select(static server => server.Replica?.Status.Roster).MaxBy(static roster => roster?.Version)!;

    private static bool IsComplete(TestCluster cluster, int[] voters) =>
        RosterOf(cluster) is { IsStable: true } roster && roster.Members.Select(static member => member.Id).SequenceEqual(voters);

    private static string? Request(TestCluster cluster, int[] voters, int[]? readReplicas = null)
    {
        var members = voters.Concat(readReplicas ?? []).Select(id => new DesiredMember(id, "", voters.Contains(id)));
        string? result = null;
        Array.Find(cluster.Servers, static server => server.IsRunning)!.Replica!.ChangeMembers(
            new ChangeMembers(new MembershipChange(RosterOf(cluster).Version, [.. members]), problem => result = problem));
        return result;
    }

    /// <summary>Advances time, starts the servers that have been added, and stops those that were notified of their removal.</summary>
    private static void Run(TestCluster cluster, int milliseconds)
    {
        for (; milliseconds > 0; milliseconds -= 20)
        {
            cluster.Run(20);
            foreach (var server in cluster.Servers)
            {
                if (server.Notices.Exists(static notice => notice is Notice.Removed))
                {
                    server.Kill();
                }
                else if (!server.IsRunning && server.Storage.Mode == StoreMode.Blank && RosterOf(cluster).Find(server.Id) is not null)
                {
                    server.Start();
                    server.StartStandby();
                }
            }
        }
    }
}
