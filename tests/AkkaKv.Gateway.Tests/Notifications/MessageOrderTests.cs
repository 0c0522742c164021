using System.Text;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tests.Routing;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Tests.Notifications;

/// <summary>Tests that the messages of scripts and of PUBLISH keep one order, and are not lost. The test plays the other server.</summary>
public sealed class MessageOrderTests : IDisposable
{
    private const int MiB = 1024 * 1024;

    private readonly GatewayFixture _fixture = new(static settings => settings with { PeerMessageWait = RawClient.Timeout });
    private readonly RawClient _publisher;
    private readonly RawClient _subscriber;

    public MessageOrderTests()
    {
        (_publisher, _subscriber) = (_fixture.Connect(), _fixture.Connect());
        _subscriber.Run("SUBSCRIBE c => [subscribe, c, 1]", "SSUBSCRIBE c => [ssubscribe, c, 1]");
    }

    public void Dispose() => _fixture.Dispose();

    /// <param name="pattern">P is PUBLISH, S is SPUBLISH, E is a script that publishes, and brackets are a transaction.</param>
    [Theory]
    [InlineData("EP")]
    [InlineData("ES")]
    [InlineData("E[P]")]
    [InlineData("[E]P")]
    [InlineData("[PESEP]P")]
    public void Messages_of_one_connection_keep_their_order(string pattern)
    {
        var count = 0;
        _publisher.Send(string.Concat(string.Concat(Enumerable.Repeat(pattern, 50)).Select(step => step switch
        {
            '[' => "MULTI\r\n",
            ']' => "EXEC\r\n",
            'E' => Script($"{count++}"),
            _ => $"{(step == 'S' ? "S" : "")}PUBLISH c {count++}\r\n",
        })));
        Assert.Equal(Enumerable.Range(0, count).Select(static number => $"{number}"), Receive(count));
    }

    [Theory]
    [InlineData(FeatureLevel.V5)]
    [InlineData(FeatureLevel.V6)]
    public void Transaction_with_a_script_keeps_the_replies_of_its_messages(int level)
    {
        using var fixture = new GatewayFixture(level: level);
        var (subscriber, client) = (fixture.Connect(), fixture.Connect());
        subscriber.Run("SUBSCRIBE c => [subscribe, c, 1]", "PSUBSCRIBE * => [psubscribe, *, 2]");
        string[][] commands =
        [
            ["PUBLISH", "c", "x"], ["ECHO", "local"], ["EVAL", "return 7", "0"], ["SPUBLISH", "c", "x"],
            ["PUBLISH", new string('c', Limits.KeyBytesMax + 1), "x"], ["INCR", "n"],
        ];
        client.Run("MULTI => OK");
        Assert.All(commands, command => Assert.Equal("QUEUED", client.Do(command)));
        client.Run("EXEC => [2, local, 7, 0, -ERR channel is longer than the 65536 bytes allowed, 1]");
        Assert.Equal("[message, c, x]", subscriber.Read().ToString());
        fixture.AssertLogIsValidAt(level);
    }

    [Fact]
    public void Transaction_with_a_script_receives_its_message_on_a_channel_that_it_has_subscribed_to()
    {
        _publisher.Do("HELLO", "3");
        _publisher.Run("MULTI => OK", "SUBSCRIBE q => QUEUED", "EVAL return(7) 0 => QUEUED", "PUBLISH q m => QUEUED");
        _publisher.Run("EXEC => [[subscribe, q, 1], 7, 1]");
        Assert.Equal("[message, q, m]", _publisher.Read().ToString());
    }

    [Fact]
    public void Broadcast_after_a_script_names_its_entry()
    {
        _publisher.Send(Script("first") + "PUBLISH c second\r\n");
        Assert.Equal(["first", "second"], Receive(2));
        AwaitBroadcast(PublicationKind.Message);
        Assert.Equal(
            [PublicationKind.AfterEntry, PublicationKind.Message],
            Sent().Select(static sent => sent.Kind).Where(static kind => kind != PublicationKind.RequestEvents));
        Assert.Equal(_fixture.Replica.State.AppliedIndex.Value, BitConverter.ToInt64(AwaitBroadcast(PublicationKind.AfterEntry)));
    }

    [Fact]
    public void Message_of_another_server_waits_for_the_entry_that_it_follows_and_for_no_later_one()
    {
        Deliver(_fixture, PublicationKind.AfterEntry, [], BitConverter.GetBytes(_fixture.Replica.State.AppliedIndex.Value + 1));
        Deliver(_fixture, PublicationKind.Message, "c"u8, "second"u8);
        Deliver(_fixture, PublicationKind.RequestReceipt, [], new byte[16]);
        AwaitBroadcast(PublicationKind.Receipt);

        _publisher.Send(Script("first"));
        _publisher.Read();
        _publisher.Send(Script("third"));
        Assert.Equal(["first", "second", "third"], Receive(3));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("MULTI\r\n", "EXEC\r\n")]
    public void Script_waits_until_the_other_servers_have_the_earlier_messages(string before, string after)
    {
        _fixture.Replica.Peers = [Peer(0), Peer(1), Peer(2) with { Reachable = false }];
        _publisher.Send("PUBLISH c first\r\n" + before + Script("third") + after);
        var request = AwaitBroadcast(PublicationKind.RequestReceipt);
        Deliver(_fixture, PublicationKind.Receipt, [1], new byte[16]); // It answers the request of another server.
        _fixture.Connect().Do("EVAL", "redis.call('publish', 'c', 'second')", "0");

        Deliver(_fixture, PublicationKind.Receipt, [1], request);
        Assert.Equal(["first", "second", "third"], Receive(3));
    }

    [Fact]
    public void Publisher_keeps_to_the_pace_of_the_other_servers()
    {
        _fixture.Replica.Peers = [Peer(1)];
        var other = _fixture.Connect();
        for (var i = 0; i < 3; i++)
            Assert.Equal("0", _publisher.Do("PUBLISH", "elsewhere", new string('v', 3 * MiB)));
        _publisher.Send("PUBLISH c second\r\n");
        var request = AwaitBroadcast(PublicationKind.RequestReceipt);
        other.Do("EVAL", "redis.call('publish', 'c', 'first')", "0");
        Assert.Equal(["first"], Receive(1));

        Deliver(_fixture, PublicationKind.Receipt, [1], request);
        Assert.Equal(["second"], Receive(1));
    }

    [Fact]
    public void Publisher_waits_again_if_others_have_taken_the_room()
    {
        _fixture.Replica.Peers = [Peer(1)];
        using var client = new ProcessorClient(_fixture.Context);
        client.BeforeSlowWork = () =>
        {
            if (client.ThreadPoolSteps == 1)
                Assert.True(_fixture.Context.Publications.TryAdd(PublicationKind.Message, "elsewhere"u8, new byte[49 * MiB]));
        };

        // The client's waits take no time, so the other server soon counts as silent.
        Assert.Equal("1", client.Execute([["PUBLISH", "c", new string('v', MiB / 2)]]).Single().ToString());
        Assert.InRange(client.ThreadPoolSteps, 2, 3);
        Assert.Equal(MiB / 2, Receive(1)[0].Length);
    }

    [Fact]
    public async Task Messages_of_another_shard_keep_to_the_pace_of_the_other_servers()
    {
        _fixture.Replica.Peers = [Peer(1)];
        var batches = new PublicationBuffer();
        batches.Add(PublicationKind.Message, "elsewhere"u8, new byte[9 * MiB]);
        batches.Add(PublicationKind.Message, "c"u8, "last"u8);

        var delivery = _fixture.Context.CrossShardMessages.DeliverAsync((byte[])[.. batches.Take().Span, .. batches.Take().Span]);
        var request = AwaitBroadcast(PublicationKind.RequestReceipt);
        Assert.False(delivery.IsCompleted);

        Deliver(_fixture, PublicationKind.Receipt, [1], request);
        await delivery.WaitAsync(RawClient.Timeout);
        Assert.Equal(["last"], Receive(1));
    }

    [Fact]
    public void Silent_server_and_missing_entry_delay_messages_only_briefly()
    {
        using var fixture = new GatewayFixture(static settings => settings with { PeerMessageWait = TimeSpan.FromMilliseconds(100) });
        var (subscriber, publisher) = (fixture.Connect(), fixture.Connect());
        subscriber.Run("SUBSCRIBE c => [subscribe, c, 1]");
        fixture.Replica.Peers = [Peer(1)];
        publisher.Send("PUBLISH other x\r\n" + Script("x"));
        Assert.Equal("[message, c, x]", subscriber.Read().ToString());

        // Only the first script waits for the silent server.
        fixture.Connect().Run("PUBLISH other x => 0");
        Assert.True(fixture.Context.Receipts.HasArrived(fixture.Context.Publications.Position, null, EventLoop.Clock));

        Deliver(fixture, PublicationKind.AfterEntry, [], BitConverter.GetBytes(long.MaxValue));
        Deliver(fixture, PublicationKind.Message, "c"u8, "late"u8);
        Assert.Equal("[message, c, late]", subscriber.Read().ToString());
    }

    [Theory]
    [InlineData(false, 80, true)]
    [InlineData(true, 5, true)]
    [InlineData(true, 80, false)]
    public void Script_waits_for_every_server_but_a_distant_read_replica(bool isReadReplica, int ackMilliseconds, bool waits)
    {
        var (two, one) = (Roster.Configured(2), Roster.Configured(1));
        _fixture.Replica.Roster = isReadReplica ? two with { Quorum = one.Quorum, TargetVoters = one.TargetVoters } : two;
        _fixture.Replica.Peers = [Peer(1) with { AckTime = TimeSpan.FromMilliseconds(ackMilliseconds) }];
        _publisher.Run("PUBLISH other x => 0");

        Assert.Equal(waits, !_fixture.Context.Receipts.HasArrivedNearby(_fixture.Context.Publications.Position, null, EventLoop.Clock));
    }

    [Fact]
    public void All_messages_of_a_large_script_are_delivered()
    {
        _publisher.Run($"SETRANGE frame {(6 * MiB) - 1} x => {6 * MiB}");
        const string Frames = "local frame = redis.call('get', KEYS[1]) for i = 1, 4 do redis.call('publish', 'c', frame) end";
        Assert.Equal("nil", _publisher.Do("EVAL", Frames, "1", "frame"));
        Assert.All(Receive(4), static content => Assert.Equal(6 * MiB, content.Length));
    }

    [Fact]
    public void Full_backlog_disconnects_only_the_subscribers_that_miss_a_message()
    {
        var other = _fixture.Connect();
        other.Run("SUBSCRIBE other => [subscribe, other, 1]");
        var messages = new ScriptMessages(_fixture.Context.Channels, _fixture.Context.CrossShardMessages, ActorRefs.Nobody);
        var large = new ScriptMessage(IsSharded: false, [.. "c"u8], new byte[8 * MiB], IsForwarded: false);
        messages.OnPublished(new LogIndex(1), [.. Enumerable.Repeat(large, 20)]);
        messages.OnPublished(new LogIndex(2), [large with { Channel = [.. "other"u8] }]);
        messages.ReportLosses();
        _subscriber.Run("PING => [pong, ]");

        messages.OnPublished(new LogIndex(3), [large, large, large]);
        messages.ReportLosses();
        Assert.Equal("", _subscriber.ReadToEnd());
        other.Run("PING => [pong, ]");
    }

    private static string Script(string content) => $"EVAL \"redis.call('publish', 'c', ARGV[1])\" 0 {content}\r\n";

    private static PeerStatus Peer(byte ordinal) => new(new ReplicaId(ordinal), default, LeaseGranted: true, Reachable: true);

    private static void Deliver(GatewayFixture fixture, PublicationKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        Assert.True(SpinWait.SpinUntil(() => fixture.Replica.Gateway is not null, RawClient.Timeout));
        new Publications(batch => fixture.Replica.BroadcastToGateway(batch.Bytes.ToArray()), fixture.Context.ClientMemory)
            .TryAdd(kind, channel, content);
    }

    private string[] Receive(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => Encoding.Latin1.GetString(_subscriber.Read().Items[2].Bytes.Span))];

    /// <summary>Returns the content of the first publication of a kind.</summary>
    private byte[] AwaitBroadcast(PublicationKind kind)
    {
        Assert.True(SpinWait.SpinUntil(() => Sent().Exists(sent => sent.Kind == kind), RawClient.Timeout));
        return Sent().Find(sent => sent.Kind == kind).Content.ToArray();
    }

    private List<(PublicationKind Kind, ReadOnlyMemory<byte> Content)> Sent()
    {
        var sent = new List<(PublicationKind, ReadOnlyMemory<byte>)>();
        foreach (var batch in _fixture.Replica.Broadcasts)
        {
            for (var rest = batch.Span; Publications.TryRead(ref rest, out var kind, out _, out var content);)
                sent.Add((kind, batch.Slice(batch.Length - rest.Length - content.Length, content.Length)));
        }

        return sent;
    }
}
