using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Gateway.Replies;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>What all of the application's calls have in common: tracing, the wait at startup, and errors as exceptions.</summary>
internal abstract class StoreClient(StartupGate startup)
{
    protected static readonly ActivitySource Activities = new(KeyValueStore.ActivitySourceName);

    /// <inheritdoc cref="StartupGate.Stopping"/>
    protected CancellationToken Stopping => startup.Stopping;

    /// <summary>Whether any listener traces the calls.</summary>
    public static bool IsTraced => Activities.HasListeners();

    /// <exception cref="KeyValueStoreException">The command failed, or its outcome is unknown.</exception>
    public async Task<RespValue> ExecuteAsync(string command, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();

        // A child of the application's current activity; null without listeners.
        using var activity = Activities.StartActivity(command.ToUpperInvariant(), ActivityKind.Client);
        activity?.SetTag("db.system.name", "akkakv").SetTag("db.operation.name", activity.OperationName);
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

    /// <summary>Sends a command to a server that has started. The reply may be an error.</summary>
    public abstract Task<RespValue> SendAsync(
        StoreActors actors, string command, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation);

    protected static KeyValueStoreException ExceptionFor(ReplyStatus status, IReplicaView? replica = null) =>
        KeyValueStoreException.FromError(StatusErrors.For(status, replica));
}
