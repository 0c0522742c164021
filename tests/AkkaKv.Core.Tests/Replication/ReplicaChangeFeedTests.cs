using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests the change feed of replicas. Every server publishes what it applies, but only the origin knows the client.</summary>
public sealed class ReplicaChangeFeedTests
{
    [Fact]
    public void All_servers_publish_a_change_and_only_the_origin_knows_the_client()
    {
        var cluster = TestCluster.Running();
        var listeners = cluster.Servers.Select(server => new Listener(server.Changes)).ToArray();
        var reply = cluster.Put(1, "a", "1");
        cluster.Run(1_000);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
        Assert.All(
            listeners, listener => Assert.Equal("new, set", string.Join(", ", listener.Received.Select(change => change.Event.Name))));
        Assert.Equal([null, reply, null], listeners.Select(listener => listener.Received[1].Origin));
    }

    [Fact]
    public void Installing_a_snapshot_notifies_listeners_of_a_replacement()
    {
        var cluster = TestCluster.Running(3, static settings => settings with { LogTailBytes = 1_000 });
        cluster.Servers[2].Kill();
        for (var i = 0; i < 20; i++) cluster.Put(1, $"k{i}", new string('x', 1_000));
        cluster.Run(1_000);
        foreach (var ordinal in (int[])[0, 1])
        {
            cluster.Servers[ordinal].TakeSnapshot();
            cluster.Servers[ordinal].Kill();
            cluster.Servers[ordinal].Start();
        }

        cluster.Servers[0].Lead();
        var listener = new Listener(cluster.Servers[2].Changes);
        cluster.Servers[2].Start();
        cluster.Run(5_000);

        Assert.Equal("x", cluster.LocalGet(2, "k7")?[..1]);
        Assert.True(listener.Replacements > 0);
        Assert.Empty(listener.Received);
    }

    [Fact]
    public void Script_messages_are_published_once_per_server_and_not_again_after_a_restart()
    {
        var cluster = TestCluster.Running();
        var subscribers = cluster.Servers.Select(server => new ScriptSubscriber(server.Changes)).ToArray();
        Publish("first");
        Assert.All(subscribers, subscriber => Assert.Equal(["first"], subscriber.Received));

        cluster.Servers[2].Kill();
        Publish("while it was down");
        cluster.Servers[2].Start();
        cluster.Run(5_000);
        Publish("last");
        Assert.Equal(["first", "while it was down", "last"], subscribers[0].Received);
        Assert.Equal(["first", "last"], subscribers[2].Received);

        foreach (var server in cluster.Servers) server.Kill();
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[0].Lead();
        cluster.Run(5_000);
        Publish("after all");
        Assert.All(subscribers, subscriber => Assert.Equal(["last", "after all"], subscriber.Received[^2..]));

        void Publish(string message)
        {
            var reply = cluster.Submit(1, writer => writer.Add("EVAL", "return redis.call('publish', 'c', ARGV[1])", "0", message));
            cluster.Run(1_000);
            Assert.Equal(0, reply.Integer);
        }
    }

    [Fact]
    public void Only_the_origin_of_a_script_forwards_its_messages_to_other_shards()
    {
        const string Script = "redis.call('spublish', 'c', 'within') return redis.call('publish', 'c', ARGV[1])";
        var cluster = TestCluster.Running();
        var subscribers = cluster.Servers.Select(server => new ScriptSubscriber(server.Changes) { IsSubscribed = false }).ToArray();
        var create = ShardOperation.Request<ShardCreate>(ShardEncoder.Encode(TestShards.Listing(0)));

        Submit(writer => writer.Add("EVAL", Script, "0", "outside a deployment"));
        Submit(writer => writer.Write(OperationTable.Get<ShardCreate>(), create.Arguments, Limits.ValueBytesMax));
        Submit(writer => writer.Add("EVAL", Script, "0", "in a shard"));

        Assert.Equal([[], ["forwarded in a shard"], []], subscribers.Select(static subscriber => subscriber.Received));

        void Submit(Action<OperationWriter> write)
        {
            cluster.Submit(1, write);
            cluster.Run(1_000);
        }
    }

    private sealed class ScriptSubscriber : IScriptSubscribers
    {
        public ScriptSubscriber(ChangeFeed feed) => feed.Subscribers = this;

        public List<string> Received { get; } = [];

        public bool IsSubscribed { get; init; } = true;

        public bool HasSubscribers(bool isSharded, ReadOnlySpan<byte> channel) => IsSubscribed;

        public void OnPublished(LogIndex index, ReadOnlySpan<ScriptMessage> messages)
        {
            foreach (var message in messages)
                Received.Add((message.IsForwarded ? "forwarded " : "") + System.Text.Encoding.UTF8.GetString(message.Content));
        }
    }

    private sealed class Listener : IChangeListener
    {
        public Listener(ChangeFeed feed) => feed.Add(this);

        public bool IsListening => true;

        public List<KeyChange> Received { get; } = [];

        public int Replacements { get; private set; }

        public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) => true;

        public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes) => Received.AddRange(changes);

        public void OnReplaced() => Replacements++;
    }
}
