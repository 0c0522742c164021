using System.Collections.Immutable;
using System.Globalization;
using AkkaKv.Gateway.Health;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands;

/// <summary>Prints one table of all servers of the cluster, whichever of them are named; in a deployment, one for each shard.</summary>
internal static class StatusCommand
{
    private static readonly string[] Headers =
        ["server", "role", "epoch", "index", "lag", "reads", "keys", "data", "memory", "clients", "version", "clock"];

    /// <returns>0 if all serve, 2 if none answers, and 1 for any other problem, such as servers of different clusters.</returns>
    public static async Task<int> RunAsync(ImmutableArray<ServerAddress> servers, TextWriter output)
    {
        var cluster = await ClusterReport.CollectAsync(servers).ConfigureAwait(false);
        var deployment = await DeploymentReport.CollectAsync(cluster).ConfigureAwait(false);
        output.Write(deployment is null ? Format(cluster) : Format(deployment));
        return (deployment?.IsHealthy ?? cluster.IsHealthy) ? ExitCode.Success
            : cluster.Servers.Any(report => report.Problem is null) ? ExitCode.RuntimeFailure
            : ExitCode.BadConfiguration;
    }

    public static string Format(DeploymentReport deployment)
    {
        var (healthy, all) = (deployment.Shards.Count(static shard => shard.Cluster.IsHealthy), deployment.Shards.Length);
        return string.Concat(deployment.Shards.Select(static shard => $"{shard.Title}\n{Format(shard.Cluster)}\n"))
            + (deployment.View is { } view ? $"{ShardText.Format(view)}\n" : "")
            + string.Concat(deployment.Findings.Select(Format))
            + (deployment.Conflict is { } conflict
                ? $"{Format(conflict)}The servers do not form one deployment.\n"
                : $"{(healthy == all ? "All" : $"{healthy} of {all}")} shards have only healthy servers.\n");
    }

    public static string Format(ClusterReport cluster)
    {
        string[][] rows =
        [
            Headers,
            .. cluster.Servers.Select(report => FormatRow(report, cluster)),
            .. cluster.Unreached.Select(FormatRow),
        ];
        var condition = cluster.Condition;
        var notes = cluster.Servers.Where(report => report.Problem is not null)
            .Select(report => $"{report.Server} is unreachable: {report.Problem}\n")
            .Concat(cluster.Servers.Where(report => report.OperatorReason is not null && !condition.IsPermanent)
                .Select(static report => $"{report.Server} is not ready: {report.OperatorReason}\n"))
            .Concat(cluster.Servers.Select(static report => report.LongApplyWait).OfType<string>().Select(static wait => $"{wait}\n"))
            .Concat(cluster.Unreached.Select(static server => $"{server.Description}\n"))
            .Concat(cluster.Obsolete.Select(static server => $"{server} is not the address of a member.\n"))
            .Concat(cluster.Sick.Select(static sick => sick.Finding).Prepend(cluster.SlowMajority).Append(cluster.StandbyLeader)
                .Concat(cluster.Servers.Select(static report => report.UnreadableSnapshot)).Concat(StorageChecks.Run(cluster))
                .Append(Finding.Of(condition)).OfType<Finding>().Select(Format));
        var serving = cluster.ServingCount == cluster.Count ? "All" : $"{cluster.ServingCount} of {cluster.Count}";
        var summary = condition.Kind switch
        {
            ConditionKind.DifferentClusters => "The servers do not form one cluster.",
            ConditionKind.Unreachable => $"{serving} servers are known to serve reads and writes.",
            ConditionKind.Blocked => "No server applies writes.",
            ConditionKind.NoSlots => $"{serving} servers are ready, but the store has no slots.",
            ConditionKind.DisksFull or ConditionKind.MemoryFull => $"{serving} servers serve reads, but add no data.",
            ConditionKind.Disputed => $"{serving} servers serve, but their data differs.",
            _ => $"{serving} servers serve reads and writes.",
        };
        return $"{new TextTable(rows)}\n{string.Concat(notes)}{summary}\n";
    }

    private static string Format(Finding finding) => $"{finding.Message}.\n  {finding.Advice}\n";

    private static string[] FormatRow(UnreachedServer server) => [server.Member.ShortName, Join(server.Member.RoleLabel, server.Summary)];

    private static string[] FormatRow(ServerReport report, ClusterReport cluster)
    {
        var label = cluster.MemberOf(report)?.RoleLabel;
        if (report.Problem is not null)
            return [report.Server.ToString(), Join(label, "unreachable")];

        var sick = cluster.Sick.FirstOrDefault(server => server.Member.Id == report.Id);
        var condition = report.IsDiverged ? "diverged" : sick?.Summary ?? (report.IsReady ? null : "not ready");
        var role = Join(label is null || report.Text("state") == "leader" ? report.Text("state") : null, label, condition);
        return
        [
            report.Server.ToString(), role, report.Text("epoch").Split('.')[0].TrimStart('e'), FormatCount(report.Number("commit_index")),
            FormatCount(cluster.LagOf(report)), report.Text("lease") == "1" ? "local" : "via leader", FormatCount(report.Keys),
            TextFormat.Bytes(report.DataBytes), TextFormat.Bytes(report.Number("used_memory_rss")),
            FormatCount(report.Number("connected_clients")), report.Text("akkakv_version"), FormatClock(report),
        ];
    }

    private static string Join(params string?[] parts) => string.Join(", ", parts.OfType<string>());

    private static string FormatClock(ServerReport report) => report.ClockAhead is { } ahead
        ? string.Create(CultureInfo.InvariantCulture, $"{ahead.TotalSeconds:+0.000;-0.000;0.000} s")
        : "?";

    private static string FormatCount(long number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
