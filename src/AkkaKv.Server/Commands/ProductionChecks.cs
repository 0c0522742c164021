using AkkaKv.Core.Replication;
using AkkaKv.Hosting;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands;

/// <summary>
/// The items of the checklist in docs/sizing.md that concern a whole cluster; <see cref="MachineChecks"/> has the others. A cluster works
/// without any of them, so none is a problem.
/// </summary>
internal static class ProductionChecks
{
    /// <summary>INFO leaves out the retained log and the files that are being written, which take up to a third of a small disk.</summary>
    private const double ReportedShareMin = 2.0 / 3;

    /// <summary>A daily backup, with some slack. The alert AkkaKvBackupOld has the same limit.</summary>
    private static readonly TimeSpan BackupAgeMax = TimeSpan.FromHours(26);

    public static IEnumerable<Finding> CheckSettings(KeyValueStoreOptions options)
    {
        if (options is { Bootstrap: true, Join.IsEmpty: true })
        {
            yield return new(
                Severity.Warning, "With this configuration, servers that have lost their data can create an empty store by themselves",
                "In production, set bootstrap = off in it.");
        }

        if (options.InsecureCluster)
        {
            yield return new(
                Severity.Warning, "insecure-cluster is on, so whoever reaches the ports between the servers can read and change all data",
                "Close these ports to other machines, or give the servers certificates. See docs/security.md.");
        }

        if (!options.Tls.Clients)
        {
            yield return new(
                Severity.Warning, "Clients connect without TLS, so their passwords and data are readable on the network",
                "Unless that network is private, set tls.clients = on. See docs/security.md.");
        }
    }

    /// <param name="options">The servers' configuration; null if it is unknown.</param>
    /// <param name="probe">Connects to a server without a login, and returns null if that fails.</param>
    public static IEnumerable<Finding> Run(ClusterReport cluster, KeyValueStoreOptions? options, Func<ServerReport, ServerProbe?> probe)
    {
        var serving = cluster.Servers.Where(static report => report.IsReady).ToList();
        if (serving.Count == 0)
            return [];

        var voters = serving.Where(report => cluster.MemberOf(report)?.Role == RosterRole.Voter);
        var probes = voters.Select(probe).OfType<ServerProbe>().ToList();
        Finding?[] findings =
        [
            CheckVoters(cluster), CheckDistance(probes), .. serving.Select(CheckMemory), .. serving.Select(CheckDisk),
            .. serving.Select(report => CheckClients(report, options)), CheckLogin(probes, options), CheckBackup(serving[0]),
        ];
        return findings.OfType<Finding>();
    }

    /// <summary><c>MemberChecks</c> reports an even number of voters. Older releases do not list the addresses.</summary>
    private static Finding? CheckVoters(ClusterReport cluster)
    {
        var voters = cluster.Members.Where(static member => member.Role == RosterRole.Voter).ToList();
        if (voters.Count == 1)
            return new(Severity.Warning, "The cluster has one voter, so it stops with that server", "Add two voters with `member add`.");

        var shared = voters.Where(static voter => voter.Address is not null)
            .GroupBy(static voter => voter.Address!.Host, StringComparer.OrdinalIgnoreCase).FirstOrDefault(static host => host.Count() > 1);
        return shared is null ? null : new(
            Severity.Warning, $"The voters {string.Join(", ", shared.Select(static voter => voter.Id))} share the host {shared.Key}",
            "In production, give each voter its own machine, so that they do not fail together.");
    }

    private static Finding? CheckDistance(List<ServerProbe> probes)
    {
        if (probes.MaxBy(static probe => probe.RoundTrip) is not { } farthest)
            return null;
        var text = $"the round trip from this machine to the farthest voter, {farthest.Server}, takes "
            + SizingRules.Format(farthest.RoundTrip);
        return farthest.RoundTrip <= SizingRules.RoundTripMax ? new(Severity.Good, text) : new(
            Severity.Warning, text,
            $"If this is a server's machine, writes take up to twice that time. Keep the voters in one region. {SizingRules.Reference}");
    }

    private static Finding? CheckMemory(ServerReport report) => report.Number("total_system_memory") is > 0 and var bytes
        ? SizingRules.JudgeMemory($"{report.Server}", bytes, report.Number("maxmemory"))
        : null;

    /// <summary>A server lowers <c>max-clients</c> to what its open file limit allows.</summary>
    private static Finding? CheckClients(ServerReport report, KeyValueStoreOptions? options) =>
        report.Number("maxclients") is > 0 and var clients && clients < options?.MaxClients
            ? new(
                Severity.Warning, $"{report.Server} accepts {clients} clients, but max-clients is {options.MaxClients}",
                "Raise its open file limit (LimitNOFILE, ulimit -n), or lower max-clients.")
            : null;

    /// <summary>The disk must hold what the data may grow to. Older releases do not report their free space.</summary>
    private static Finding? CheckDisk(ServerReport report)
    {
        if (!report.Fields.ContainsKey("disk_free_bytes"))
            return null;
        var limit = report.Number(report.Text("tiering_active") == "1" ? "tiering_max_data" : "maxmemory");
        var data = Math.Max(limit, report.DataBytes);
        var space = report.Number("disk_free_bytes") + report.Number("disk_reserve_bytes") + report.Number("aof_current_size");
        var needed = SizingRules.DiskBytesFor(data);
        return space >= needed * ReportedShareMin ? null : new(
            Severity.Warning,
            $"{report.Server} has about {TextFormat.Bytes(space)} of disk space, but needs {TextFormat.Bytes(needed)} for "
            + $"{(data == limit ? "its limit of " : "its ")}{TextFormat.Bytes(data)} of data",
            $"Remove other programs' files, {(data == limit ? "lower the limit, " : "")}or enlarge the disk. {SizingRules.Reference}");
    }

    /// <summary>A server that has accepted a client certificate may require one. Only its configuration can tell.</summary>
    private static Finding? CheckLogin(List<ServerProbe> probes, KeyValueStoreOptions? options)
    {
        var open = probes.Find(static probe => !probe.NeedsLogin);
        return open is null || (options?.Tls.ClientCertificates ?? open.Server.Tls?.CertificateFile is not null) ? null : new(
            Severity.Warning, $"{open.Server} accepts clients without a password", "Set requirepass. See docs/security.md.");
    }

    /// <summary>Older releases do not report the time.</summary>
    private static Finding? CheckBackup(ServerReport report)
    {
        const string advice = "Run `akkakv backup` at least daily, or continuously. See docs/backup.md.";
        if (!report.Fields.ContainsKey("backup_last_time"))
            return null;
        if (report.Number("backup_last_time") is not (> 0 and var seconds))
            return new(Severity.Warning, "No backup has been recorded", advice);

        var time = DateTimeOffset.FromUnixTimeSeconds(seconds);
        var text = FormattableString.Invariant($"the last backup is from {time:yyyy-MM-dd HH:mm} UTC");
        var age = DateTimeOffset.UnixEpoch.AddMicroseconds(report.Number("server_time_usec")) - time;
        return age <= BackupAgeMax ? new(Severity.Good, text) : new(Severity.Warning, text, advice);
    }
}
