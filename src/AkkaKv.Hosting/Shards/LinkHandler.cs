using System.Buffers;
using System.Text;
using Akka.Actor;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway;
using AkkaKv.Gateway.Replies;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>Validates what arrives over links, and passes it to this server's replica or gateway.</summary>
internal sealed class LinkHandler(IReplicaView view, GatewayFigures gateway, GatewayClient commands, TimeSpan requestTimeout) : ILinkHandler
{
    /// <summary>Bounds the memory of the parts that are being computed and copied. No holder waits for another shard.</summary>
    private readonly QueryQueue _queries = new();

    /// <summary>The replica's actor. It is set before the server is ready.</summary>
    public IActorRef Replica { get; set; } = ActorRefs.Nobody;

    /// <inheritdoc/>
    public ValueTask<bool> CatchUpAsync() => gateway.Gateway?.UsersMonitor.AdmitAsync(isDiagnostic: false) ?? new(false);

    /// <inheritdoc/>
    public async Task<LinkFrame> SubmitAsync(ReadOnlyMemory<byte> command)
    {
        if (FindProblem(command.Span, view.State.Features) is { } problem) return Error(problem);
        while (true)
        {
            var reply = await SendToReplicaAsync(command).ConfigureAwait(false);

            // The command was deferred, because the budget of its entry was exhausted.
            if (reply.IsNotStarted) continue;
            return reply.Status switch
            {
                ReplyStatus.Committed => Result(reply.Results.Span),
                ReplyStatus.OutOfMemory or ReplyStatus.DiskFull => Error(StatusErrors.For(reply.Status)),
                ReplyStatus.Uncertain => new LinkFrame(LinkFrameKind.Uncertain),
                _ => new LinkFrame(LinkFrameKind.Unavailable),
            };
        }
    }

    /// <inheritdoc/>
    public Task<LinkFrame> ExecuteAsync(ReadOnlyMemory<byte> request) => SendToGatewayAsync(request, IsCommandOnKeys);

    /// <inheritdoc/>
    public async Task<LinkFrame> QueryAsync(LinkFrame query)
    {
        if (!await _queries.TryEnterAsync(query).ConfigureAwait(false)) return QueryQueue.Busy;
        try
        {
            // Without a leader, each part in turn would hold its permit for the request timeout.
            return view.Status.Ready
                ? await SendToGatewayAsync(query.Payload, static (operation, _) => operation is FtPart).ConfigureAwait(false)
                : new LinkFrame(LinkFrameKind.Unavailable);
        }
        finally
        {
            _queries.Leave(query);
        }
    }

    /// <inheritdoc/>
    public Task DeliverAsync(ReadOnlyMemory<byte> messages) =>
        gateway.Gateway?.CrossShardMessages.DeliverAsync(messages) ?? Task.CompletedTask;

    private static string? FindProblem(ReadOnlySpan<byte> bytes, Features features)
    {
        if (!new OperationReader().TryRead(ref bytes, out var command) || !bytes.IsEmpty || command.Database != 0)
            return DefinitionCoordinator.UnknownCallError;
        var operation = command.Operation;
        if (!IsAllowed(operation, command.Arguments, features)) return $"ERR '{operation.Name}' cannot be sent to another shard";
        if (operation.Level > features.Level)
            return $"ERR '{operation.Name}' needs feature level {operation.Level}, but the shard has {features.Level}";
        return operation.Validate(command.Arguments, Limits.KeyBytesMax, Limits.ValueBytesMax, features);
    }

    /// <summary>Returns true for a data command that names a key and cannot block.</summary>
    private static bool IsCommandOnKeys(Operation operation, OwnedRequest request) =>
        operation is not IBlockingCommand && new RequestSlots(operation.Keys, request.Arguments).GetEnumerator().MoveNext();

    private static byte[] Encode(RespValue reply)
    {
        // A part is one long string, which a writer would copy twice.
        if (reply.Kind == RespKind.BulkString)
            return [.. Encoding.ASCII.GetBytes($"${reply.Bytes.Length}\r\n"), .. reply.Bytes.Span, .. "\r\n"u8];
        using var writer = new ReplyWriter(256);
        Write(reply, writer);
        return writer.Written.ToArray();
    }

    private static void Write(RespValue reply, ReplyWriter writer)
    {
        if (reply.IsNull) writer.Null();
        else if (reply.IsError) writer.Error(reply.Text);
        else if (reply.Kind == RespKind.Integer) writer.Integer(reply.Integer);
        else if (reply.Kind == RespKind.Array) writer.Array(reply.Items.Count);
        else writer.Bulk(reply.Bytes.Span);
        foreach (var item in reply.Items) Write(item, writer);
    }

    /// <summary>A call moves slots, or changes definitions. Commands on keys need the gateway's checks.</summary>
    private static bool IsAllowed(Operation operation, RequestArguments arguments, Features features) =>
        operation is ShardOperation or UsersOperation or DefinitionCommand
        || (operation.Is(CommandFlags.Write) && operation.Name.Split('|') is ["function" or "script", _])
        || (operation is ScriptInContext && operation.Validate(arguments, Limits.KeyBytesMax, Limits.ValueBytesMax, features) is null
            && DefinitionChanges.FindIndexChange(operation, arguments) is not null);

    private static LinkFrame Result(ReadOnlySpan<byte> result)
    {
        using var writer = new ReplyWriter(result.Length);
        ReplyTranscoder.Copy(ref result, writer);
        return new LinkFrame(LinkFrameKind.Done, writer.Written.ToArray());
    }

    private static LinkFrame Error(string error)
    {
        using var writer = new ReplyWriter(256);
        writer.Error(error);
        return new LinkFrame(LinkFrameKind.Done, writer.Written.ToArray());
    }

    private async Task<LinkFrame> SendToGatewayAsync(ReadOnlyMemory<byte> bytes, Func<Operation, OwnedRequest, bool> isAllowed)
    {
        if (new ReplyReader().Read(bytes.Span, out var parsed, out _) != OperationStatus.Done || parsed!.Items is not [var name, ..])
            return Error("ERR the command from another shard is malformed");
        ReadOnlyMemory<byte>[] arguments = [.. parsed.Items.Skip(1).Select(static argument => argument.Bytes)];
        var request = new OwnedRequest(name.Text, arguments);
        if (OperationTable.Find(request.Arguments) is not { IsInternal: false } operation || !operation.Accepts(request.Arguments.Count)
            || !isAllowed(operation, request))
        {
            return Error($"ERR '{BoundedText.Quote(name.Bytes.Span)}' cannot be sent to another shard");
        }

        try
        {
            var reply = await commands.ExecuteAsync(name.Text, arguments, CancellationToken.None).ConfigureAwait(false);
            return new LinkFrame(LinkFrameKind.Done, Encode(reply));
        }
        catch (KeyValueStoreException failure)
        {
            // Another server of this shard may be able to execute the command.
            return failure.IsTransient ? new LinkFrame(LinkFrameKind.Unavailable) : Error(failure.Message);
        }
    }

    private async Task<ClientReply> SendToReplicaAsync(ReadOnlyMemory<byte> command)
    {
        var sink = new ReplySink();
        Replica.Tell(new ClientRequest(command, 1, sink), ActorRefs.NoSender);
        try
        {
            return await LocalClient.WaitAsync(sink.Task, view, requestTimeout, CancellationToken.None).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new ClientReply(ReplyStatus.Uncertain, default);
        }
    }

    private sealed class ReplySink() : TaskCompletionSource<ClientReply>(TaskCreationOptions.RunContinuationsAsynchronously),
        IClientReplySink
    {
        public void OnReply(ClientReply reply) => TrySetResult(reply);
    }
}
