using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Cli;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Server.Commands;

/// <summary>Looks for what is wrong with servers, this machine and a configuration, and says what to do about it.</summary>
internal static class DoctorCommand
{
    private const string DivergedAdvice =
        "It repairs itself when all servers are up and run the same build. Otherwise restart it with repair-across-builds = on.";

    private static readonly TimeSpan ClockLimit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CertificateLimit = TimeSpan.FromDays(20);

    /// <param name="servers">Those that run, where clients connect.</param>
    /// <param name="config">What they are started with; null for nothing to look at.</param>
    /// <param name="data">Where a server of this machine keeps its data; null for the working directory.</param>
    /// <param name="output">Gets a line for each thing looked at.</param>
    /// <returns>0 if there is no problem, otherwise 1.</returns>
    public static async Task<int> RunAsync(ImmutableArray<ServerAddress> servers, string? config, string? data, TextWriter output)
    {
        var worst = Severity.Good;
        void Tell(IEnumerable<Finding> findings)
        {
            foreach (var finding in findings)
            {
                output.WriteLine(finding);
                worst = finding.Severity > worst ? finding.Severity : worst;
            }
        }

        var options = OptionsOf(config, out var problem);
        if (config is not null)
            Tell([problem ?? new Finding(Severity.Good, $"{config} can be used: {options!.Servers.Length} servers")]);
        if (options is not null)
        {
            Tell(OfCertificate(options.Tls.CertificateFile));
            var template = servers[0] with { Tls = servers[0].Tls ?? TlsOf(options.Tls) };
            servers = [.. options.Servers.Select(server => template with { Host = server.Host, Port = server.ClientPort })];
        }

        // A configuration that cannot be read does not say where they are.
        var cluster = problem is null ? await ClusterReport.CollectAsync(servers).ConfigureAwait(false) : new ClusterReport([], []);
        Tell(OfServers(cluster.Servers));
        Tell(cluster.Unreached.Select(OfUnreached));
        Tell(MachineChecks.All(data ?? ".", options, cluster.Servers));
        output.WriteLine(worst switch
        {
            Severity.Good => "Nothing is wrong.",
            Severity.Warning => "It works. The warnings say what may cost you something one day.",
            _ => "Something is wrong: see above.",
        });
        return worst == Severity.Problem ? ExitCode.RuntimeFailure : ExitCode.Stopped;
    }

    /// <summary>What the servers say of themselves, held against each other.</summary>
    public static IEnumerable<Finding> OfServers(IReadOnlyList<ServerReport> reports)
    {
        foreach (var report in reports)
        {
            yield return report switch
            {
                { Problem: { } problem } => new(
                    Severity.Problem, $"{report.Server} does not answer: {problem}", "Start it, or look at its log and at the network."),
                { IsDiverged: true } => new(Severity.Problem, $"{report.Server}: its data differs from the majority's", DivergedAdvice),
                { IsChecksumDisputed: true } => new(
                    Severity.Problem, $"{report.Server}: the servers' data differs, and no majority agrees",
                    "Take a backup from each server, then start any server that is down. See docs/operations.md."),
                { IsReady: false } => new(
                    Severity.Problem, $"{report.Server} does not serve",
                    "It is catching up, or does not reach a majority: see its log, and whether the cluster and stream ports are open."),
                _ when report.Text("aof_last_write_status") == "err" => new(
                    Severity.Problem, $"{report.Server}: the disk is full", "Delete something, or give it more room."),
                _ => new(Severity.Good, $"{report.Server} serves reads and writes"),
            };
            if (report.ClockAhead is { } ahead && ahead.Duration() > ClockLimit)
            {
                yield return new(
                    Severity.Warning, $"{report.Server}: its clock differs from this machine's by {ahead.TotalSeconds:0.0} s",
                    "Keys expire by the clocks of most servers. Have them set by NTP (chrony, systemd-timesyncd).");
            }

            var (used, max) = (report.Number("used_memory"), report.Number("maxmemory"));
            if (max > 0 && used > max * 0.9)
            {
                yield return new(
                    Severity.Warning, $"{report.Server}: the data takes {TextTable.Bytes(used)} of {TextTable.Bytes(max)}",
                    "Delete something, raise max-memory, or let max-memory-policy remove keys.");
            }
        }

        var versions = reports
            .Where(report => report.Problem is null).Select(report => report.Text("akkakv_version")).Distinct().Order().ToList();
        if (versions.Count > 1)
        {
            yield return new(
                Severity.Warning, $"The servers run the versions {string.Join(" and ", versions)}",
                "That is well during an upgrade. New commands work when all have the new one.");
        }
    }

    private static Finding OfUnreached(UnreachedServer server) => server.State switch
    {
        UnreachedState.Replicating => new(
            Severity.Warning, server.Description, "To check its disk, clock and memory, add an address that reaches it to --servers."),
        UnreachedState.Diverged => new(Severity.Problem, server.Description, DivergedAdvice),
        UnreachedState.CatchingUp => new(Severity.Problem, server.Description, "Wait for it. If it stays behind, check its log."),
        _ => new(Severity.Problem, server.Description, "Start it, or check its log and the network."),
    };

    private static IEnumerable<Finding> OfCertificate(string file)
    {
        if (file.Length == 0)
            yield break;
        using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(file));
        var left = certificate.NotAfter.ToUniversalTime() - DateTime.UtcNow;
        var text = string.Create(CultureInfo.InvariantCulture, $"{file} is good until {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd}");
        const string renew = "Replace it and its key by new ones: servers take them up by themselves.";
        yield return left < TimeSpan.Zero ? new(Severity.Problem, text, renew)
            : left < CertificateLimit ? new(Severity.Warning, text, renew)
            : new(Severity.Good, text);
    }

    /// <summary>Speaks with the servers as one of them, if they want TLS.</summary>
    public static Tls? TlsOf(TlsOptions options) => !options.Clients ? null : new Tls
    {
        AuthorityFile = options.AuthorityFile.Length == 0 ? null : options.AuthorityFile,
        CertificateFile = options.CertificateFile,
        KeyFile = options.KeyFile,
    };

    private static KeyValueStoreOptions? OptionsOf(string? config, out Finding? problem)
    {
        problem = null;
        try
        {
            return config is null ? null : SettingsReader.Read(config);
        }
        catch (ConfigurationProblemException e)
        {
            problem = new Finding(Severity.Problem, e.Message, "hocon/akkakv.conf explains every setting.");
            return null;
        }
    }
}
