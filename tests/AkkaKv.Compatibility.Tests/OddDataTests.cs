using AkkaKv.Compatibility.Tests.Servers;
using AkkaKv.Core;
using AkkaKv.Gateway.Shards;

namespace AkkaKv.Compatibility.Tests;

/// <summary>Checks that the data which 0.2.0 wrote, but could not read back, opens whole.</summary>
public sealed class OddDataTests : IDisposable
{
    private readonly MixedBuildCluster _cluster = new(1);
    private readonly Fixture _fixture;

    public OddDataTests() => _fixture = Fixture.Extract(Fixture.SecondVersion, _cluster.PathOf("fixture"), "Odd");

    [Fact]
    public void Store_starts_and_survives_a_backup_and_a_restore()
    {
        Directory.Move(_fixture.DataDirectory, _cluster.DataDirectory(1));
        ServerBuild.Current.Run("backup", _cluster.PathOf("offline"), "--data", _cluster.DataDirectory(1));
        using var client = StartAtCurrentLevel();
        _fixture.AssertIsContentOf(client);
        Assert.Equal("OK", client.Require("ACL", "DRYRUN", "on", "GET", "a)").Text);

        ServerBuild.Current.Run("backup", _cluster.PathOf("online"), "--servers", _cluster.Address(1));
        foreach (var backup in new[] { "offline", "online" })
        {
            client.Require("ACL", "DELUSER", "app", "on");
            ServerBuild.Current.Run("restore", _cluster.PathOf(backup), "--force", "--users", "--servers", _cluster.Address(1));
            _fixture.AssertIsContentOf(client);
        }
    }

    [Fact]
    public void Store_is_recovered()
    {
        Directory.Move(_fixture.DataDirectory, _cluster.DataDirectory(1));

        ServerBuild.Current.Run("recover", "--data", _cluster.DataDirectory(1), "--config", _cluster.Configure(1), "--yes");

        using var client = StartAtCurrentLevel();
        _fixture.AssertIsContentOf(client);
    }

    [Fact]
    public void Backup_is_restored()
    {
        using var client = StartAtCurrentLevel();

        ServerBuild.Current.Run("restore", _fixture.Backup, "--users", "--servers", _cluster.Address(1));

        Assert.Equal(File.ReadAllLines(_fixture.Keys).Where(IsStream), ContentDump.Keys(client));
        Assert.Contains(ContentDump.Users(client), static user => user.Contains("~app:* ~*", StringComparison.Ordinal));

        static bool IsStream(string line) => line.Contains("overflowed", StringComparison.Ordinal);
    }

    public void Dispose() => _cluster.Dispose();

    private RespClient StartAtCurrentLevel()
    {
        var client = _cluster.StartAndConnect(ServerBuild.Current);
        _cluster[1].WaitUntil(
            () => ShardReport.Parse(client.Require("SHARD", "STATE")).Level == FeatureLevel.Current, "the level is raised");
        return client;
    }
}
