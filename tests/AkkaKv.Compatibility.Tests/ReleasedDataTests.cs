using AkkaKv.Compatibility.Tests.Servers;
using AkkaKv.Core.State;

namespace AkkaKv.Compatibility.Tests;

/// <summary>
/// Checks that data written by earlier releases is still read and replayed identically. If one of these tests fails, change the product,
/// never the fixture: new behaviour requires a new feature level.
/// </summary>
public sealed class ReleasedDataTests : IDisposable
{
    private readonly MixedBuildCluster _cluster = new(1);

    public static TheoryData<string> Releases => [.. Fixture.Releases];

    public static TheoryData<string> ReleasesWithBackups => [.. Fixture.Releases.Except([Fixture.FirstRelease])];

    public static TheoryData<string> ReleasesWithShards => [.. DeploymentFixture.Releases];

    [Theory]
    [MemberData(nameof(Releases))]
    public void Log_replays_to_the_same_replies_costs_and_keys(string release)
    {
        var fixture = Extract(release);

        var replay = LogReplayer.Replay(fixture.DataDirectory);

        if (release != Fixture.FirstRelease) Lines.AssertEqual(File.ReadAllLines(fixture.Results), replay.Results, "Results");
        Lines.AssertEqual(File.ReadAllLines(fixture.Keys), ContentDump.Keys(replay.State), "Keys");
    }

    [Theory]
    [MemberData(nameof(ReleasesWithBackups))]
    public void Backup_is_read_completely(string release)
    {
        var fixture = Extract(release);
        var reader = new SnapshotReader();

        reader.Append(File.ReadAllBytes(fixture.Backup));
        var state = reader.Complete();

        Lines.AssertEqual(File.ReadAllLines(fixture.Keys), ContentDump.Keys(state), "Keys");
        Assert.Equal(File.ReadAllLines(fixture.Functions).Length, state.ScriptsKept.Libraries);
        Assert.All(File.ReadAllLines(fixture.Users), line => Assert.NotNull(state.Users?.Find(line.Split(' ')[1])));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public void Server_recovers_the_snapshot_and_the_log_after_it(string release)
    {
        var fixture = Extract(release);
        Assert.NotEmpty(Directory.GetFiles(fixture.DataDirectory, "snapshot-*"));
        Directory.Move(fixture.DataDirectory, _cluster.DataDirectory(1));

        using var client = StartServer();

        Lines.AssertEqual(File.ReadAllLines(fixture.Keys), ContentDump.Keys(client), "Keys");
        if (release != Fixture.FirstRelease) AssertUsersAndFunctions(fixture, client);
        Assert.Equal(1, client.Require("INCR", "written-after-the-upgrade").Integer);
    }

    [Theory]
    [MemberData(nameof(ReleasesWithBackups))]
    public void Backup_is_restored_completely_by_the_command_line(string release)
    {
        var fixture = Extract(release);
        using var client = StartServer();

        ServerBuild.Current.Run("restore", fixture.Backup, "--users", "--servers", _cluster.Address(1));

        Lines.AssertEqual(File.ReadAllLines(fixture.Keys), ContentDump.Keys(client), "Keys");
        AssertUsersAndFunctions(fixture, client);
    }

    [Theory]
    [MemberData(nameof(ReleasesWithShards))]
    public void Logs_of_shards_replay_to_the_same_replies_costs_and_keys(string release)
    {
        foreach (var shard in DeploymentFixture.Extract(release, _cluster.PathOf("fixture")).Shards)
        {
            var replay = LogReplayer.Replay(shard.DataDirectory);

            Lines.AssertEqual(File.ReadAllLines(shard.Results), replay.Results, "Results");
            Lines.AssertEqual(File.ReadAllLines(shard.Keys), ContentDump.Keys(replay.State), "Keys");
        }
    }

    [Theory]
    [MemberData(nameof(ReleasesWithShards))]
    public void Backup_of_a_deployment_is_restored_completely(string release)
    {
        var fixture = DeploymentFixture.Extract(release, _cluster.PathOf("fixture"));
        using var client = StartServer();

        ServerBuild.Current.Run("restore", fixture.Whole.Backup, "--users", "--servers", _cluster.Address(1));

        var keys = fixture.Shards.SelectMany(static shard => File.ReadAllLines(shard.Keys)).Order(StringComparer.Ordinal);
        Lines.AssertEqual([.. keys], ContentDump.Keys(client), "Keys");
        AssertUsersAndFunctions(fixture.Whole, client);
    }

    public void Dispose() => _cluster.Dispose();

    private static void AssertUsersAndFunctions(Fixture fixture, RespClient client)
    {
        Lines.AssertEqual(File.ReadAllLines(fixture.Users), ContentDump.Users(client), "Users");
        Lines.AssertEqual(File.ReadAllLines(fixture.Functions), ContentDump.Functions(client), "Functions");
    }

    private Fixture Extract(string release) => Fixture.Extract(release, _cluster.PathOf("fixture"));

    private RespClient StartServer()
    {
        _cluster.Start(1, ServerBuild.Current);
        _cluster.WaitUntilReady(1);
        return _cluster.Connect(1);
    }
}
