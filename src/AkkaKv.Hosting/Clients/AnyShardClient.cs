using AkkaKv.Core;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>Executes a command at this server, or over a link at the shard that has its key's slot.</summary>
internal sealed class AnyShardClient(StartupGate startup, GatewayClient local, IReplicaView view) : StoreClient(startup)
{
    public override async Task<RespValue> SendAsync(
        StoreActors actors, string command, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation)
    {
        var reply = await local.SendAsync(actors, command, arguments, cancellation).ConfigureAwait(false);
        if (Redirection.Of(reply) is not { } redirection || view.State.Shard is not { } own)
            return reply;

        var owner = own.Directory.Slots[redirection.Slot].Shard;
        if (owner != own.Id)
        {
            var call = actors.Links.ExecuteAsync(owner, GatewayClient.Encode(command, arguments));
            reply = await call.WaitAsync(cancellation).ConfigureAwait(false)
                ?? throw KeyValueStoreException.FromError($"UNCERTAIN shard {owner}, which has the key, did not reply");
        }

        // The slot has moved again, and this server's directory is about to show it.
        return Redirection.Of(reply) is null ? reply : throw ExceptionFor(ReplyStatus.SlotPaused);
    }
}
