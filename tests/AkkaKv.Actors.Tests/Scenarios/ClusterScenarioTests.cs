using Akka.Actor;

namespace AkkaKv.Actors.Tests.Scenarios;

/// <summary>
/// The specification of the store's core behaviour. Each test runs on a new cluster of three servers. Every server has a real
/// <see cref="KeyValueActor"/> and storage, and the <see cref="LeaderActor"/> runs under an Akka.NET cluster singleton. The test actor
/// is the client. <see cref="ClusterTestKit"/> has the set-up.
/// </summary>
public sealed class ClusterScenarioTests : ClusterTestKit
{
    [Fact]
    public async Task Put_at_a_follower_is_forwarded_to_the_singleton_and_readable_at_all_three_servers()
    {
        var follower = Followers[0];
        var singleton = InterceptSingleton();

        follower.KeyValue.Tell(Put("color", "blue"));

        await singleton.ExpectForwardedWriteAsync("blue", from: follower);
        await ExpectMsgAsync(Ok);
        foreach (var server in Servers)
        {
            server.KeyValue.Tell(Get("color"));
            await ExpectMsgAsync(new Value("blue"));
        }
    }

    [Fact]
    public async Task Put_is_not_confirmed_until_the_replicas_have_acknowledged_it()
    {
        var singleton = InterceptSingleton();
        singleton.HoldFollowerAcknowledgements();

        Leader.KeyValue.Tell(Put("color", "blue"));

        // All three replicas acknowledge the write, but only the acknowledgement from the leader's own server arrives.
        await singleton.ExpectForwardedWriteAsync("blue", from: Leader);
        await singleton.ExpectAllReplicasToAcknowledgeAsync();
        await ExpectNoMsgAsync(TimeSpan.FromMilliseconds(500));

        singleton.ReleaseAcknowledgements();

        await ExpectMsgAsync(Ok);
    }

    [Fact]
    public async Task Singleton_moves_when_its_server_leaves_and_writes_continue()
    {
        var (oldLeader, oldEpoch, survivors) = (Leader, Leader.View.Status.Epoch, Followers);
        oldLeader.KeyValue.Tell(Put("before", "1"));
        await ExpectMsgAsync(Ok);

        await oldLeader.LeaveAsync();

        // The client does not wait for the new leader. Its server holds the write until there is one.
        survivors[0].KeyValue.Tell(Put("after", "2"));
        await ExpectMsgAsync(Ok);
        var newLeader = await FindSingletonAsync();
        Assert.Contains(newLeader, survivors);
        Assert.True(newLeader.View.Status.Epoch > oldEpoch);
        Assert.False(oldLeader.View.Status.Ready);

        // The old leader rejoins and catches up. Neither write is lost.
        await RestartAsync(oldLeader);
        foreach (var server in Servers)
        {
            server.KeyValue.Tell(Get("before"));
            await ExpectMsgAsync(new Value("1"));
            server.KeyValue.Tell(Get("after"));
            await ExpectMsgAsync(new Value("2"));
        }
    }

    [Fact]
    public async Task Gateway_serves_several_TCP_clients_concurrently()
    {
        var gateway = await StartGatewayAsync(Followers[0]);
        RawClient[] clients = [.. Enumerable.Range(0, 8).Select(_ => Connect(gateway))];

        var sets = await AskAllAsync(i => $"SET key{i} value{i}");
        var increments = await AskAllAsync(_ => "INCR counter");
        var gets = await AskAllAsync(i => $"GET key{7 - i}");

        // The increments are serialized, and each client reads what another one wrote.
        Assert.All(sets, reply => Assert.Equal("+OK", reply));
        Assert.Equal([":1", ":2", ":3", ":4", ":5", ":6", ":7", ":8"], increments.Order(StringComparer.Ordinal));
        Assert.Equal(["value7", "value6", "value5", "value4", "value3", "value2", "value1", "value0"], gets);
        Leader.KeyValue.Tell(Get("counter"));
        await ExpectMsgAsync(new Value("8"));

        Task<string[]> AskAllAsync(Func<int, string> command) => Task.WhenAll(clients.Select((client, i) => Task.Factory.StartNew(
            () => client.Ask(command(i))[0], CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
    }
}
