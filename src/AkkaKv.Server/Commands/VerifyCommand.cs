using System.Collections.Immutable;
using System.Diagnostics;
using AkkaKv.Cli;
using AkkaKv.Verification;

namespace AkkaKv.Server.Commands;

/// <summary>
/// Checks from outside whether running servers are linearizable. Clients on all servers contend for a few keys, and some sequential order
/// must then explain every reply. Servers may be killed or partitioned during the run.
/// </summary>
internal static class VerifyCommand
{
    private const int KeysPerDelete = 500;

    /// <returns>0 if the history is linearizable, 1 if it is not or could not be checked.</returns>
    public static async Task<int> RunAsync(ImmutableArray<ServerAddress> servers, TimeSpan duration, int clients, TextWriter output)
    {
        using (var connection = Terminal.Connect(servers))
        {
            // Without a login every command would be refused, and the result would read like a consistency violation.
            if (connection.Execute("PING") is { IsError: true, Text: var error } && error.StartsWith("NOAUTH", StringComparison.Ordinal))
                throw new IOException(error);
        }

        servers = await FollowRosterAsync(servers).ConfigureAwait(false);
        var name = $"akkakv-verify-{Guid.NewGuid():N}";
        await using var workload = new RegisterWorkload(ToTargets(servers), name, clients, Environment.ProcessId);
        var started = Stopwatch.GetTimestamp();
        output.WriteLine(
            $"Running {clients} clients on a few shared keys for {duration.TotalSeconds:0} s. The keys are deleted afterwards.");
        await Task.Delay(duration).ConfigureAwait(false);
        await workload.StopAsync().ConfigureAwait(false);

        var refused = workload.Refusals.Values.Sum();
        output.WriteLine(
            $"{workload.Done} commands completed in {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s, {refused} were refused, "
            + $"and {workload.Unknown} have an unknown outcome.");
        servers = await FollowRosterAsync(servers).ConfigureAwait(false);
        var violations = await HistoryCheck.CheckAsync(ToTargets(servers), workload, isOnlyWriter: false).ConfigureAwait(false);
        DeleteKeys(servers, [.. workload.Histories.Select(key => key.Name), .. workload.Acknowledged.Keys]);
        foreach (var violation in violations)
            output.WriteLine(violation);
        output.WriteLine(violations.Count == 0
            ? "Linearizable: for every key a sequential order explains all replies, and no acknowledged write is missing."
            : "NOT linearizable, or the check was incomplete: see above.");
        return violations.Count == 0 ? ExitCode.Success : ExitCode.RuntimeFailure;
    }

    /// <summary>Once the cluster's servers have changed, drops the former members and adds the other members that serve.</summary>
    private static async Task<ImmutableArray<ServerAddress>> FollowRosterAsync(ImmutableArray<ServerAddress> named)
    {
        var cluster = await ClusterReport.CollectAsync(named).ConfigureAwait(false);
        if (!cluster.Servers.Any(static report => report.HasRosterChanged))
            return named;
        return
        [
            .. cluster.Servers
                .Where(report => report.IsReady || (named.Contains(report.Server) && cluster.MemberOf(report)?.IsInTransition != true))
                .Select(static report => report.Server),
        ];
    }

    private static List<ClientEndpoint> ToTargets(ImmutableArray<ServerAddress> servers) =>
    [
        .. servers.Select((server, i) => new ClientEndpoint(i + 1, server.Host, server.Port)
        {
            AuthCommand = server.Credentials?.ToAuthCommand(),
            StartTls = server.Tls is { } tls ? tls.AuthenticateAsync : null,
        }),
    ];

    private static void DeleteKeys(ImmutableArray<ServerAddress> servers, string[] keys)
    {
        using var connection = Terminal.Connect(servers);
        foreach (var batch in keys.Chunk(KeysPerDelete))
            connection.Execute(["DEL", .. batch]);
    }
}
