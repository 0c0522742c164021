using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Members;
using AkkaKv.Hosting;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands.Members;

namespace AkkaKv.Server.Commands.Scaling;

/// <summary>
/// The servers that <c>scale</c> is to arrive at: stores with the numbers from 0, each with the server ids from 1. A store's number is not
/// its shard id, because a deployment never uses an id again. Servers and shards at other addresses are left alone. Pure.
/// </summary>
/// <param name="Pattern">A <see cref="RosterAddress"/> with the placeholders <c>{shard}</c> and <c>{id}</c>.</param>
/// <param name="Shards">The number of stores.</param>
/// <param name="Replicas">The number of voters in each.</param>
internal sealed record ScaleLayout(string Pattern, int Shards, int Replicas)
{
    /// <summary>The most stores. It bounds the search for the number of a listed shard.</summary>
    public const int ShardsMax = 100;

    public IEnumerable<int> Ids => Enumerable.Range(1, Replicas);

    /// <exception cref="ConfigurationProblemException">The pattern does not give a valid address.</exception>
    public ServerEndpoint Server(int store, int id) => AddressOptions.Parse(
        id, Pattern.Replace("{shard}", $"{store}", StringComparison.Ordinal).Replace("{id}", $"{id}", StringComparison.Ordinal));

    /// <summary>Returns the client addresses of a store's servers, with the login and TLS settings of another address.</summary>
    public ImmutableArray<ServerAddress> AddressesOf(int store, ServerAddress login) =>
        [.. Ids.Select(id => Server(store, id)).Select(server => login with { Host = server.Host, Port = server.ClientPort })];

    /// <summary>Returns the members of a store that must leave. The sick ones come first, so that a working majority remains.</summary>
    public IEnumerable<ListedMember> SurplusOf(int store, MemberListing listing) => listing.Members
        .Where(member => member.Id > Replicas && member.ToEndpoint().ClusterAddress == Server(store, member.Id).ClusterAddress)
        .OrderBy(static member => member is { Votes: true, Condition: PeerCondition.Healthy })
        .ThenByDescending(static member => member.Id);

    /// <summary>Returns the id of the shard at a store's addresses; null if there is none.</summary>
    public int? ShardOf(int store, ShardDirectory? directory) =>
        directory?.Members.Where(shard => IsAt(store, directory.Shards[shard])).Cast<int?>().FirstOrDefault();

    /// <summary>Returns the ids of the shards that stay.</summary>
    public IEnumerable<int> StayingIn(ShardDirectory directory) => ShardsAt(Enumerable.Range(0, Shards), directory);

    /// <summary>Returns the ids of the shards that must leave.</summary>
    public IEnumerable<int> SurplusIn(ShardDirectory directory) => ShardsAt(Enumerable.Range(Shards, ShardsMax - Shards), directory);

    private IEnumerable<int> ShardsAt(IEnumerable<int> stores, ShardDirectory directory) =>
        stores.Select(store => ShardOf(store, directory)).OfType<int>();

    /// <summary>A pattern without <c>{shard}</c> describes only store 0.</summary>
    private bool IsAt(int store, ShardListing listing) => (store == 0 || Pattern.Contains("{shard}", StringComparison.Ordinal))
        && listing.Servers.Any(listed =>
            Server(store, listed.Id) is var server && (server.Host, server.StreamPort) == (listed.PeerHost, listed.StreamPort));
}
