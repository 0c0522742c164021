using AkkaKv.Core;
using AkkaKv.Gateway.Shards;

namespace AkkaKv.Compatibility.Tests;

/// <summary>Checks that the data which 0.2.0 wrote, but could not read back, opens whole.</summary>
public sealed class OddDataTests : IDisposable
{
    private readonly MixedBuildCluster _cluster = new(1);
    private readonly Fixture _fixture;

    public OddDataTests() => _fixture = Fixture.Extract(Fixture.SecondVersion, _cluster.At("fixture"), "Odd");

    [Fact]
    public void Store_starts_and_survives_a_backup_and_a_restore()
    {
        Directory.Move(_fixture.DataDirectory, _cluster[1].DataDirectory);
        Subcommand.Run("backup", _cluster.At("offline"), "--data", _cluster[1].DataDirectory);
        using var client = StartAtCurrentLevel();
        _fixture.AssertIsContentOf(client);
        Assert.Equal("OK", client.Require("ACL", "DRYRUN", "on", "GET", "a)").Text);

        Subcommand.Run("backup", _cluster.At("online"), "--servers", _cluster[1].Address);
        foreach (var backup in new[] { "offline", "online" })
        {
            client.Require("ACL", "DELUSER", "app", "on");
            Subcommand.Run("restore", _cluster.At(backup), "--force", "--users", "--servers", _cluster[1].Address);
            _fixture.AssertIsContentOf(client);
        }
    }

    [Fact]
    public void Store_is_recovered()
    {
        Directory.Move(_fixture.DataDirectory, _cluster[1].DataDirectory);

        Subcommand.Run("recover", "--data", _cluster[1].DataDirectory, "--config", _cluster.ConfigFile, "--yes");

        using var client = StartAtCurrentLevel();
        _fixture.AssertIsContentOf(client);
    }

    [Fact]
    public void Backup_is_restored()
    {
        using var client = StartAtCurrentLevel();

        Subcommand.Run("restore", _fixture.Backup, "--users", "--servers", _cluster[1].Address);

        Assert.Equal(File.ReadAllLines(_fixture.Keys).Where(IsStream), ContentDump.Keys(client));
        Assert.Contains(ContentDump.Users(client), static user => user.Contains("~app:* ~*", StringComparison.Ordinal));

        static bool IsStream(string line) => line.Contains("overflowed", StringComparison.Ordinal);
    }

    public void Dispose() => _cluster.Dispose();

    private RawClient StartAtCurrentLevel()
    {
        var client = _cluster.StartAndConnect(ServerBuild.Current);
        _cluster[1].Process.WaitUntil(
            () => ShardReport.Parse(client.Require("SHARD", "STATE")).Level == FeatureLevel.Current, "the level is raised");
        return client;
    }
}
