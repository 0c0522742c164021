using System.Diagnostics;
using System.Net;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.RespClient;
using AkkaKv.Verification;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>Fuzzes real server processes through their client port.</summary>
internal static class FuzzCommand
{
    public const string Help = """
        fuzz [--inputs 1000000] [--seed 1] [--clients 8] [--tls] [--port 21000]
          Starts three servers and sends them mutated requests while a probe client measures latency. Fails if a server exits, leaves a
          request unanswered or exceeds its memory limit. Prints the probe's latency and the slowest commands on its server.
          The same seed produces the same inputs.
        """;

    /// <summary>The resident memory allowed at the end of a run, in bytes: <c>max-memory</c> plus generous overhead.</summary>
    private const long MemoryMax = 1_000_000_000;

    private const int SlowestShown = 5;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    public static async Task<int> RunAsync(Flags flags)
    {
        var (inputs, seed, clients) = (flags.Number("--inputs", 1_000_000), flags.Number("--seed", 1), flags.Number("--clients", 8));
        var (useTls, port) = (flags.Has("--tls"), flags.Number("--port", 21_000));
        flags.RejectUnknown();

        using var certificates = new CertificateFolder();
        var (certificate, key) = certificates.Write("server");
        var tls = $$"""tls { certificate-file = "{{certificate}}", key-file = "{{key}}", clients = {{(useTls ? "on" : "off")}} }""";
        var limits = "max-memory = 200MiB, max-memory-policy = allkeys-random, max-value-size = 64KiB, insecure-cluster = on";
        await using var cluster = await LocalCluster.StartAsync(port, $"{limits}, {tls}").ConfigureAwait(false);
        var start = Stopwatch.GetTimestamp();
        var fuzzing = Task.WhenAll(Enumerable.Range(0, clients).Select(i =>
        {
            var fuzzer = new FuzzClient(cluster.Servers[i % cluster.Servers.Length], useTls ? () => certificates.ClientOptions() : null);
            return Task.Run(() => fuzzer.RunAsync((1000 * seed) + i, inputs / clients));
        }));
        var latencies = await ProbeAsync(cluster.Servers[0], useTls ? certificates : null, fuzzing).ConfigureAwait(false);
        await fuzzing.ConfigureAwait(false);

        var worstAt = latencies.Index().MaxBy(latency => latency.Item).Index / (double)latencies.Count;
        latencies.Sort();
        Console.WriteLine(
            $"{inputs} inputs in {Stopwatch.GetElapsedTime(start).TotalSeconds:F0} s. Probe latency over {latencies.Count} requests: "
            + $"p50 {latencies[latencies.Count / 2]:F1} ms, p99.9 {latencies[(int)(latencies.Count * 0.999)]:F0} ms, "
            + $"max {latencies[^1]:F0} ms (at {worstAt:P0} of the run).");
        using var client = new KvClient(TargetOf(cluster.Servers[0], useTls ? certificates : null), RequestTimeout);
        var slow = (await client.ExecuteAsync("SLOWLOG", "GET", "128").ConfigureAwait(false)).Reply?.Items ?? [];
        foreach (var entry in slow.OrderByDescending(entry => entry.Items[2].Integer).Take(SlowestShown))
            Console.WriteLine($"{entry.Items[2].Integer / 1000,6} ms: {entry.Items[3]}");
        var memory = cluster.Processes.Max(server => server.Memory);
        Console.WriteLine($"Largest server RSS: {memory / 1e6:F0} MB.");
        return cluster.Processes.Any(server => server.HasExited) || memory > MemoryMax ? 1 : 0;
    }

    /// <summary>Alternates PING and SET until the fuzzing clients finish.</summary>
    /// <returns>The latency of each request, in milliseconds.</returns>
    private static async Task<List<double>> ProbeAsync(IPEndPoint server, CertificateFolder? certificates, Task fuzzing)
    {
        using var client = new KvClient(TargetOf(server, certificates), RequestTimeout);
        var latencies = new List<double>();
        while (!fuzzing.IsCompleted)
        {
            var start = Stopwatch.GetTimestamp();
            var outcome = await client.ExecuteAsync(latencies.Count % 2 == 0 ? ["PING"] : ["SET", "mine", "1"]).ConfigureAwait(false);
            if (!outcome.IsDone)
                throw new InvalidOperationException($"A probe request failed: {outcome}");
            latencies.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            await Task.Delay(1).ConfigureAwait(false);
        }

        return latencies;
    }

    private static ServerAddress TargetOf(IPEndPoint server, CertificateFolder? certificates) =>
        new("127.0.0.1", server.Port) { Tls = certificates is null ? null : new Tls { CaFile = certificates.AuthorityFile } };
}
