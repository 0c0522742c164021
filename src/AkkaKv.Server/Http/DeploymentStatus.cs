using System.Text.Json.Nodes;
using AkkaKv.Core.Access;
using AkkaKv.Gateway.Shards;
using AkkaKv.Hosting;
using AkkaKv.Resp;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Http;

/// <summary>
/// Collects the state of all shards for the status page. It queries their client ports with the viewer's credentials, like
/// <c>shard list</c>. Outside a deployment the list is empty.
/// </summary>
internal static class DeploymentStatus
{
    private static readonly OwnedRequest StateRequest = new("shard", "state"u8.ToArray());

    /// <param name="authorization">The request's Authorization header; empty if it has none.</param>
    public static async Task<string> QueryAsync(KeyValueStore store, string authorization)
    {
        if (store.View.State.Shard is not { } state)
            return Format([], note: null);

        // The check keeps an open page from filling the ACL log of every shard.
        var user = store.Users.Find(HttpLogin.Read(authorization)?.User ?? User.DefaultName);
        if (user is null || user.Authorize(ShardStateCommand.Commands[0], StateRequest.Arguments) is not null)
            return Format([], "The list of shards requires the permission for SHARD STATE.");

        var self = HttpLogin.ToClientAddress(store.Options, authorization);
        using var client = new DeploymentClient(DeploymentMap.Of(state, self, store.Options.ServerId));
        var view = await client.ReadAsync().ConfigureAwait(false);
        return Format([.. view.Shards.Select(shard => Describe(view, shard))], PlanProgress.Describe(view));
    }

    private static string Format(JsonNode[] shards, string? note) =>
        new JsonObject { ["shards"] = new JsonArray(shards), ["note"] = note }.ToJsonString();

    private static JsonObject Describe(DeploymentView view, ShardView shard) => new()
    {
        ["id"] = shard.Id,
        ["slots"] = view.SlotsOf(shard).Count,
        ["ranges"] = TextFormat.Ranges(view.SlotsOf(shard)),
        ["keys"] = shard.Report?.Keys,
        ["data"] = shard.Report?.MemoryBytes,
        ["leader"] = view.LeaderOf(shard)?.ClientAddress,
        ["ready"] = shard.Report?.IsReady == true,
        ["state"] = view.StateOf(shard),
        ["problem"] = shard.Failure ?? shard.MoveProblem,
    };
}
