using System.Collections.Immutable;
using AkkaKv.Core.Sharding;
using AkkaKv.RespClient;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>Makes one deployment of the stores that <c>cluster</c> has started, or completes one whose setup was interrupted.</summary>
/// <param name="layout">At least two stores.</param>
/// <param name="login">A user with admin permission; null if the servers need no login.</param>
/// <param name="tls">Null if the client ports do not use TLS.</param>
internal sealed class LocalDeployment(LocalLayout layout, Credentials? login, Tls? tls, TextWriter output)
{
    /// <summary>Servers that start together on one machine can starve each other, and so change their leader slowly.</summary>
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns once all stores have joined and no slot is left to move.</summary>
    /// <exception cref="IOException">A store cannot be queried or added.</exception>
    public async Task FormAsync(CancellationToken cancellation)
    {
        var shards = new ShardCommand(AddressesOf(layout.Stores[0]), output, cancellation);
        var directory = StateOf(layout.Stores[0])?.Directory;
        var needsRebalance = false;
        foreach (var store in layout.Stores.Skip(1))
        {
            var state = StateOf(store);
            var listing = state is not null && state.Directory.Deployment == directory?.Deployment
                ? directory.Shards.ElementAtOrDefault(state.Id)
                : null;
            if (listing is { IsRemoved: true })
            {
                output.WriteLine($"Shard {state!.Id} has been removed. Delete {store.Directory} before the next start.");
            }
            else if (listing is { HasJoined: true })
            {
                needsRebalance |= NeedsSlots(directory!, state!.Id);
            }
            else
            {
                var id = await shards.AddAsync(AddressesOf(store)[0]).ConfigureAwait(false);
                output.WriteLine($"The store in {store.Directory} has joined as shard {id}.");
                needsRebalance = true;
            }
        }

        // A deployment whose shards all have slots keeps them where the operator has put them.
        if (needsRebalance)
            await shards.RebalanceAsync().ConfigureAwait(false);
        else
            output.Write(ShardText.Format(await shards.WaitAsync().ConfigureAwait(false)));
    }

    private static bool NeedsSlots(ShardDirectory directory, int shard) =>
        directory.Assignable.Contains(shard) && directory.Plan.Goal.SlotsOf(shard).IsEmpty;

    private ImmutableArray<ServerAddress> AddressesOf(LocalShard store) =>
        [.. store.Servers.Select(server => new ServerAddress(server.Host, server.ClientPort) { Credentials = login, Tls = tls })];

    private ShardState? StateOf(LocalShard store)
    {
        using var client = new ShardClient(AddressesOf(store));
        return client.ReadAfterFailover(FailoverTimeout).State;
    }
}
