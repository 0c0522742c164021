namespace AkkaKv.Core.Tests.Replication;

/// <summary>Every server tells of what it applies; only the one whose client made a change knows that client.</summary>
public sealed class ChangesOfReplicaTests
{
    [Fact]
    public void All_servers_tell_of_a_change_and_one_knows_whose_it_is()
    {
        var cluster = TestCluster.Running();
        var listeners = cluster.Servers.Select(server => new Listener(server.Changes)).ToArray();
        var reply = cluster.Put(1, "a", "1");
        cluster.Run(1_000);

        Assert.Equal(ReplyStatus.Committed, reply.Status);
        Assert.All(listeners, listener => Assert.Equal("new, set", string.Join(", ", listener.Heard.Select(change => change.Event.Name))));
        Assert.Equal([null, reply, null], listeners.Select(listener => listener.Heard[1].Origin));
    }

    [Fact]
    public void A_server_that_gets_a_snapshot_says_that_anything_may_have_changed()
    {
        var cluster = TestCluster.Running(3, static settings => settings with { LogTailBytes = 1_000 });
        cluster.Servers[2].Kill();
        for (var i = 0; i < 20; i++) cluster.Put(1, $"k{i}", new string('x', 1_000));
        cluster.Run(1_000);
        foreach (var slot in (int[])[0, 1])
        {
            cluster.Servers[slot].TakeSnapshot();
            cluster.Servers[slot].Kill();
            cluster.Servers[slot].Start();
        }

        cluster.Servers[0].Lead();
        var listener = new Listener(cluster.Servers[2].Changes);
        cluster.Servers[2].Start();
        cluster.Run(5_000);

        Assert.Equal("x", cluster.LocalGet(2, "k7")?[..1]);
        Assert.True(listener.Replacements > 0);
        Assert.Empty(listener.Heard);
    }

    [Fact]
    public void What_scripts_publish_is_said_once_at_each_server_and_not_again_after_a_restart()
    {
        var cluster = TestCluster.Running();
        var audiences = cluster.Servers.Select(server => new Audience(server.Changes)).ToArray();
        Publish("first");
        Assert.All(audiences, audience => Assert.Equal(["first"], audience.Heard));

        cluster.Servers[2].Kill();
        Publish("while it was away");
        cluster.Servers[2].Start();
        cluster.Run(5_000);
        Publish("last");
        Assert.Equal(["first", "while it was away", "last"], audiences[0].Heard);
        Assert.Equal(["first", "last"], audiences[2].Heard);

        foreach (var server in cluster.Servers) server.Kill();
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[0].Lead();
        cluster.Run(5_000);
        Publish("after all");
        Assert.All(audiences, audience => Assert.Equal(["last", "after all"], audience.Heard[^2..]));

        void Publish(string message)
        {
            var reply = cluster.Submit(1, writer => writer.Add("EVAL", "return redis.call('publish', 'c', ARGV[1])", "0", message));
            cluster.Run(1_000);
            Assert.Equal(0, reply.Integer);
        }
    }

    private sealed class Audience : IScriptSubscribers
    {
        public Audience(ChangeFeed feed) => feed.Subscribers = this;

        public List<string> Heard { get; } = [];

        public bool HasSubscribers(bool isSharded, ReadOnlySpan<byte> channel) => true;

        public void OnPublished(LogIndex index, ReadOnlySpan<ScriptMessage> messages)
        {
            foreach (var message in messages) Heard.Add(System.Text.Encoding.UTF8.GetString(message.Content));
        }
    }

    private sealed class Listener : IChangeListener
    {
        public Listener(ChangeFeed feed) => feed.Add(this);

        public bool IsListening => true;

        public List<KeyChange> Heard { get; } = [];

        public int Replacements { get; private set; }

        public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) => true;

        public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes) => Heard.AddRange(changes);

        public void OnReplaced() => Replacements++;
    }
}
