using System.Collections.Immutable;
using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using AkkaKv.Core.Replication;
using AkkaKv.Hosting;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands;

/// <summary>
/// Performs a rolling restart with a command that the operator supplies. The leader restarts last, so that leadership changes as rarely as
/// possible. After any failure, no further server is restarted.
/// </summary>
internal sealed class RestartCommand(ImmutableArray<ServerAddress> servers, string[] command, TimeSpan timeout, TextWriter output)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The waiting time after which the awaited servers are printed.</summary>
    private static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(5);

    /// <returns>0 if all servers were restarted and are serving, otherwise 1.</returns>
    public async Task<int> RunAsync()
    {
        // The servers of different shards have the same ids, so one that is up could hide one that is down.
        var named = await ServerReport.QueryAllAsync(servers).ConfigureAwait(false);
        if (named.Select(static report => report.Text("shard")).Where(static shard => shard.Length > 0).Distinct().Count() > 1)
            throw new ConfigurationProblemException("--servers names servers of several shards. Run `restart` once for each shard.");

        var (clusterSize, restarted) = (0, 0);
        var remaining = servers.ToList();
        while (remaining.Count > 0)
        {
            var cluster = await WaitAsync(() => ClusterReport.CollectAsync(servers), ListUnavailable).ConfigureAwait(false);
            foreach (var obsolete in (cluster?.Obsolete ?? []).Where(remaining.Remove))
                output.WriteLine($"Skipping {obsolete}, which is not the address of a member.");
            if (remaining.Count == 0)
                break;

            var next = cluster?.Servers.Where(report => remaining.Contains(report.Server))
                .MinBy(static report => report.Text("state") == "leader");
            var problem = next is null
                ? "Not all servers are ready, so it is not safe to restart one: see `status` and `doctor`."
                : await RestartAsync(next).ConfigureAwait(false);
            if (problem is not null)
            {
                output.WriteLine($"{problem} No further server was restarted. Fix the problem, then run `restart` again.");
                return ExitCode.RuntimeFailure;
            }

            remaining.Remove(next!.Server);
            (clusterSize, restarted) = (cluster!.Count, restarted + 1);
        }

        output.WriteLine(restarted < clusterSize
            ? $"Restarted {restarted} of {clusterSize} servers; --servers does not name the others."
            : "All servers were restarted.");
        return ExitCode.Success;
    }

    /// <returns>An error message, or null if the server is serving again.</returns>
    private async Task<string?> RestartAsync(ServerReport before)
    {
        var (server, started) = (before.Server, Stopwatch.GetTimestamp());
        var code = await RunCommandAsync(before).ConfigureAwait(false);
        if (code != 0)
            return $"{server}: the restart command failed with exit code {code}.";

        var after = await WaitAsync(
            async () => (await ServerReport.QueryAllAsync([server]).ConfigureAwait(false))[0],
            report => report.IsReady && report.Text("run_id") != before.Text("run_id") ? [] : [$"{server}"]).ConfigureAwait(false);
        if (after is null)
            return $"{server} was not restarted, or is not ready after {timeout.TotalSeconds:0} s (--timeout): see its log.";

        var (old, version) = (before.Text("akkakv_version"), after.Text("akkakv_version"));
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{server} is ready again after {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s"
            + $"{(old == version ? "" : $", with version {version} instead of {old}")}."));
        return null;
    }

    private async Task<int> RunCommandAsync(ServerReport server)
    {
        var arguments = command.Select(argument => argument
            .Replace("{host}", server.Server.Host, StringComparison.Ordinal)
            .Replace("{port}", server.Server.Port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
            .Replace("{id}", server.Text("server"), StringComparison.Ordinal)).ToList();
        try
        {
            using var process = Process.Start(new ProcessStartInfo(arguments[0], arguments.Skip(1)))!;
            await process.WaitForExitAsync().ConfigureAwait(false);
            return process.ExitCode;
        }
        catch (Win32Exception problem)
        {
            throw new IOException($"Cannot run the restart command: {problem.Message}", problem);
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
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            var result = await poll().ConfigureAwait(false);
            var names = awaited(result);
            if (names.Length == 0)
                return result;
            var elapsed = Stopwatch.GetElapsedTime(started);
            if (elapsed >= timeout)
            {
                output.WriteLine($"Timed out waiting for {string.Join(" and ", names)}.");
                return null;
            }

            if (!hasReported && elapsed > ReportDelay)
            {
                hasReported = true;
                output.WriteLine($"Waiting for {string.Join(" and ", names)} (up to {timeout.TotalSeconds:0} s).");
            }

            await Task.Delay(PollInterval).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Names the servers that do not serve or that the leader does not reach. Of those that the command line does not name, a read replica
    /// does not matter, because no majority depends on it.
    /// </summary>
    private string[] ListUnavailable(ClusterReport cluster) =>
    [
        .. cluster.Servers.Where(report => !report.IsReady || IsCutOff(report, cluster))
            .Where(report => servers.Contains(report.Server) || cluster.MemberOf(report)?.Role != RosterRole.ReadReplica)
            .Select(static report => $"{report.Server}"),
        .. cluster.Unreached.Where(static server => !server.IsServing && server.Member.Role != RosterRole.ReadReplica)
            .Select(static server => $"{server.Member}"),
    ];

    private static bool IsCutOff(ServerReport server, ClusterReport cluster) =>
        server.Id is { } id && cluster.Servers.Any(other => other.PeerOf(id) is { IsReachable: false });
}
