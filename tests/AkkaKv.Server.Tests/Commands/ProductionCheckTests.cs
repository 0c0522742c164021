using AkkaKv.Hosting;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Tests.Commands;

/// <summary>The checklist of docs/sizing.md. <c>SubcommandLoginTests</c> runs the checks against a real server.</summary>
public sealed class ProductionCheckTests
{
    private const long MiB = 1 << 20;
    private const long Now = 1_800_000_000;

    /// <summary>The INFO of a server that passes every check. A later line replaces a field.</summary>
    private static readonly string Sound = $"""
        ready:1
        server_time_usec:{Now * 1_000_000}
        backup_last_time:{Now - (25 * 3600)}
        maxmemory:{1024 * MiB}
        total_system_memory:{2048 * MiB}
        used_memory:{100 * MiB}
        disk_free_bytes:{4000 * MiB}
        disk_reserve_bytes:{400 * MiB}
        aof_current_size:{100 * MiB}
        """;

    [Theory]
    [InlineData("", null)]
    [InlineData("disk_free_bytes:1000000000", "has about 1.4 GiB of disk space, but needs 4.4 GiB for its limit of 1.0 GiB of data")]
    [InlineData("used_memory:2147483648", "needs 8.4 GiB for its 2.0 GiB of data")]
    [InlineData("tiering_active:1\ntiering_max_data:10737418240", "needs 40 GiB for its limit of 10 GiB of data")]
    [InlineData("tiering_active:1\ntiering_data_bytes:5368709120", "needs 20 GiB for its 5.0 GiB of data")]
    [InlineData("disk_free_bytes:2700000000", null)]
    [InlineData("maxmemory:0", "can use 2.0 GiB of memory, and has no limit for the data")]
    [InlineData("backup_last_time:0", "No backup has been recorded")]
    [InlineData("backup_last_time:1799900000", "the last backup is from 2027-01-14 04:13 UTC")]
    public void Memory_disks_and_backups_are_judged_by_INFO(string fields, string? warning) =>
        AssertWarns(warning, Check(ClusterOn(["a", "b", "c"], $"{Sound}\n{fields}")));

    [Fact]
    public void Older_release_is_not_blamed_for_fields_that_it_lacks() =>
        AssertWarns(null, Check(ClusterOn(["a", "b", "c"], "ready:1\nmaxmemory:1000000")));

    [Theory]
    [InlineData("a", "one voter")]
    [InlineData("a b A", "The voters 1, 3 share the host a")]
    public void Voters_need_machines_of_their_own(string hosts, string warning) =>
        AssertWarns(warning, Check(ClusterOn(hosts.Split(' '), Sound)));

    [Theory]
    [InlineData("voter", "c:1, takes 30.0 ms")]
    [InlineData("read_replica", null)]
    public void Only_voters_must_be_near(string role, string? warning) => AssertWarns(
        warning,
        ProductionChecks.Run(
            ClusterOn(["a", "b", "c"], $"{Sound}\nmember3_role:{role}"), null,
            static report => new(report.Server, TimeSpan.FromMilliseconds(report.Id == 3 ? 30 : 1), NeedsLogin: true)));

    [Theory]
    [InlineData(null, null, true)]
    [InlineData("client.pem", null, false)]
    [InlineData("client.pem", true, false)]
    [InlineData("client.pem", false, true)]
    public void Missing_password_is_reported_unless_a_certificate_may_replace_it(string? certificate, bool? isRequired, bool warns)
    {
        var options = isRequired is null
            ? null
            : new KeyValueStoreOptions { Servers = [], Tls = new() { ClientCertificates = isRequired.Value } };

        var findings = ProductionChecks.Run(
            ClusterOn(["a", "b", "c"], Sound), options,
            report => new(report.Server with { Tls = new Tls { CertificateFile = certificate } }, TimeSpan.Zero, NeedsLogin: false));

        AssertWarns(warns ? "a:1 accepts clients without a password" : null, findings);
    }

    [Theory]
    [InlineData(false, false, true, null)]
    [InlineData(true, false, true, "set bootstrap = off")]
    [InlineData(false, true, true, "insecure-cluster is on")]
    [InlineData(false, false, false, "without TLS")]
    public void Settings_for_development_are_reported(bool bootstraps, bool isInsecure, bool hasTls, string? warning) => AssertWarns(
        warning,
        ProductionChecks.CheckSettings(
            new() { Servers = [], Bootstrap = bootstraps, InsecureCluster = isInsecure, Tls = new() { Clients = hasTls } }));

    [Theory]
    [InlineData(10_000, null)]
    [InlineData(700, "accepts 700 clients, but max-clients is 10000")]
    public void Open_file_limit_is_that_of_the_server(int clients, string? warning) => AssertWarns(
        warning,
        ProductionChecks.Run(
            ClusterOn(["a", "b", "c"], $"{Sound}\nmaxclients:{clients}"), new() { Servers = [], MaxClients = 10_000 }, static _ => null));

    [Theory]
    [InlineData(512)]
    [InlineData(520)]
    [InlineData(1024)]
    [InlineData(65_536)]
    public void Default_limit_of_a_container_is_good(long mebibytes)
    {
        var heap = ProcessLimits.HeapBytesIn(mebibytes * MiB);
        var limit = new ProcessLimits(heap, mebibytes * MiB, HasServerGc: true).ApplyTo(new() { Servers = [] }).MaxMemory;

        AssertWarns(null, [SizingRules.JudgeMemory("a", heap, limit)]);
        Assert.True(limit * 1.7 >= mebibytes * MiB, "The manual promises that 1.7 times the data is enough memory.");
    }

    [Theory]
    [InlineData(10_000, 0, "at most 6000MiB")]
    [InlineData(10_000, 8000, "at most 6000MiB")]
    [InlineData(10_000, 6000, null)]
    [InlineData(256, 100, "at least 512 MiB")]
    public void Memory_must_suit_the_limit(long heap, long limit, string? warning) =>
        AssertWarns(warning, [SizingRules.JudgeMemory("a", heap * MiB, limit * MiB)]);

    [Theory]
    [InlineData(900, 1000, 90_000, 1, null)]
    [InlineData(900, 50_000, 90_000, 1, "waited 50.0 ms for a majority: 0.9 ms for server 1, 50.0 ms for server 2, 90.0 ms for")]
    [InlineData(900, 50_000, 900, 0, "waited 50.0 ms")]
    public void Slow_majority_is_reported(int first, int second, int third, int isThirdReachable, string? warning)
    {
        var cluster = ClusterOn(["a", "b", "c"], $"{Sound}\npeer1:reachable=1,ack_usec={first}\npeer2:reachable=1,ack_usec={second}\n"
            + $"peer3:reachable={isThirdReachable},ack_usec={third}");

        AssertWarns(warning, DoctorCommand.CheckCluster(cluster));
        Assert.Equal(warning is not null, StatusCommand.Format(cluster).Contains("for a majority", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1, "at least 2 cores")]
    [InlineData(2, null)]
    public void One_core_is_too_few(int cores, string? warning) => AssertWarns(warning, [MachineChecks.JudgeCores(cores)]);

    [Theory]
    [InlineData(1500, 0, true)]
    [InlineData(1500, 1400, false)]
    public void Slow_reply_is_not_taken_for_a_wrong_clock(int aheadMilliseconds, int errorMilliseconds, bool warns)
    {
        var report = ServerReport.Read(new("a", 1), "ready:1") with
        {
            ClockAhead = TimeSpan.FromMilliseconds(aheadMilliseconds),
            ClockError = TimeSpan.FromMilliseconds(errorMilliseconds),
        };

        AssertWarns(warns ? "its clock differs" : null, DoctorCommand.CheckServers([report]));
    }

    private static IEnumerable<Finding> Check(ClusterReport cluster) =>
        ProductionChecks.Run(cluster, null, static report => new(report.Server, TimeSpan.Zero, NeedsLogin: true));

    private static ClusterReport ClusterOn(string[] hosts, string info)
    {
        var members = string.Concat(hosts.Select(static (host, i) => $"member{i + 1}:{host}:1\n"));
        var reports = hosts.Select((host, i) => ServerReport.Read(new(host, 1), $"server:{i + 1}\n{members}{info}")).ToList();
        return new([.. reports], []) { Members = [.. reports[0].Members] };
    }

    /// <param name="text">What every warning must contain; null if there must be none.</param>
    private static void AssertWarns(string? text, IEnumerable<Finding> findings)
    {
        var warnings = findings.Where(static finding => finding.Severity != Severity.Good).ToList();
        Assert.Equal(text is not null, warnings.Count > 0);
        Assert.All(warnings, static warning => Assert.Equal(Severity.Warning, warning.Severity));
        Assert.All(warnings, warning => Assert.Contains(text!, $"{warning}", StringComparison.Ordinal));
    }
}
