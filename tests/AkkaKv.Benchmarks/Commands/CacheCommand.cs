using System.Globalization;
using System.Text.RegularExpressions;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Resp;
using AkkaKv.Verification;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>Compares the hit rates of AkkaKv and Redis as caches of the same size.</summary>
internal static partial class CacheCommand
{
    public const string Help = """
        cache [--keys 500000] [--megabytes 50] [--requests 1200000] [--port 21000]
          Runs 48 clients, spread over all servers, that GET keys of a Zipfian distribution and SET 1,000 bytes after each miss. Prints the
          hit rate of the second half of the requests under allkeys-lru and allkeys-lfu, for three servers and for the redis-server on the
          PATH.
        """;

    private const int Clients = 48;

    private static readonly string Value = new('v', 1000);
    private static readonly string[] Policies = ["allkeys-lru", "allkeys-lfu"];

    public static async Task<int> RunAsync(Flags flags, Output output)
    {
        var (keys, megabytes) = (flags.Number("--keys", 500_000), flags.Number("--megabytes", 50));
        var (requests, port) = (flags.Number("--requests", 1_200_000), flags.Number("--port", 21_000));
        flags.RejectUnknown();
        var redis = Peer.Redis.Require();

        var table = new StringWriter(CultureInfo.InvariantCulture) { NewLine = "\n" };
        table.WriteLine("| Policy | Store | Hit rate (%) | Keys held |\n|---|---|--:|--:|");
        foreach (var policy in Policies)
        {
            await AddRowAsync(await LocalCluster.StartAsync(port).ConfigureAwait(false), policy).ConfigureAwait(false);
            await AddRowAsync(await RedisTarget.StartAsync(redis, port + 40, RedisMode.InMemory).ConfigureAwait(false), policy)
                .ConfigureAwait(false);
        }

        table.WriteLine($"\n{keys:N0} keys, {megabytes} MB above the idle memory, and the second half of {requests:N0} reads.");
        output.Show("cache", table.ToString());
        return 0;

        async Task AddRowAsync(Target target, string policy)
        {
            await using (target.ConfigureAwait(false))
            {
                var (hitRate, held) = await MeasureAsync(target, policy, megabytes * 1_000_000L, keys, requests).ConfigureAwait(false);
                table.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {policy} | {target.Name} | {hitRate:F1} | {held:N0} |"));
            }
        }
    }

    private static async Task<(double HitRate, long Keys)> MeasureAsync(Target target, string policy, long bytes, int keys, int requests)
    {
        var clients = Enumerable.Range(0, Clients).Select(i => (
            Client: new KvClient("127.0.0.1", target.Servers[i % target.Servers.Length].Port, TimeSpan.FromSeconds(30)),
            Keys: new KeyChooser(keys, Distribution.Zipfian, seed: i))).ToList();
        try
        {
            // Redis counts its own memory, which would make its cache smaller.
            var admin = clients[0].Client;
            var info = await ExecuteAsync(admin, "INFO", "memory").ConfigureAwait(false);
            var limit = bytes + long.Parse(UsedMemory().Match(info.Text).Groups[1].Value, CultureInfo.InvariantCulture);
            await ExecuteAsync(admin, "CONFIG", "SET", "maxmemory", $"{limit}", "maxmemory-policy", policy).ConfigureAwait(false);

            var half = requests / 2 / Clients;
            await RunAllAsync(half).ConfigureAwait(false);
            var hits = await RunAllAsync(half).ConfigureAwait(false);
            return (100.0 * hits.Sum() / (half * Clients), (await ExecuteAsync(admin, "DBSIZE").ConfigureAwait(false)).Integer);
        }
        finally
        {
            clients.ForEach(static client => client.Client.Dispose());
        }

        Task<int[]> RunAllAsync(int each) => Task.WhenAll(clients.Select(client => CountHitsAsync(client.Client, client.Keys, each)));
    }

    private static async Task<int> CountHitsAsync(KvClient client, KeyChooser keys, int requests)
    {
        var hits = 0;
        for (var i = 0; i < requests; i++)
        {
            var key = string.Create(CultureInfo.InvariantCulture, $"page:{keys.Next()}");
            if ((await ExecuteAsync(client, "GET", key).ConfigureAwait(false)).IsNull)
                await ExecuteAsync(client, "SET", key, Value).ConfigureAwait(false);
            else
                hits++;
        }

        return hits;
    }

    private static async Task<RespValue> ExecuteAsync(KvClient client, params string[] command) =>
        await client.ExecuteAsync(command).ConfigureAwait(false) is var outcome && outcome.IsDone
            ? outcome.Reply!
            : throw new InvalidOperationException($"{command[0]} failed: {outcome}");

    [GeneratedRegex(@"^used_memory:(\d+)", RegexOptions.Multiline)]
    private static partial Regex UsedMemory();
}
