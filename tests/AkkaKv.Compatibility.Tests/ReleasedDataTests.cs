namespace AkkaKv.Compatibility.Tests;

/// <summary>
/// Checks that data written by earlier releases is still read and replayed identically. If one of these tests fails, change the product,
/// never the fixture: new behaviour requires a new feature level.
/// </summary>
public sealed class ReleasedDataTests : IDisposable
{
    private readonly MixedBuildCluster _cluster = new(1);

    public static TheoryData<string> Releases => [.. Fixture.Releases];

    /// <summary>Each log has a script that exhausts its budget. Only the long run replays it a second time for unreleased builds.</summary>
    public static TheoryData<string> ReleasesOnAServer => LongRun.IsOn ? Releases : [.. Fixture.Releases.Except(Fixture.Unreleased)];

    public static TheoryData<string> ReleasesWithBackups => [.. Fixture.Releases.Except([Fixture.FirstRelease])];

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

        var state = Fixture.Load(fixture.Backup);

        Lines.AssertEqual(File.ReadAllLines(fixture.Keys), ContentDump.Keys(state), "Keys");
        Assert.Equal(File.ReadAllLines(fixture.Functions).Length, state.ScriptsKept.Libraries);
        Assert.All(File.ReadAllLines(fixture.Users), line => Assert.NotNull(state.Users?.Find(line.Split(' ')[1])));
    }

    [HeavyTheory]
    [MemberData(nameof(ReleasesOnAServer))]
    public void Server_recovers_the_snapshot_and_the_log_after_it(string release)
    {
        var fixture = Extract(release);
        Assert.NotEmpty(Directory.GetFiles(fixture.DataDirectory, "snapshot-*"));
        Directory.Move(fixture.DataDirectory, _cluster[1].DataDirectory);

        using var client = _cluster.StartAndConnect(ServerBuild.Current);

        fixture.AssertIsContentOf(client);
        Assert.Equal(1, client.Require("INCR", "written-after-the-upgrade").Integer);
    }

    public void Dispose() => _cluster.Dispose();

    private Fixture Extract(string release) => Fixture.Extract(release, _cluster.At("fixture"));
}
