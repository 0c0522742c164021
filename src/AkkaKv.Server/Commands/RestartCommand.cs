using System.Collections.Immutable;
using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using AkkaKv.Cli;

namespace AkkaKv.Server.Commands;

/// <summary>
/// Restarts all servers, one after the other, by a command that the operator knows: clients always have the others. The leader is last, so
/// that the lead moves as seldom as it can. Whatever goes wrong, no second server is touched.
/// </summary>
internal sealed class RestartCommand(ImmutableArray<ServerAddress> servers, string[] command, TimeSpan patience, TextWriter output)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Whoever has to wait longer is told for whom.</summary>
    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(5);

    /// <returns>0 if all were restarted and serve.</returns>
    public async Task<int> RunAsync()
    {
        var clusterSize = 0;
        for (var left = servers.ToList(); left.Count > 0;)
        {
            var cluster = await WaitAsync(() => ClusterReport.CollectAsync(servers), Unavailable).ConfigureAwait(false);
            var next = cluster?.Servers.Where(report => left.Contains(report.Server))
                .MinBy(static report => report.Text("state") == "leader");
            var problem = next is null
                ? "Not all servers serve, so none can be spared: see `status` and `doctor`."
                : await RestartAsync(next).ConfigureAwait(false);
            if (problem is not null)
            {
                output.WriteLine($"{problem} The rest is left as it is; when this is mended, begin again.");
                return ExitCode.RuntimeFailure;
            }

            left.Remove(next!.Server);
            clusterSize = cluster!.Count;
        }

        output.WriteLine(servers.Length < clusterSize
            ? $"Restarted {servers.Length} of {clusterSize} servers; --servers does not name the others."
            : "All servers were restarted.");
        return ExitCode.Stopped;
    }

    /// <returns>What went wrong; null if it serves again.</returns>
    private async Task<string?> RestartAsync(ServerReport before)
    {
        var (server, started) = (before.Server, Stopwatch.GetTimestamp());
        var code = await CarryOutAsync(before).ConfigureAwait(false);
        if (code != 0)
            return $"{server}: the command ended with exit code {code}.";

        var after = await WaitAsync(
            async () => (await ServerReport.OfAllAsync([server]).ConfigureAwait(false))[0],
            report => report.IsReady && report.Text("run_id") != before.Text("run_id") ? [] : [$"{server}"]).ConfigureAwait(false);
        if (after is null)
            return $"{server} was not restarted, or does not serve after {patience.TotalSeconds:0} s: see its log.";

        var (old, version) = (before.Text("akkakv_version"), after.Text("akkakv_version"));
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{server} serves again after {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s"
            + $"{(old == version ? "" : $", with version {version} instead of {old}")}."));
        return null;
    }

    private async Task<int> CarryOutAsync(ServerReport server)
    {
        var words = command.Select(word => word
            .Replace("{host}", server.Server.Host, StringComparison.Ordinal)
            .Replace("{port}", server.Server.Port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
            .Replace("{id}", server.Text("server"), StringComparison.Ordinal)).ToList();
        try
        {
            using var process = Process.Start(new ProcessStartInfo(words[0], words.Skip(1)))!;
            await process.WaitForExitAsync().ConfigureAwait(false);
            return process.ExitCode;
        }
        catch (Win32Exception problem)
        {
            throw new IOException($"Nothing was restarted: {problem.Message}", problem);
        }
    }

    /// <summary>Polls until no server is awaited any longer.</summary>
    /// <param name="poll">Queries the servers.</param>
    /// <param name="awaited">Names the servers that a result does not yet show in the wanted state.</param>
    /// <returns>The first result without such servers; null after the timeout.</returns>
    private async Task<T?> WaitAsync<T>(Func<Task<T>> poll, Func<T, string[]> awaited)
        where T : class
    {
        var hasReported = false;
        for (var started = Stopwatch.GetTimestamp(); ;)
        {
            var result = await poll().ConfigureAwait(false);
            var names = awaited(result);
            if (names.Length == 0)
                return result;
            var elapsed = Stopwatch.GetElapsedTime(started);
            if (elapsed >= patience)
            {
                output.WriteLine($"Timed out waiting for {string.Join(" and ", names)}.");
                return null;
            }

            if (!hasReported && elapsed > Usual)
            {
                hasReported = true;
                output.WriteLine($"Waits for {string.Join(" and ", names)}, {patience.TotalSeconds:0} s at most.");
            }

            await Task.Delay(Pause).ConfigureAwait(false);
        }
    }

    /// <summary>Names the servers, named on the command line or not, that do not serve or that the leader does not reach.</summary>
    private static string[] Unavailable(ClusterReport cluster) =>
    [
        .. cluster.Servers.Where(report => !report.IsReady || IsCutOff(report, cluster)).Select(static report => $"{report.Server}"),
        .. cluster.Unreached.Where(static server => !server.IsServing).Select(static server => $"{server.Member}"),
    ];

    private static bool IsCutOff(ServerReport server, ClusterReport cluster) =>
        server.Id is { } id && cluster.Servers.Any(other => other.PeerOf(id) is { IsReachable: false });
}
