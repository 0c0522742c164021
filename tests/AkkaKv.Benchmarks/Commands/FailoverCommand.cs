using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>Measures how long writes pause when the leader's process is killed.</summary>
internal static class FailoverCommand
{
    public const string Help = """
        failover [--times 10] [--port 21000] [--update FILE ...]
          Repeatedly kills the leader while clients write to the other two servers, and prints how long writes pause.
          --update replaces the block "failover" in the given documents with the summary.
        """;

    private static readonly TimeSpan SteadyPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(30);

    public static async Task<int> RunAsync(Flags flags)
    {
        var (times, port) = (flags.Number("--times", 10), flags.Number("--port", 21_000));
        var documents = new Documents(flags.Texts("--update"));
        flags.RejectUnknown();

        await using var cluster = await LocalCluster.StartAsync(port).ConfigureAwait(false);
        var stalls = new List<double>();
        var errors = 0;
        for (var i = 0; i < times; i++)
        {
            var leader = await cluster.FindLeaderAsync().ConfigureAwait(false);
            using var stop = new CancellationTokenSource();
            var writers = Enumerable.Range(0, cluster.Servers.Length).Where(server => server != leader)
                .Select(server => Task.Run(() => WriteAsync(cluster.Servers[server], stop.Token))).ToList();
            await Task.Delay(SteadyPeriod).ConfigureAwait(false);
            await cluster.KillAsync(leader).ConfigureAwait(false);
            await cluster.FindLeaderAsync().ConfigureAwait(false);
            await Task.Delay(SteadyPeriod).ConfigureAwait(false);
            await stop.CancelAsync().ConfigureAwait(false);
            var results = await Task.WhenAll(writers).ConfigureAwait(false);
            stalls.Add(results.Max(writer => writer.Slowest.TotalMilliseconds));
            errors += results.Sum(writer => writer.Errors);
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{i + 1,3}: server {leader + 1} killed, writes stalled {stalls[^1]:F0} ms"));

            cluster.Start(leader);
            await cluster.WaitUntilReadyAsync(leader).ConfigureAwait(false);
        }

        stalls.Sort();
        var line = string.Create(
            CultureInfo.InvariantCulture,
            $"{times} kills: write pause p50 {stalls[stalls.Count / 2]:F0} ms, max {stalls[^1]:F0} ms, {errors} failed writes.");
        Console.WriteLine(line);
        documents.Update("failover", _ => $"{line}\n\n{Machine.Caption()}");
        return errors == 0 ? 0 : 1;
    }

    /// <summary>Sends one write at a time until it is cancelled.</summary>
    private static async Task<(TimeSpan Slowest, int Errors)> WriteAsync(IPEndPoint server, CancellationToken stop)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(server, CancellationToken.None).ConfigureAwait(false);
        var (slowest, errors) = (TimeSpan.Zero, 0);
        var request = Encoding.ASCII.GetBytes("*3\r\n$3\r\nSET\r\n$8\r\nfailover\r\n$1\r\n1\r\n");
        var reply = new byte[512];
        while (!stop.IsCancellationRequested)
        {
            var start = Stopwatch.GetTimestamp();
            await socket.SendAsync(request, CancellationToken.None).ConfigureAwait(false);
            using var timeout = new CancellationTokenSource(ReplyTimeout);
            var length = await socket.ReceiveAsync(reply, timeout.Token).ConfigureAwait(false);
            var elapsed = Stopwatch.GetElapsedTime(start);
            slowest = elapsed > slowest ? elapsed : slowest;
            errors += reply.AsSpan(0, length).SequenceEqual("+OK\r\n"u8) ? 0 : 1;
        }

        return (slowest, errors);
    }
}
