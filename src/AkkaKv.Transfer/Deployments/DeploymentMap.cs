using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>A shard as a subcommand reaches it.</summary>
/// <param name="Id">
/// The shard's id; ids have gaps once shards have been removed. In a map without a directory, it is only the shard's position.
/// </param>
/// <param name="Slots">Its slots, as one server knew them. They may have moved since, and a new shard has none.</param>
/// <param name="Servers">Its servers, with the login and TLS settings of the command line.</param>
internal sealed record MappedShard(int Id, SlotSet Slots, ImmutableArray<ServerAddress> Servers);

/// <summary>The shards that the servers of a command line belong to; see <see cref="DeploymentDiscovery"/>.</summary>
/// <param name="Shards">The shards that have joined and have not been removed, in the order of their ids. There is at least one.</param>
internal sealed record DeploymentMap(ImmutableArray<MappedShard> Shards)
{
    /// <summary>Whether the servers speak the Redis Cluster protocol, in which the keys of one command must share a slot.</summary>
    public bool IsClusterMode { get; init; }

    /// <summary>The directory; null outside a deployment, and if the user lacks the permission to read it.</summary>
    public ShardDirectory? Directory { get; init; }

    /// <summary>The store that has reported the directory; null if that report may be outdated.</summary>
    public ClusterId? Reporter { get; init; }

    /// <summary>Returns the map of a store outside a deployment: one shard with all slots and exactly the given servers.</summary>
    public static DeploymentMap OfSingleStore(ImmutableArray<ServerAddress> servers) => new([new MappedShard(0, SlotSet.All, servers)]);

    /// <param name="state">The state of one shard.</param>
    /// <param name="contact">The address at which it was read. It replaces the announced one, and comes first in its shard.</param>
    /// <param name="contactId">The id of the server at that address.</param>
    public static DeploymentMap Of(ShardState state, ServerAddress contact, int contactId)
    {
        var directory = state.Directory;
        var shards = directory.Members.Where(id => directory.Shards[id].HasJoined || !directory.Slots.SlotsOf(id).IsEmpty).Select(id =>
        {
            var others = directory.Shards[id].Servers.Where(server => id != state.Id || server.Id != contactId)
                .Select(server => AddressOf(server, contact));
            return new MappedShard(id, directory.Slots.SlotsOf(id), [.. id == state.Id ? others.Prepend(contact) : others]);
        });
        return new([.. shards]) { IsClusterMode = true, Directory = directory };
    }

    /// <summary>Returns a map without a directory.</summary>
    public static DeploymentMap Of(SlotTable table) =>
        new([.. table.Shards.Select((servers, position) => new MappedShard(position, SlotSet.Of(table.SlotsOf(position)), servers))])
        {
            IsClusterMode = true,
        };

    /// <summary>Returns the announced address of a server, with the login and TLS settings of another server.</summary>
    public static ServerAddress AddressOf(ShardServer server, ServerAddress template) =>
        template with { Host = server.ClientHost, Port = server.ClientPort };

    /// <summary>Returns the newer listing of each shard, with its servers. Both maps need directories of one deployment.</summary>
    public DeploymentMap Merge(DeploymentMap other)
    {
        var merged = Directory!.Merge(other.Directory!);
        var shards = MatchingOf(this).UnionBy(MatchingOf(other), static shard => shard.Id).OrderBy(static shard => shard.Id);
        return this with { Shards = [.. shards.Select(WithContact)], Directory = merged };

        IEnumerable<MappedShard> MatchingOf(DeploymentMap map) =>
            map.Shards.Where(shard => !merged.Shards[shard.Id].IsNewerThan(map.Directory!.Shards[shard.Id]));

        // An address that is not announced may be the only one at which the store can be reached.
        MappedShard WithContact(MappedShard shard) =>
            Shards.FirstOrDefault(own => own.Id == shard.Id)?.Servers[0] is { } first
            && Directory.Shards[shard.Id] is var listing && listing.Cluster == merged.Shards[shard.Id].Cluster
            && !listing.Servers.Any(server => AddressOf(server, first) == first)
                ? shard with { Servers = [.. shard.Servers.Prepend(first).Distinct()] }
                : shard;
    }
}
