using System.Text.Json.Nodes;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Health;
using AkkaKv.Hosting;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Http;

/// <summary>
/// Collects the status of all servers for the status page. The page may query only its own origin, so this server queries the others with
/// the page's credentials.
/// </summary>
internal sealed class ClusterStatus(KeyValueStore store, RecentEvents events) : IDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMilliseconds(600);

    /// <summary>Lazy, because most servers never show their status page.</summary>
    private readonly Lazy<HttpClient> _http = new(static () =>
        new HttpClient(new SocketsHttpHandler { ConnectTimeout = RequestTimeout, UseProxy = false }) { Timeout = RequestTimeout });

    public void Dispose()
    {
        if (_http.IsValueCreated)
            _http.Value.Dispose();
    }

    /// <param name="authorization">The request's Authorization header; empty if it has none.</param>
    public async Task<string> GetAsync(string authorization)
    {
        var servers = await Task.WhenAll(store.Servers.Members.Select(member => QueryAsync(member, authorization))).ConfigureAwait(false);

        // These are the members of one store, so any other cluster id is a conflict, also that of another shard.
        var conflict = ClusterConflict.Find(servers.Select(static server =>
            new ClusterSighting((string)server["address"]!, (string?)server["cluster"] ?? "", (bool?)server["ready"] == true)));
        var seen = ServerFacts.SeenBy(store.View.Status);
        var condition = conflict ?? ClusterCondition.Of([.. servers.Select(server => FactsOf(server, seen))]);
        return new JsonObject
        {
            ["self"] = store.Options.ServerId,
            ["servers"] = new JsonArray(servers),
            ["conflict"] = conflict is null ? null : Describe(conflict),
            ["condition"] = Describe(condition),
        }.ToJsonString();
    }

    private static JsonObject Describe(ClusterCondition condition) =>
        new() { ["name"] = ServerFacts.NameOf(condition.Kind), ["cause"] = condition.Cause, ["advice"] = condition.Advice };

    /// <param name="seen">This server's view, which stands in for a status that is unavailable or of an older release.</param>
    private static ServerFacts FactsOf(JsonNode status, IReadOnlyList<ServerFacts> seen)
    {
        var name = $"{status["id"]}";
        var state = ServerFacts.Parse<ServerState>((string?)status["serverState"]) ?? seen.FirstOrDefault(one => one.Name == name)?.State;
        return new(name, state ?? ServerState.Silent, IsVoter: (string?)status["role"] == RosterRole.Voter.ToName())
        {
            Refusal = ServerFacts.Parse<WriteRefusal>((string?)status["writeRefusal"]) ?? WriteRefusal.None,
            DataBytes = (long?)status["data"] ?? 0,
            MemoryBound = ServerFacts.Parse<MemoryBound>((string?)status["memoryLimitedBy"]) ?? MemoryBound.None,
            HasEviction = (bool?)status["hasEviction"] == true,
            IsDisputed = (bool?)status["checksumDisputed"] == true,
            ClockLead = TimeSpan.FromMilliseconds((long?)status["clockLead"] ?? 0),
            HasNoSlots = (bool?)status["hasNoSlots"] == true,
        };
    }

    private async Task<JsonNode> QueryAsync(ListedServer member, string authorization)
    {
        var server = member.Endpoint;
        JsonNode status;
        try
        {
            status = server.Id == store.Options.ServerId
                ? ServerStatus.Create(store, events, authorization)
                : await FetchAsync(server, authorization);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or System.Text.Json.JsonException)
        {
            // The server's HTTP port may be bound to loopback, so the leader's view decides whether it is up.
            status = new JsonObject
            {
                ["id"] = server.Id,
                ["problem"] = e is HttpRequestException ? e.Message : "request timed out",
                ["isThere"] = store.View.Status.Peers.Any(peer => peer.Id == server.Ordinal && peer.Reachable),
            };
        }

        status["address"] = server.FormatAddress(server.ClientPort);
        status["role"] = member.Role.ToName();
        status["page"] = server.HttpPort == 0 ? null : $"http://{server.HttpAddress}/";
        return status;
    }

    private async Task<JsonNode> FetchAsync(ServerEndpoint server, string authorization)
    {
        if (server.HttpPort == 0)
            throw new HttpRequestException("it has no HTTP port");
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{server.HttpAddress}/status");
        if (authorization.Length > 0)
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
        using var response = await _http.Value.SendAsync(request).ConfigureAwait(false);
        response.EnsureSuccessStatusCode();
        return JsonNode.Parse(await response.Content.ReadAsStringAsync().ConfigureAwait(false))!;
    }
}
