using AkkaKv.Compatibility.Tests.Recording;

namespace AkkaKv.Compatibility.Tests;

/// <summary>Checks the data that releases wrote with tiering. If this test fails, change the product, never the fixture.</summary>
public sealed class TieredDataTests
{
    public static TheoryData<string> Releases => [.. Fixture.ReleasesIn(TieringRecorder.Folder)];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Log_replays_alike_and_a_server_has_all_values_including_the_external_one(string release)
    {
        using var cluster = new MixedBuildCluster(1);
        var fixture = Fixture.Extract(release, cluster.At("fixture"), TieringRecorder.Folder);

        var replay = LogReplayer.Replay(fixture.DataDirectory);
        Lines.AssertEqual(await File.ReadAllLinesAsync(fixture.Results), replay.Results, "Results");
        Lines.AssertEqual(await File.ReadAllLinesAsync(fixture.Keys), ContentDump.Keys(replay.State), "Keys");

        Directory.Move(fixture.DataDirectory, cluster[1].DataDirectory);
        using var client = cluster.StartAndConnect(ServerBuild.Current, "tiering = on");
        fixture.AssertIsContentOf(client);
        await cluster[1].Process.WaitForOutputAsync("No damaged value is left");
    }
}
