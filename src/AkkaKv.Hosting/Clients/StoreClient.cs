using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Gateway.Replies;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>What all of the application's calls have in common: tracing, the wait at startup, and errors as exceptions.</summary>
internal abstract class StoreClient(StartupGate startup)
{
    /// <inheritdoc cref="StartupGate.Stopping"/>
    protected CancellationToken Stopping => startup.Stopping;

    /// <summary>Whether any listener traces the calls.</summary>
    public static bool IsTraced => CallActivities.Source.HasListeners();

    /// <exception cref="KeyValueStoreException">The command failed, or its outcome is unknown.</exception>
    public async Task<RespValue> ExecuteAsync(string command, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        using var activity = CallActivities.Start(command);
        try
        {
            var actors = await startup.EnterAsync(cancellation).ConfigureAwait(false);
            var reply = await SendAsync(actors, command, arguments, cancellation).ConfigureAwait(false);
            return reply.IsError ? throw KeyValueStoreException.FromError(reply.Text) : reply;
        }
        catch (KeyValueStoreException problem)
        {
            activity?.SetStatus(ActivityStatusCode.Error, problem.Message);
            throw;
        }
    }

    /// <summary>Like <see cref="ExecuteAsync"/>, with the reply as the application gets it.</summary>
    public async Task<CommandReply> CallAsync(string command, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation) =>
        CommandReply.From(await ExecuteAsync(command, arguments, cancellation).ConfigureAwait(false));

    /// <summary>Sends a command to a server that has started. The reply may be an error.</summary>
    public abstract Task<RespValue> SendAsync(
        StoreActors actors, string command, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation);

    protected static KeyValueStoreException ExceptionFor(ReplyStatus status, IReplicaView? replica = null) =>
        KeyValueStoreException.FromError(StatusErrors.For(status, replica));
}
