using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Actors.Tests.Streams;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Actors.Tests.Links;

/// <summary>Requests reach some server of another shard although others fail.</summary>
public sealed class LinkTests : IDisposable
{
    private readonly LinkServer _sender = new();
    private readonly LinkServer _receiver = new();

    public void Dispose()
    {
        _sender.Dispose();
        _receiver.Dispose();
    }

    [Theory]
    [InlineData("down")]
    [InlineData("frozen")]
    [InlineData("not ready")]
    public async Task Call_moves_on_from_a_primary_that_cannot_execute_it(string condition)
    {
        using var unready = new LinkServer { IsReady = false };
        using var frozen = Listen();
        var primary = unready.Listed with
        {
            StreamPort = condition == "down" ? FreePorts.Take(1)[0] : condition == "frozen" ? PortOf(frozen) : unready.Listed.StreamPort,
        };
        var directory = LinkServer.DirectoryOf([_sender.Listed], [primary, _receiver.Listed]);
        _sender.Join(0, directory);
        _receiver.Join(1, directory);
        unready.Join(1, directory);

        Assert.Equal("x", await _sender.CallUntilRepliedAsync(1, "x"));
        Assert.Empty(unready.Submitted);
    }

    [Fact]
    public async Task Call_ends_without_a_reply_if_its_server_falls_silent()
    {
        using var listener = Listen();
        var directory = LinkServer.DirectoryOf([_sender.Listed], [_receiver.Listed with { StreamPort = PortOf(listener) }]);
        _sender.Join(0, directory);

        var call = _sender.CallAsync(1, "x");
        using var silent = await listener.AcceptSocketAsync().WaitAsync(StreamServer.Timeout);
        await silent.SendAsync(new[] { (byte)LinkVerdict.Accepted });

        Assert.Null(await call);
    }

    [Fact]
    public async Task Slow_call_gets_heartbeats_and_does_not_delay_a_later_one()
    {
        using var client = await OpenAsync();
        using var channel = new LinkChannel(client.GetStream());

        await channel.WriteAsync(1, CallOf("slow"));
        await channel.WriteAsync(2, CallOf("fast"));
        var (replies, heartbeats) = (new List<int>(), 0);
        using var timeout = new CancellationTokenSource(StreamServer.Timeout);
        while (replies.Count < 2)
        {
            var (id, kind, length) = await channel.ReadHeaderAsync().WaitAsync(timeout.Token);
            await channel.ReadPayloadAsync(length);
            if (kind == LinkFrameKind.Done) replies.Add(id);
            if (kind == LinkFrameKind.Heartbeat && replies.Count == 1 && ++heartbeats == 2) _receiver.Gate.SetResult();
        }

        Assert.Equal([2, 1], replies);
    }

    [Fact]
    public async Task Queries_beyond_the_limit_queue_and_delay_no_call()
    {
        using var client = await OpenAsync();
        using var channel = new LinkChannel(client.GetStream());
        var count = QueryQueue.SlowMax + 3;

        for (var id = 1; id <= count; id++)
            await channel.WriteAsync(id, new LinkFrame(LinkFrameKind.Query));
        await channel.WriteAsync(count + 1, CallOf("fast"));
        using var timeout = new CancellationTokenSource(StreamServer.Timeout);
        for (var replies = 0; replies <= count;)
        {
            var (_, kind, length) = await channel.ReadHeaderAsync().WaitAsync(timeout.Token);
            await channel.ReadPayloadAsync(length);
            if (kind != LinkFrameKind.Done || ++replies > 1) continue;
            Assert.Equal(QueryQueue.SlowMax + 1, _receiver.Submitted.Count);
            _receiver.Gate.SetResult();
        }
    }

    [Fact]
    public async Task Quick_query_overtakes_the_slow_ones_that_queue()
    {
        LinkServer.Deploy(_sender, _receiver);
        Task<string?> QueryAsync(string text)
        {
            var reply = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
            _sender.Links.Query(1, new OwnedRequest("ft._part", Encoding.ASCII.GetBytes(text)), value => reply.SetResult(value?.Text));
            return reply.Task.WaitAsync(StreamServer.Timeout);
        }

        var slow = Enumerable.Range(0, QueryQueue.SlowMax + 3).Select(_ => QueryAsync("slow")).ToList();
        await Wait.UntilAsync(() => _receiver.Submitted.Count >= QueryQueue.SlowMax);

        Assert.Equal("quick", await QueryAsync("point"));
        _receiver.Gate.SetResult();
        Assert.All(await Task.WhenAll(slow), static reply => Assert.Equal("done", reply));
    }

    [Fact]
    public async Task Frame_above_the_limit_ends_the_link()
    {
        using var client = await OpenAsync();
        using var channel = new LinkChannel(client.GetStream());

        await client.GetStream().WriteAsync(new byte[] { 255, 255, 255, 255, 1, 0, 0, 0, (byte)LinkFrameKind.Call });

        await Assert.ThrowsAnyAsync<IOException>(() => channel.ReadHeaderAsync().WaitAsync(StreamServer.Timeout));
        Assert.Equal("x", await _sender.CallUntilRepliedAsync(1, "x"));
    }

    [Fact]
    public async Task Outage_and_recovery_are_logged_once_each()
    {
        var directory = LinkServer.DirectoryOf([_sender.Listed], [_receiver.Listed]);
        _sender.Join(0, directory);
        Assert.Null(await _sender.CallAsync(1, "x"));
        Assert.Null(await _sender.CallAsync(1, "x"));

        _receiver.Join(1, directory);
        await _sender.CallUntilRepliedAsync(1, "x");

        Assert.Collection(
            _sender.Log.Lines,
            line => Assert.StartsWith($"Shard 1 is unreachable. 127.0.0.1:{_receiver.Listed.StreamPort}: ", line, StringComparison.Ordinal),
            line => Assert.Equal("Shard 1 is reachable again", line));
    }

    [Fact]
    public async Task Removed_shard_loses_its_open_link()
    {
        var directory = LinkServer.Deploy(_sender, _receiver);
        await _sender.CallUntilRepliedAsync(1, "before");

        _receiver.Join(1, directory.With(0, directory.Shards[0] with { IsRemoved = true }));

        Assert.Null(await _sender.CallAsync(1, "after"));
        Assert.Null(await _sender.CallAsync(1, "after"));
        Assert.All(_receiver.Submitted, argument => Assert.Equal("before"u8.ToArray(), argument));
    }

    [Fact]
    public async Task Server_that_is_behind_executes_no_call_before_it_knows_whether_the_sender_was_removed()
    {
        var directory = LinkServer.Deploy(_sender, _receiver);
        await _sender.CallUntilRepliedAsync(1, "before");

        _receiver.CatchUp = static () => false;
        Assert.Null(await _sender.CallAsync(1, "behind"));
        _receiver.CatchUp = () =>
        {
            _receiver.Join(1, directory.With(0, directory.Shards[0] with { IsRemoved = true }));
            return true;
        };
        Assert.Null(await _sender.CallAsync(1, "removed"));

        Assert.All(_receiver.Submitted, argument => Assert.Equal("before"u8.ToArray(), argument));
    }

    [Fact]
    public async Task Replaced_store_loses_its_open_link()
    {
        var directory = LinkServer.Deploy(_sender, _receiver);
        await _sender.CallUntilRepliedAsync(1, "before");

        _receiver.Join(1, directory.With(0, directory.Shards[0] with { Cluster = TestShards.Listing(9).Cluster, Version = 2 }));

        for (var call = 0; call < 3; call++)
            Assert.Null(await _sender.CallAsync(1, "after"));
        Assert.All(_receiver.Submitted, argument => Assert.Equal("before"u8.ToArray(), argument));
    }

    [Fact]
    public void Store_with_outdated_data_learns_that_a_slot_has_moved_on()
    {
        var directory = LinkServer.Deploy(_sender, _receiver);
        _receiver.Join(1, directory with { Slots = directory.Slots.Assign(SlotSet.Of([7]), new SlotOwner(1, 1)) });

        _sender.WatchForReplacement();

        Assert.True(SpinWait.SpinUntil(() => !_sender.Submitted.IsEmpty, StreamServer.Timeout));
        Assert.Equal(1, ShardDecoder.DecodeDirectory(_sender.Submitted.First())!.Slots[7].Shard);
    }

    [Theory]
    [InlineData(nameof(LinkFrameKind.Call))]
    [InlineData(nameof(LinkFrameKind.Publication))]
    public async Task Inquiry_may_only_read_the_directory(string kind)
    {
        using var client = await OpenAsync(LinkHello.InquiryVersion);
        using var channel = new LinkChannel(client.GetStream());

        await channel.WriteAsync(1, CallOf("x") with { Kind = Enum.Parse<LinkFrameKind>(kind) });

        await Assert.ThrowsAnyAsync<IOException>(() => channel.ReadHeaderAsync().WaitAsync(StreamServer.Timeout));
        Assert.True(_receiver.Submitted.IsEmpty && _receiver.Delivered.IsEmpty);
    }

    [Fact]
    public async Task Publications_arrive_in_order_although_another_shard_is_frozen()
    {
        using var frozen = Listen();
        var silent = _receiver.Listed with { StreamPort = PortOf(frozen) };
        var directory = LinkServer.DirectoryOf([_sender.Listed], [silent], [_receiver.Listed]);
        _sender.Join(0, directory);
        _receiver.Join(2, directory);
        await _sender.CallUntilRepliedAsync(2, "x");
        byte[] messages = [.. Enumerable.Range(0, 10_000).Select(static number => (byte)number)];

        foreach (var message in messages)
            _sender.Links.Publish([new[] { message }]);

        AwaitDelivery(messages.Length);
        Assert.Equal(messages, _receiver.Delivered.SelectMany(static batch => batch.ToArray()));
    }

    [Fact]
    public async Task Publications_of_one_entry_may_exceed_a_frame()
    {
        LinkServer.Deploy(_sender, _receiver);
        await _sender.CallUntilRepliedAsync(1, "x");
        ReadOnlyMemory<byte> batch = new byte[1024 * 1024];

        _sender.Links.Publish([.. Enumerable.Repeat(batch, 70)]);
        _sender.Links.Publish([batch]);

        AwaitDelivery(71 * batch.Length);
    }

    [Theory]
    [InlineData(0, 1, nameof(LinkVerdict.Accepted))]
    [InlineData(1, 1, nameof(LinkVerdict.OtherShard))]
    [InlineData(0, 2, nameof(LinkVerdict.OtherShard))]
    [InlineData(2, 1, nameof(LinkVerdict.RemovedSender))]
    [InlineData(3, 1, nameof(LinkVerdict.UnknownSender))]
    [InlineData(65535, 1, nameof(LinkVerdict.UnknownSender))]
    public void Hello_must_name_a_member_the_receiver_and_their_deployment(int from, int to, string verdict)
    {
        var directory = TestShards.Directory(3);
        var shard = new ShardState(1, directory.With(2, directory.Shards[2] with { IsRemoved = true }));
        var hello = LinkHello.Read(new LinkHello(directory.Deployment, from, to).Encode());

        Assert.Equal(verdict, $"{LinkAdmission.Judge(hello, shard, null)}");
        Assert.Equal(LinkVerdict.OtherDeployment, LinkAdmission.Judge(hello with { Deployment = ClusterId.None }, shard, null));
        Assert.Equal(LinkVerdict.OtherVersion, LinkAdmission.Judge(hello with { Version = 2 }, shard, null));
        Assert.Equal(LinkVerdict.NotAShard, LinkAdmission.Judge(hello, null, null));
    }

    /// <summary>Returns a listener that accepts nothing by itself, like the socket of a frozen process.</summary>
    private static TcpListener Listen()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener;
    }

    private static int PortOf(TcpListener listener) => ((IPEndPoint)listener.LocalEndpoint).Port;

    private static LinkFrame CallOf(string argument)
    {
        var writer = new OperationWriter();
        writer.Add("SCRIPT", "LOAD", argument);
        return new LinkFrame(LinkFrameKind.Call, writer.Take());
    }

    /// <summary>Opens a link to the receiver, and sends its hello one byte at a time.</summary>
    private async Task<TcpClient> OpenAsync(byte version = LinkHello.CurrentVersion)
    {
        var hello = new LinkHello(LinkServer.Deploy(_sender, _receiver).Deployment, 0, 1, version).Encode();
        var (client, verdict) = (new TcpClient("127.0.0.1", _receiver.Listed.StreamPort) { NoDelay = true }, new byte[1]);
        foreach (var next in hello)
            client.GetStream().WriteByte(next);
        await client.GetStream().ReadExactlyAsync(verdict).AsTask().WaitAsync(StreamServer.Timeout);
        Assert.Equal(LinkVerdict.Accepted, (LinkVerdict)verdict[0]);
        return client;
    }

    private void AwaitDelivery(int bytes) =>
        Assert.True(SpinWait.SpinUntil(() => _receiver.Delivered.Sum(static batch => batch.Length) == bytes, StreamServer.Timeout));
}
