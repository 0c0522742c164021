using System.Collections.Immutable;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>The servers of one shard.</summary>
/// <param name="Title">The name by which the output refers to the shard.</param>
internal sealed record ShardServers(string Title, ClusterReport Cluster);

/// <summary>The state of all servers of all shards, for <c>status</c> and <c>doctor</c>.</summary>
internal sealed record DeploymentReport(ImmutableArray<ShardServers> Shards)
{
    /// <summary>A healthy move leaves its slots unserved for a fraction of this time.</summary>
    private static readonly TimeSpan ConfirmationDelay = TimeSpan.FromSeconds(1);

    /// <summary>Null if the user lacks the permission for SHARD STATE.</summary>
    public DeploymentView? View { get; init; }

    /// <summary>See <see cref="ShardChecks"/>.</summary>
    public ImmutableArray<Finding> Findings { get; init; } = [];

    /// <summary>The stores of the servers on the command line, which need not be those that the directory lists.</summary>
    public ImmutableArray<ClusterSighting> Named { get; init; } = [];

    /// <summary>The problem that a store is not the shard that it is taken for; null if none is, or if a shard reports its own.</summary>
    public Finding? Conflict => Shards.Any(static shard => shard.Cluster.Conflict is not null)
        ? null
        : Finding.Of(ClusterConflict.Find(Named.Concat(Shards.SelectMany(static shard => shard.Cluster.Sightings))));

    public bool IsHealthy => Shards.All(static shard => shard.Cluster.IsHealthy) && Conflict is null
        && !Findings.Any(static finding => finding.Severity == Severity.Problem);

    /// <summary>Returns the report on the deployment that some servers belong to; null if they belong to none.</summary>
    public static async Task<DeploymentReport?> CollectAsync(ClusterReport named)
    {
        var contacts = named.Servers.Where(static server => server.IsClusterMode).OrderBy(static server => !server.IsReady)
            .Select(static server => server.Server).ToImmutableArray();
        var map = DeploymentDiscovery.Discover(contacts, responsive: contacts.FirstOrDefault());
        if (map is { Directory: null, Shards.Length: 1 })
            return null;

        var servers = Task.WhenAll(map.Shards.Select(async shard => new ShardServers(
            map.Directory is null ? $"The shard of the slots [{TextFormat.Ranges(shard.Slots)}]" : $"Shard {shard.Id}",
            await ClusterReport.CollectAsync(shard.Servers).ConfigureAwait(false))));
        if (map.Directory is null)
            return new([.. await servers.ConfigureAwait(false)]) { Named = named.Sightings };

        using var client = new DeploymentClient(map);
        var earlier = await client.ReadAsync().ConfigureAwait(false);
        var view = earlier;
        if (ShardChecks.Run(earlier, earlier).Any())
        {
            await Task.Delay(ConfirmationDelay).ConfigureAwait(false);
            view = await client.ReadAsync().ConfigureAwait(false);
        }

        return new([.. await servers.ConfigureAwait(false)])
        {
            Named = named.Sightings,
            View = view,
            Findings = [.. ShardChecks.Run(earlier, view)],
        };
    }
}
