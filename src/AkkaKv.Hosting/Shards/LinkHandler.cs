using Akka.Actor;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Gateway;
using AkkaKv.Gateway.Replies;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>Validates what arrives over links, and passes it to this server's replica or gateway.</summary>
internal sealed class LinkHandler(IReplicaView view, GatewayFigures gateway, TimeSpan requestTimeout) : ILinkHandler
{
    /// <summary>The replica's actor. It is set before the server is ready.</summary>
    public IActorRef Replica { get; set; } = ActorRefs.Nobody;

    /// <inheritdoc/>
    public async Task<LinkFrame> SubmitAsync(ReadOnlyMemory<byte> command)
    {
        if (FindProblem(command.Span, view.State.Level) is { } problem) return Error(problem);
        while (true)
        {
            var reply = await SendToReplicaAsync(command).ConfigureAwait(false);

            // The command was deferred, because the budget of its entry was exhausted.
            if (reply is { Status: ReplyStatus.Committed, Results.IsEmpty: true }) continue;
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
    public void Deliver(ReadOnlySpan<byte> messages) => gateway.Gateway?.CrossShardMessages.Deliver(messages);

    private static string? FindProblem(ReadOnlySpan<byte> bytes, int level)
    {
        if (!new OperationReader().TryRead(ref bytes, out var command) || !bytes.IsEmpty || command.Database != 0)
            return "ERR the command from another shard is unknown or malformed";
        var operation = command.Operation;
        if (!IsAllowed(operation)) return $"ERR '{operation.Name}' cannot be sent to another shard";
        if (operation.Level > level) return $"ERR '{operation.Name}' needs feature level {operation.Level}, but the shard has {level}";
        return operation.Validate(command.Arguments, Limits.KeyBytesMax, Limits.ValueBytesMax, level);
    }

    /// <summary>A link moves slots, and changes users, functions and scripts. It runs no command on keys.</summary>
    private static bool IsAllowed(Operation operation) => operation is ShardOperation or UsersOperation
        || (operation.Is(CommandFlags.Write) && operation.Name.Split('|') is ["function" or "script", _]);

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
