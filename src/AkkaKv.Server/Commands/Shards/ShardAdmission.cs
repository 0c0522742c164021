using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Search;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.RespClient;
using AkkaKv.Transfer;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Server.Commands.Shards;

/// <summary>Adds a store to a deployment. Every step is idempotent, so another run continues an interrupted one.</summary>
/// <param name="first">Shard 0, or the store that becomes it.</param>
/// <param name="added">The new store.</param>
internal sealed class ShardAdmission(ShardClient first, ShardClient added)
{
    /// <summary>A working link delivers the first announcement within a second, or after a failover.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns the shard's id once shard 0 lists it as joined.</summary>
    /// <exception cref="IOException">The store cannot be added, or has not joined. The message says what to do.</exception>
    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        var (existing, fresh) = (ClusterFacts.Read(first), ClusterFacts.Read(added));
        if (existing.Report is { State: null, Listing: { } servers })
            existing = existing with { Standalone = [.. FindStandalone(existing, servers)] };
        if (AdmissionRules.FindProblem(existing, fresh) is { } problem)
            throw new IOException($"{problem} Nothing was changed.");

        // This can lack a permission, so it precedes the first step that cannot be undone.
        CopySettings(first, added);
        if (existing.Report.State is null)
            first.Submit(Request<ShardCreate>(ShardEncoder.Encode(existing.Report.Listing!)));
        var id = fresh.Report.State?.Id ?? Join(fresh.Report.Listing!);
        if (await Poll.UntilAsync(() => HasJoined(id), static hasJoined => hasJoined, JoinTimeout, cancellation).ConfigureAwait(false))
            return id;
        var ports = existing.Report.Listing!.Servers.Select(static server => $"{server.PeerHost}:{server.StreamPort}");
        throw new IOException(
            $"Shard {id} has not reached shard 0 within {JoinTimeout.TotalSeconds:0} s. Its servers must be able to connect to "
            + $"{string.Join(", ", ports)}, and with TLS both stores must trust each other's certificates; see their logs. {Remedy(id)}");
    }

    /// <summary>Copies what decides the meaning of a command, so that a new shard gives the same answers as the others.</summary>
    public static void CopySettings(ShardClient member, ShardClient store) => store.CopyParameter(SearchModule.DefaultDialect.Name, member);

    private static string Remedy(int id) => $"Fix that and run `akkakv shard add` again, or give up with `akkakv shard remove {id}`.";

    /// <summary>A server that is down has no clients, and speaks the cluster protocol when it returns as part of a shard.</summary>
    private static IEnumerable<ServerAddress> FindStandalone(ClusterFacts store, ShardListing listing) => listing.Servers
        .Select(server => server.Id == store.Report.ServerId ? store.Server : DeploymentMap.AddressOf(server, store.Server))
        .Where(static address =>
        {
            using var server = new ShardClient([address]);
            return TryRead(server) is { IsRedisClusterOn: false };
        });

    private static ShardReport? TryRead(ShardClient store)
    {
        try
        {
            return store.Read();
        }
        catch (IOException)
        {
            return null;
        }
    }

    private int Join(ShardListing listing)
    {
        var reply = first.Submit(Request<ShardAdd>(ShardEncoder.Encode(listing))).Reply;
        var id = (int)reply.Items[0].Integer;
        try
        {
            added.Submit(Request<ShardJoin>(id, reply.Items[1].Bytes.ToArray()));
            return id;
        }
        catch (IOException failure)
        {
            throw new IOException($"Shard {id} is listed, but has not joined. {failure.Message.TrimEnd('.')}. {Remedy(id)}", failure);
        }
    }

    private bool HasJoined(int id) => TryRead(first)?.State?.Directory.Shards.ElementAtOrDefault(id)?.HasJoined == true;
}
