using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Hosting;
using AkkaKv.RespClient;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>What a <c>shard</c> subcommand knows of a store before it changes anything.</summary>
/// <param name="Server">The server that was asked.</param>
/// <param name="Settings">See <see cref="SharedSettings"/>; empty if the server is not ready.</param>
internal sealed record ClusterFacts(ServerAddress Server, ShardReport Report, IReadOnlyDictionary<string, string> Settings)
{
    /// <summary>The store's servers that have <c>redis-cluster</c> off. This matters only outside a deployment.</summary>
    public IReadOnlyList<ServerAddress> Standalone { get; init; } = [];

    /// <summary>Asks whether the store has search indexes. That needs a further permission, so it is asked only if it matters.</summary>
    public Func<bool> HasIndexes { get; init; } = static () => false;

    /// <summary>Reads a store's facts, and binds the client to that store, so that it can fail over to its other servers.</summary>
    public static ClusterFacts Read(ShardClient store)
    {
        var report = store.ReadAfterFailover();
        if (report is not { IsReady: true, Listing: { } listing })
            return new(store.Server, report, new Dictionary<string, string>());
        store.IsExpected = other => (other.Listing ?? listing).Cluster == listing.Cluster;
        store.Learn(listing);
        return new(store.Server, report, store.ReadSharedSettings()) { HasIndexes = store.HasIndexes };
    }
}

/// <summary>Decides whether a store can become a shard beside another.</summary>
internal static class AdmissionRules
{
    private static readonly string[] MatchingSettings = [SharedSettings.PeerTls, SharedSettings.Passwords];

    /// <summary>Returns why the store cannot be added, and what to do; null if it can.</summary>
    /// <param name="first">Shard 0, or the store that becomes it.</param>
    /// <param name="added">The new store. It may be a shard of the deployment already, because an earlier attempt was interrupted.</param>
    public static string? FindProblem(ClusterFacts first, ClusterFacts added) =>
        FindIncompatible(first, added)
        ?? (added.Report.State is { } state ? FindForeign(first.Report.State?.Directory, state, added) : FindUnfit(first, added));

    /// <summary>Returns why a store cannot work beside a shard, and what to do; null if it can.</summary>
    public static string? FindIncompatible(ClusterFacts shard, ClusterFacts added) =>
        FindUnavailable(shard) ?? FindUnavailable(added) ?? FindSame(shard, added) ?? FindMismatch(shard, added)
        ?? FindWildcard(shard) ?? FindWildcard(added) ?? FindTooOld(shard, added);

    /// <summary>Returns what a store holds although it must be empty; null if it is.</summary>
    public static string? FindContent(ClusterFacts store) => store.Report switch
    {
        { Keys: > 0 and var keys } =>
            string.Create(CultureInfo.InvariantCulture, $"The store at {store.Server} holds {keys:N0} keys, and must be empty."),
        { StagedBytes: > 0 } => $"A restore or an import is running at {store.Server}, and the store must be empty.",
        _ => null,
    };

    private static string? FindUnavailable(ClusterFacts store) => store.Report switch
    {
        { IsReady: false } or { Listing: null } =>
            $"The store at {store.Server} is not ready; see `akkakv status --servers {store.Server}`.",
        { Features.HasShards: false, Level: var level } =>
            $"The store at {store.Server} is at feature level {level}, and shards need level {FeatureLevel.V5}. It gets there once all its "
            + "servers are up and run this release.",
        _ => null,
    };

    private static string? FindSame(ClusterFacts first, ClusterFacts added) =>
        added.Report.Listing!.Cluster == first.Report.Listing!.Cluster
            ? $"{added.Server} is a server of the existing store. Start a separate, empty store, and name one of its servers."
            : null;

    private static string? FindMismatch(ClusterFacts first, ClusterFacts added) => MatchingSettings
        .Select(name => (Name: name, First: first.Settings.GetValueOrDefault(name), Added: added.Settings.GetValueOrDefault(name)))
        .Where(static setting => setting.First != setting.Added)
        .Select(setting => $"{setting.Name} is {setting.First} at {first.Server}, but {setting.Added} at {added.Server}. "
            + "Start the new store with the same security settings as the existing one.")
        .FirstOrDefault();

    private static string? FindWildcard(ClusterFacts store) =>
        store.Report.Listing!.Servers.FirstOrDefault(static server => ServerEndpoint.IsWildcard(server.PeerHost)) is { } server
            ? $"Server {server.Id} of the store at {store.Server} has the host {server.PeerHost}, which other shards and their clients "
                + $"cannot connect to. Give it a real one with `akkakv member replace {server.Id} {server.Id} --host HOST` and the ports "
                + $"that `akkakv member list --servers {store.Server}` shows, and restart it with bind-host = \"{server.PeerHost}\"."
            : null;

    /// <summary>A store that cannot decode an index would receive no definitions at all, and so no users.</summary>
    private static string? FindTooOld(ClusterFacts shard, ClusterFacts added) =>
        shard.Report.Features.StagesIndexes && added.Report.Level < shard.Report.Level && shard.HasIndexes()
            ? $"The store at {added.Server} is at feature level {added.Report.Level}, and the search indexes may need level "
                + $"{shard.Report.Level}. Upgrade all its servers first."
            : null;

    private static string? FindForeign(ShardDirectory? directory, ShardState state, ClusterFacts store)
    {
        var (server, actual) = (store.Server, store.Report.Listing!);
        if (state.Directory.Deployment != directory?.Deployment)
            return $"The store at {server} is shard {state.Id} of another deployment. Use a store with empty data directories.";
        if (state.Listing.IsRemoved || directory.Shards.ElementAtOrDefault(state.Id) is not { IsRemoved: false } listed)
            return $"The store at {server} was shard {state.Id}, which has been removed. Start its servers with empty data directories.";
        var isListed = listed.Cluster == actual.Cluster
            && listed.Servers.IntersectBy(actual.Servers.Select(AddressOf), AddressOf).Any();
        return isListed && !state.IsSuspended
            ? null
            : $"The store at {server} has data of shard {state.Id}, which is listed at {listed.Primary.ClientAddress}. To put it in that "
                + $"shard's place, run `akkakv shard replace {state.Id} {server}`.";

        static string AddressOf(ShardServer server) => server.ClientAddress;
    }

    private static string? FindUnfit(ClusterFacts first, ClusterFacts added)
    {
        var (listing, server) = (added.Report.Listing!, added.Server);
        if (FindContent(added) is { } content)
            return content;
        if (first.Standalone.Count > 0)
        {
            return $"redis-cluster is off at {string.Join(", ", first.Standalone)}, and clients without cluster support would get MOVED "
                + "errors. Set redis-cluster = on, apply it with `akkakv restart`, and switch the clients to their cluster mode.";
        }

        var directory = first.Report.State?.Directory ?? ShardDirectory.Of(first.Report.Listing!);
        var taken =
            from shard in directory.Members
            where directory.Shards[shard].Cluster != listing.Cluster
            from address in directory.Shards[shard].Servers.Select(static listed => listed.ClientAddress)
            where listing.Servers.Any(own => own.ClientAddress == address)
            select $"The store at {server} announces {address}, which is listed for shard {shard}. " + (directory.Shards[shard].HasJoined
                ? $"Give it another address, or if that shard is lost, run `akkakv shard replace {shard} {server}`."
                : $"That shard never joined: run `akkakv shard remove {shard}` first.");
        return taken.FirstOrDefault();
    }
}
