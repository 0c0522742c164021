using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Actors.Tests.Streams;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Actors.Tests.Links;

/// <summary>A server with real links, and a replica that replies to each command with its last argument.</summary>
internal sealed class LinkServer : IReplicaView, ILinkHandler, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly ReplicaView _idle = new(default);
    private readonly StreamServer _streams;

    public LinkServer(PeerCertificate? certificate = null)
    {
        var endpoints = StreamServer.CreateEndpoints(1);
        Listed = new ShardServer(1, "127.0.0.1", 1, "127.0.0.1", endpoints[0].Port);
        Connector = new LinkConnector(certificate, _stopping.Token);
        Links = new ShardLinks(this, this, Connector, TimeSpan.Zero, Log);
        var incoming = new IncomingLinks(this, this, new DirectoryRefresher(this, Links).Request, Log, _stopping.Token);
        _streams = new StreamServer(0, endpoints, certificate, incoming);
    }

    public ShardServer Listed { get; }

    public LinkConnector Connector { get; }

    public ShardLinks Links { get; }

    public RecordingLog Log { get; } = new();

    public bool IsReady { get; set; } = true;

    /// <summary>Runs when the server catches up for a request, and returns whether it has.</summary>
    public Func<bool> CatchUp { get; set; } = static () => true;

    /// <summary>Commands whose last argument is <c>slow</c> wait for this.</summary>
    public TaskCompletionSource Gate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The last argument of each command that has arrived.</summary>
    public ConcurrentQueue<byte[]> Submitted { get; } = new();

    public ConcurrentQueue<ReadOnlyMemory<byte>> Delivered { get; } = new();

    public KeyValueState State { get; private set; } = new(ClusterId.None);

    public ReplicaStatus Status => _idle.Status with { Ready = IsReady, Role = ReplicaRole.Leader };

    ILocalReads IReplicaView.Reads => _idle.Reads;

    long IReplicaView.UnixMicroseconds => _idle.UnixMicroseconds;

    ILogView IReplicaView.Log => _idle.Log;

    ChangeFeed IReplicaView.Changes => _idle.Changes;

    ValueTask<bool> ILinkHandler.CatchUpAsync() => new(CatchUp());

    /// <summary>Returns a directory with these servers for each shard.</summary>
    public static ShardDirectory DirectoryOf(params ShardServer[][] shards) => TestShards.Directory(shards.Length) with
    {
        Shards = [.. shards.Select(static (servers, id) => TestShards.Listing(id) with { Servers = [.. servers], Version = 1 })],
    };

    /// <summary>Makes each server the only one of a shard.</summary>
    public static ShardDirectory Deploy(params LinkServer[] servers)
    {
        var directory = DirectoryOf([.. servers.Select(static server => new[] { server.Listed })]);
        for (var shard = 0; shard < servers.Length; shard++)
            servers[shard].Join(shard, directory);
        return directory;
    }

    public void Join(int shard, ShardDirectory directory)
    {
        var state = new KeyValueState(directory.Shards[shard].Cluster);
        state.Parts.Shard.Reset(new ShardState(shard, directory));
        State = state;
    }

    public void WatchForReplacement() => _ = new ReplacementWatch(this, Connector, Links).RunAsync(_stopping.Token);

    /// <summary>Returns the text of the reply; null if there is none.</summary>
    public async Task<string?> CallAsync(int shard, string argument)
    {
        var reply = new TaskCompletionSource<RespValue?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Links.Call(shard, new OwnedRequest("script", "load"u8.ToArray(), Encoding.ASCII.GetBytes(argument)), reply.SetResult);
        return (await reply.Task.WaitAsync(StreamServer.Timeout))?.Text;
    }

    /// <summary>Repeats a call until it has a reply, because a loaded machine may be mistaken for a frozen one.</summary>
    public async Task<string> CallUntilRepliedAsync(int shard, string argument)
    {
        using var timeout = new CancellationTokenSource(StreamServer.Timeout);
        while (true)
        {
            if (await CallAsync(shard, argument) is { } reply) return reply;
            await Task.Delay(10, timeout.Token);
        }
    }

    public async Task<LinkFrame> SubmitAsync(ReadOnlyMemory<byte> command)
    {
        var bytes = command.Span;
        Assert.True(new OperationReader().TryRead(ref bytes, out var frame));
        var argument = frame.Arguments[frame.Arguments.Count - 1].ToArray();
        Submitted.Enqueue(argument);
        if (argument.AsSpan().SequenceEqual("slow"u8)) await Gate.Task;
        using var reply = new ReplyWriter();
        reply.Bulk(argument);
        return new LinkFrame(LinkFrameKind.Done, reply.Written.ToArray());
    }

    /// <summary>Records the request, and waits for <see cref="Gate"/>.</summary>
    public Task<LinkFrame> ExecuteAsync(ReadOnlyMemory<byte> request)
    {
        Submitted.Enqueue(request.ToArray());
        return Gate.Task.ContinueWith(static _ => new LinkFrame(LinkFrameKind.Done, "+done\r\n"u8.ToArray()), TaskScheduler.Default);
    }

    /// <summary>A quick query ends at once. It counts as too slow if it has the argument <c>slow</c>.</summary>
    public Task<LinkFrame> QueryAsync(LinkFrame query)
    {
        var reply = query.Payload.Span.IndexOf("slow"u8) >= 0 ? $"-{FtPart.Slow}" : "+quick";
        return query.Kind == LinkFrameKind.QuickQuery
            ? Task.FromResult(new LinkFrame(LinkFrameKind.Done, Encoding.ASCII.GetBytes($"{reply}\r\n")))
            : ExecuteAsync(query.Payload);
    }

    public Task DeliverAsync(ReadOnlyMemory<byte> messages)
    {
        Delivered.Enqueue(messages);
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _streams.Dispose();
    }
}
