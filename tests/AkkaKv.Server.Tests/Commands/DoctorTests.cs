using System.Collections.Immutable;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Commands;

public sealed class DoctorTests
{
    [Fact]
    public void Doctor_reports_unreachable_full_and_mismatched_servers()
    {
        var findings = DoctorCommand.CheckServers(
        [
            ServerReport.Read(new("a", 1), "ready:1\r\nakkakv_version:1.0.0\r\nused_memory:95\r\nmaxmemory:100\r\n"),
            ServerReport.Read(new("b", 2), "ready:1\r\nakkakv_version:1.1.0\r\naof_last_write_status:err\r\n"),
            ServerReport.Read(new("c", 3), "ready:0\r\nakkakv_version:1.0.0\r\n"),
            new ServerReport(new("d", 4), ImmutableDictionary<string, string>.Empty, "Connection refused"),
        ]).ToList();

        Assert.Equal(
            ["a:1 serves reads and writes", "a:1: the data uses 95 B of 100 B", "b:2: the disk is full", "c:3 is not ready",
                "d:4 is unreachable: Connection refused", "The servers run different versions: 1.0.0 and 1.1.0"],
            findings.Select(finding => finding.Message));
        Assert.All(findings, finding => Assert.Equal(finding.Severity == Severity.Good, finding.Advice.Length == 0));
    }

    [Theory]
    [InlineData("maxmemory_policy:allkeys-lru")]
    [InlineData("memory_limited_by:other_server")]
    public void Doctor_does_not_warn_of_a_full_cache_or_of_another_servers_limit(string field) => Assert.Equal(
        Severity.Good,
        Assert.Single(DoctorCommand.CheckServers([ServerReport.Read(new("a", 1), $"ready:1\nused_memory:99\nmaxmemory:100\n{field}")]))
            .Severity);

    [Theory]
    [InlineData("lease = 1s", "Good Warning")]
    [InlineData("lease = 1ms", "Problem")]
    public void Doctor_checks_the_configuration_of_a_joining_server(string setting, string severities)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.At("joiner.conf"), $"akkakv.{setting}");

        var checks = ConfigurationChecks.Run(folder.At("joiner.conf"), data: null);

        Assert.Equal(severities, string.Join(' ', checks.Findings.Select(finding => finding.Severity)));
    }

    [Theory]
    [InlineData("ext4", "good")]
    [InlineData("zfs", "warning")]
    [InlineData("btrfs", "warning")]
    public void Doctor_warns_where_the_reserve_may_hold_no_space(string fileSystem, string severity) =>
        Assert.StartsWith(severity, $"{MachineChecks.JudgeDiskSpace("data", 1L << 40, fileSystem)}", StringComparison.Ordinal);

    [Theory]
    [InlineData(false, 300_000_000, "problem")]
    [InlineData(true, 300_000_000, "good")]
    [InlineData(true, 1_000_000, "problem")]
    public void New_server_needs_more_free_space_than_one_that_has_its_log_and_reserve(bool hasStore, long free, string severity) =>
        Assert.StartsWith(severity, $"{MachineChecks.JudgeDiskSpace("data", free, "ext4", hasStore)}", StringComparison.Ordinal);

    [Fact]
    public void Machine_checks_give_advice_and_leave_no_files()
    {
        using var folder = new TemporaryFolder();

        var findings = MachineChecks.Run(folder.Root, new() { Servers = [], MaxMemory = 1 << 20 }, isServing: false).ToList();

        Assert.Equal(OperatingSystem.IsLinux() ? 6 : 4, findings.Count);
        Assert.All(findings, finding => Assert.Equal(finding.Severity == Severity.Good, finding.Advice.Length == 0));
        Assert.Contains("1.0 MiB for the data", findings[3].Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(folder.Root));
    }

    [Fact]
    public void Missing_directory_is_one_problem_among_the_other_checks()
    {
        using var folder = new TemporaryFolder();

        var findings = MachineChecks.Run(folder.At("absent"), null, isServing: true).ToList();

        Assert.StartsWith("Cannot write", Assert.Single(findings, static found => found.Severity == Severity.Problem).Message);
        Assert.Contains(findings, static found => found.Message.Contains(" core", StringComparison.Ordinal));
    }
}
