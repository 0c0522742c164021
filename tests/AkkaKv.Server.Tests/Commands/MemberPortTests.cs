using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Members;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Commands.Members;
using AkkaKv.Storage;

namespace AkkaKv.Server.Tests.Commands;

/// <summary>No Sentinel or HTTP port is dropped or ignored without a word.</summary>
public sealed class MemberPortTests
{
    private const string Peer = "cluster-port=4050 client-port=6379";

    [Theory]
    [InlineData("", "", null)]
    [InlineData("http-port=1 sentinel-port=2", "http-port=3 sentinel-port=4", null)]
    [InlineData("http-port=1 sentinel-port=2", "http-port=3", "(?s)no Sentinel port.*replace 2 2 .*--http-port 3 --sentinel-port PORT$")]
    [InlineData("http-port=1 sentinel-port=2", "", "no Sentinel and no HTTP port")]
    public void New_member_without_the_ports_of_the_others_is_named(string before, string added, string? warning)
    {
        var listing = new MemberListing("cluster", 1, [Member(1, $"host=kv1 {Peer} {before}")]);

        Assert.Matches(warning ?? "^$", MemberText.DescribeMissingPorts(listing, Member(2, $"host=kv2 {Peer} {added}")) ?? "");
    }

    [Theory]
    [InlineData("http-port=8080", "^$")]
    [InlineData("", "does not know yet that server 1 has http-port = 8080")]
    [InlineData("http-port=9090", "has http-port = 8080 .*akkakv member replace 1 1 .*--http-port 8080 --servers 127.0.0.1:6379$")]
    public void Doctor_compares_the_file_with_the_roster(string listed, string warning)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.At("akkakv.conf"), $"akkakv.servers = [{Sample.Server(1, 4050, 6379, 8080)}]");
        var roster = Roster.Configured([(1, $"host=127.0.0.1 {Peer} {listed}")]) with { Version = 1 };
        RosterFile.Write(LocalFiles.In(folder.At("data")), roster);

        var findings = ConfigurationChecks.Run(folder.At("akkakv.conf"), folder.At("data")).Findings;

        Assert.Matches(warning, string.Concat(findings.Skip(1).Select(finding => finding.Message)));
    }

    private static ListedMember Member(int id, string address) => new(id, address, RosterRole.Voter, Votes: true, WillVote: true);
}
