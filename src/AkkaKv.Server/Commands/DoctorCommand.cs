using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Health;
using AkkaKv.Hosting;
using AkkaKv.Polling;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands.Members;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands;

/// <summary>Checks the servers, this machine and a configuration file, and gives advice for each problem.</summary>
internal static class DoctorCommand
{
    private const string DivergedAdvice =
        "It repairs itself when all servers are up and run the same build. Otherwise restart it with repair-across-builds = on.";

    /// <summary>The share of its limit from which the size of the data is reported.</summary>
    private const double FullShare = 0.9;

    private static readonly TimeSpan ClockSkewMax = TimeSpan.FromSeconds(1);

    /// <param name="servers">The client addresses of the running servers.</param>
    /// <param name="config">The servers' configuration file; null to skip its checks.</param>
    /// <param name="data">The data directory on this machine; null for the working directory.</param>
    /// <param name="output">Receives one line for each check.</param>
    /// <returns>0 if there is no problem, otherwise 1.</returns>
    public static async Task<int> RunAsync(ImmutableArray<ServerAddress> servers, string? config, string? data, TextWriter output)
    {
        var worst = Severity.Good;
        void Print(IEnumerable<Finding> findings)
        {
            foreach (var finding in findings)
            {
                output.WriteLine(finding);
                worst = finding.Severity > worst ? finding.Severity : worst;
            }
        }

        var configuration = ConfigurationChecks.Run(config, data);
        var options = configuration.Options;
        Print(configuration.Findings);
        if (options is not null)
            Print(CheckCertificates(options.Tls, DateTimeOffset.UtcNow).Concat(ProductionChecks.CheckSettings(options)));

        // An invalid configuration provides no server addresses.
        var cluster = configuration.IsInvalid ? new([], []) : await CollectAsync(servers, options).ConfigureAwait(false);
        Print(await configuration.CheckRunningAsync(
            [.. cluster.Servers.Where(static report => report.IsReady).Select(static report => report.Server)]).ConfigureAwait(false));
        var deployment = await DeploymentReport.CollectAsync(cluster).ConfigureAwait(false);
        Print(deployment is null ? CheckCluster(cluster) : CheckDeployment(deployment));
        Print(deployment is null ? CheckProduction(cluster) : CheckShards(deployment, CheckProduction));
        Print(MachineChecks.Run(data ?? ".", options, isServing: cluster.Servers.Any(static report => report.IsReady)));
        output.WriteLine(worst switch
        {
            Severity.Good => "No problems found.",
            Severity.Warning => "No problems found, but review the warnings above.",
            _ => "Problems found: see above.",
        });
        return worst == Severity.Problem ? ExitCode.RuntimeFailure : ExitCode.Success;

        IEnumerable<Finding> CheckProduction(ClusterReport store) =>
            ProductionChecks.Run(store, options, static report => ServerProbe.Run(report.Server));
    }

    /// <summary>
    /// Checks the servers that answered, then those that only the leader can report on. A server that neither this machine nor the leader
    /// reaches gets one finding, and so does one that is joining or leaving.
    /// </summary>
    public static IEnumerable<Finding> CheckCluster(ClusterReport cluster) =>
        CheckServers([.. cluster.Servers.Where(report => report.IsReady || cluster.MemberOf(report)?.IsInTransition != true)], cluster.Sick)
        .Concat(cluster.Unreached.Where(static server => !server.Member.IsInTransition).Select(CheckUnreached))
        .Concat(cluster.Sick
            .Where(static sick => !sick.Is(PeerCondition.Unreachable) && !sick.Member.IsInTransition)
            .Where(sick => !cluster.Servers.Any(report => report.Id == sick.Member.Id)).Select(static sick => sick.Finding))
        .Concat(MemberChecks.Run(cluster)).Concat(StorageChecks.Run(cluster))
        .Append(cluster.SlowMajority).Append(cluster.StandbyLeader)
        .Append(cluster.Count == 0 ? null : Finding.Of(cluster.Condition)).OfType<Finding>();

    public static IEnumerable<Finding> CheckDeployment(DeploymentReport deployment) => CheckShards(deployment, CheckCluster)
        .Concat(deployment.View is null
            ? [new(Severity.Warning, "The slots and moves were not checked", "That requires the permission for SHARD STATE (@admin).")]
            : deployment.Findings.DefaultIfEmpty(new(Severity.Good, "Every slot has an owner, and no move is stuck")))
        .Append(deployment.Conflict).OfType<Finding>();

    /// <summary>Checks each server's INFO report, and compares the servers' versions and modes.</summary>
    public static IEnumerable<Finding> CheckServers(IReadOnlyList<ServerReport> reports, IReadOnlyList<SickServer>? sick = null)
    {
        foreach (var report in reports)
        {
            var diagnosis = sick?.FirstOrDefault(server => server.Member.Id == report.Id)?.Finding;
            yield return report switch
            {
                { Problem: { } problem, IsRefusing: true } => new(
                    Severity.Problem, $"{report.Server} is unreachable: {problem}", "Check the login (--user, AKKAKV_AUTH) and TLS."),
                { Problem: { } problem } => new(
                    Severity.Problem, $"{report.Server} is unreachable: {problem}", "Start it, or check its log and the network."),
                { IsDiverged: true } => new(Severity.Problem, $"{report.Server}: its data differs from the majority's", DivergedAdvice),
                { OperatorReason: { } reason } => new(Severity.Problem, $"{report.Server} waits for an operator", reason),
                _ when diagnosis is not null => report.IsReady ? diagnosis : diagnosis with { Severity = Severity.Problem },
                { IsReady: false } => new(Severity.Problem, $"{report.Server} is not ready", report.NotReadyReason),
                _ when report.Text("aof_last_write_status") == "err" => new(
                    Severity.Problem, $"{report.Server}: the disk is full", Diagnosis.DiskFullAdvice),
                { Refusal: not WriteRefusal.None } => new(Severity.Good, $"{report.Server} serves reads"),
                _ => new(Severity.Good, $"{report.Server} serves reads and writes"),
            };
            if (report.UnreadableSnapshot is { } unreadable)
                yield return unreadable;
            if (report.ClockAhead - report.ClockLead is { } ahead && ahead.Duration() > ClockSkewMax + report.ClockError)
            {
                yield return new(
                    Severity.Warning, $"{report.Server}: its clock differs from this machine's by {ahead.TotalSeconds:0.0} s",
                    "Key expiry follows the majority's clocks. Synchronize them with NTP (chrony, systemd-timesyncd).");
            }

            if (CheckMemory(report) is { } memory)
                yield return memory;
        }

        var versions = reports
            .Where(report => report.Problem is null).Select(report => report.Text("akkakv_version")).Distinct().Order().ToList();
        if (versions.Count > 1)
        {
            yield return new(
                Severity.Warning, $"The servers run different versions: {string.Join(" and ", versions)}",
                "This is normal during an upgrade. New commands work once all servers run the new version.");
        }

        var modes = reports.Where(static report => report.IsReady)
            .ToLookup(static report => report.IsClusterMode, static report => report.Server);
        if (modes.Count > 1)
        {
            yield return new(
                Severity.Warning, $"redis-cluster is on at {string.Join(", ", modes[true])}, but off at {string.Join(", ", modes[false])}",
                "This is normal during the rolling restart that switches it. Cluster clients work only once all servers have it on.");
        }
    }

    /// <summary>Checks the expiry of the server's certificate, and of those that it depends on.</summary>
    public static IEnumerable<Finding> CheckCertificates(TlsOptions options, DateTimeOffset now) =>
        from expiry in options.Open()?.ExpiriesAt(now) ?? []
        let severity = expiry.NotAfter <= now ? Severity.Problem
            : expiry.NotAfter - now < CertificateExpiry.WarningPeriod ? Severity.Warning
            : Severity.Good
        where severity != Severity.Good || expiry.Kind != CertificateExpiry.OtherAuthority
        select new Finding(severity, expiry.Describe(now), severity == Severity.Good ? "" : expiry.Advice);

    private static IEnumerable<Finding> CheckShards(DeploymentReport deployment, Func<ClusterReport, IEnumerable<Finding>> check) =>
        deployment.Shards.SelectMany(
            shard => check(shard.Cluster), static (shard, found) => found with { Message = $"{shard.Title}: {found.Message}" });

    /// <summary>Prefers the configured servers. They are only the first servers of a cluster, and may all have been replaced.</summary>
    private static async Task<ClusterReport> CollectAsync(ImmutableArray<ServerAddress> named, KeyValueStoreOptions? options)
    {
        named = [.. named.Select(server => server with { Tls = server.Tls ?? (options is null ? null : ToClientTls(options.Tls)) })];
        if (options is null || options.Servers.IsEmpty)
            return await ClusterReport.CollectAsync(named).ConfigureAwait(false);

        var configured = await ClusterReport.CollectAsync(
            [.. options.Servers.Select(server => named[0] with { Host = server.Host, Port = server.ClientPort })]).ConfigureAwait(false);
        if (!configured.Members.IsEmpty || ServerAddress.IsLocal(named))
            return configured;
        return await ClusterReport.CollectAsync(named).ConfigureAwait(false) is { Members.IsEmpty: false } current ? current : configured;
    }

    /// <summary>A cache is meant to be full. If it cannot evict, the cluster's condition says so. Only the limiting servers warn.</summary>
    private static Finding? CheckMemory(ServerReport report)
    {
        if (report.HasEviction || report.MemoryBound == MemoryBound.OtherServer)
            return null;
        var (data, dataMax) = (report.Number("tiering_data_bytes"), report.Number("tiering_max_data"));
        var (used, max) = (report.Number("used_memory"), report.Number("maxmemory"));
        var size = dataMax > 0 && data > dataMax * FullShare ? $"takes {TextFormat.Bytes(data)} of max-data, {TextFormat.Bytes(dataMax)}"
            : max > 0 && used > max * FullShare ? $"uses {TextFormat.Bytes(used)} of {TextFormat.Bytes(max)}"
            : null;
        var advice = MemoryAdvice.For(report.MemoryBound, "this server", hasEviction: false);
        return size is null ? null : new(Severity.Warning, $"{report.Server}: the data {size}", advice);
    }

    private static Finding CheckUnreached(UnreachedServer server) => server.State switch
    {
        UnreachedState.Replicating => new(
            Severity.Warning, server.Description, "To check its disk, clock and memory, add an address that reaches it to --servers."),
        UnreachedState.Diverged => new(Severity.Problem, server.Description, DivergedAdvice),
        UnreachedState.DiskStalled => new(Severity.Problem, server.Description, "Check its disk, and that its client port is open."),
        UnreachedState.CatchingUp => new(Severity.Problem, server.Description, "Wait for it. If it stays behind, check its log."),
        _ => new(Severity.Problem, server.Description, "Start it, or check its log and the network."),
    };

    /// <summary>Returns client TLS settings that use a server's own certificate, or null if the client port does not use TLS.</summary>
    public static Tls? ToClientTls(TlsOptions options) => !options.Clients ? null : new Tls
    {
        CaFile = options.CaFile.Length == 0 ? null : options.CaFile,
        CertificateFile = options.CertificateFile,
        KeyFile = options.KeyFile,
    };
}
