using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Actors;

/// <summary>This server's links to the other shards.</summary>
/// <param name="local">Executes the calls for this server's own shard.</param>
/// <param name="requestTimeout">How long a request waits for a shard that has no leader.</param>
internal sealed class ShardLinks(
    IReplicaView view, ILinkHandler local, LinkConnector connector, TimeSpan requestTimeout, ILoggingAdapter log) : IShardLinks
{
    private static readonly byte[] TooLong = [.. "-ERR the command is too long to be sent to another shard\r\n"u8];

    private static readonly byte[] SlowReply = Encoding.ASCII.GetBytes($"-{FtPart.Slow}\r\n");

    private readonly ConcurrentDictionary<int, ShardRoute> _routes = new();
    private readonly ConcurrentDictionary<int, PublicationQueue> _publications = new();

    /// <summary>Queries have connections of their own, so that their long replies delay no move, lock or message.</summary>
    private readonly ConcurrentDictionary<int, ShardRoute> _queryRoutes = new();

    /// <inheritdoc/>
    public void Call(int shard, OwnedRequest request, Action<RespValue?> onReply) =>
        _ = ReplyAsync(shard, SendAsync(shard, request), onReply);

    /// <inheritdoc/>
    public void Query(int shard, OwnedRequest request, Action<RespValue?> onReply) =>
        _ = ReplyAsync(shard, Task.Run(() => QueryAsync(shard, request)), onReply);

    /// <inheritdoc/>
    public void Publish(IReadOnlyList<ReadOnlyMemory<byte>> batches)
    {
        if (view.State.Shard is not { Listing.IsRemoved: false } own) return;
        foreach (var shard in own.Directory.Members)
        {
            if (shard != own.Id && own.Directory.Shards[shard].HasJoined)
                _publications.GetOrAdd(shard, static (id, links) => links.CreateQueue(id), this).Add(batches);
        }
    }

    /// <summary>Executes a request in RESP at any server of another shard. Returns null if its outcome is unknown.</summary>
    public async Task<RespValue?> ExecuteAsync(int shard, ReadOnlyMemory<byte> request)
    {
        RespValue? reply = null;
        var frame = new LinkFrame(LinkFrameKind.Command, request);
        if (await RouteTo(shard).SendAsync(frame, isRepeatable: false).ConfigureAwait(false) is { } bytes)
            _ = new ReplyReader().Read(bytes.Span, out reply, out _);
        return reply;
    }

    /// <summary>Returns another shard's copy of the directory; null if that shard is unreachable.</summary>
    public async Task<ShardDirectory?> ReadDirectoryAsync(int shard) =>
        await RouteTo(shard).SendAsync(new LinkFrame(LinkFrameKind.Directory), isRepeatable: true).ConfigureAwait(false) is { } bytes
            ? ShardDecoder.DecodeDirectory(bytes.Span)
            : null;

    /// <summary>Submits another shard's directory to the log of this one.</summary>
    public void Learn(ShardDirectory directory)
    {
        if (view.State.Shard is { } own) Call(own.Id, ShardOperation.Request<ShardLearn>(ShardEncoder.Encode(directory)), static _ => { });
    }

    private static ReadOnlyMemory<byte>? PayloadOf(LinkFrame reply) =>
        reply.Kind == LinkFrameKind.Done ? reply.Payload : default(ReadOnlyMemory<byte>?);

    private PublicationQueue CreateQueue(int shard) => new(shard, RouteTo(shard), log);

    private ShardRoute RouteTo(int shard) => _routes.GetOrAdd(shard, CreateRoute);

    private ShardRoute CreateRoute(int shard) => new(shard, view, connector, requestTimeout, log);

    private async Task ReplyAsync(int shard, Task<ReadOnlyMemory<byte>?> exchange, Action<RespValue?> onReply)
    {
        RespValue? reply = null;
        try
        {
            if (await exchange.ConfigureAwait(false) is { } bytes)
                _ = new ReplyReader().Read(bytes.Span, out reply, out _);
        }
        catch (Exception failure)
        {
            log.Error(failure, "A call to shard {0} failed", shard);
        }

        onReply(reply);
    }

    /// <summary>A query's cost is unknown beforehand. Each is tried as a quick one, so that only slow ones wait for each other.</summary>
    private async Task<ReadOnlyMemory<byte>?> QueryAsync(int shard, OwnedRequest request)
    {
        var reply = await QueryAsync(shard, LinkFrameKind.QuickQuery, FtPart.AsQuick(request)).ConfigureAwait(false);
        return reply is { } bytes && bytes.Span.SequenceEqual(SlowReply)
            ? await QueryAsync(shard, LinkFrameKind.Query, request).ConfigureAwait(false)
            : reply;
    }

    private async Task<ReadOnlyMemory<byte>?> QueryAsync(int shard, LinkFrameKind kind, OwnedRequest request)
    {
        var encoded = new ArrayBufferWriter<byte>();
        RequestWriter.Write(encoded, [.. Enumerable.Range(0, request.Arguments.Count).Select(index => request[index])]);
        if (encoded.WrittenCount > LinkChannel.PayloadBytesMax) return TooLong;
        var query = new LinkFrame(kind, encoded.WrittenMemory);
        if (shard == view.State.Shard?.Id) return PayloadOf(await local.QueryAsync(query).ConfigureAwait(false));
        return await _queryRoutes.GetOrAdd(shard, CreateRoute).SendAsync(query, isRepeatable: true).ConfigureAwait(false);
    }

    private async Task<ReadOnlyMemory<byte>?> SendAsync(int shard, OwnedRequest request)
    {
        if (OperationTable.Find(request.Arguments) is not { } operation) return "-ERR unknown command\r\n"u8.ToArray();
        var writer = new OperationWriter();
        writer.Write(operation, request.Arguments, Limits.ValueBytesMax);
        if (writer.Length > LinkChannel.PayloadBytesMax) return TooLong;
        var call = new LinkFrame(LinkFrameKind.Call, writer.Take());
        if (shard != view.State.Shard?.Id) return await RouteTo(shard).SendAsync(call, operation is ShardOperation).ConfigureAwait(false);

        return PayloadOf(await local.SubmitAsync(call.Payload).ConfigureAwait(false));
    }
}
