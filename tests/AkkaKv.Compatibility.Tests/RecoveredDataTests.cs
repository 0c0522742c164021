namespace AkkaKv.Compatibility.Tests;

/// <summary>Checks that <c>recover</c> keeps everything in the data of earlier releases, which have no roster and a lower level.</summary>
public sealed class RecoveredDataTests : IDisposable
{
    private readonly MixedBuildCluster _cluster = new(1);

    [Theory]
    [InlineData(Fixture.FirstRelease)]
    [InlineData("7fc61d9")]
    public void Recovered_data_of_a_release_is_complete(string release)
    {
        var fixture = Fixture.Extract(release, _cluster.At("fixture"));
        Directory.Move(fixture.DataDirectory, _cluster[1].DataDirectory);

        Subcommand.Run("recover", "--data", _cluster[1].DataDirectory, "--config", _cluster.ConfigFile, "--yes");
        Assert.Equal(release == Fixture.FirstRelease, File.Exists(Path.Combine(_cluster[1].DataDirectory, "insecure-cluster")));

        using var client = _cluster.StartAndConnect(ServerBuild.Current);
        fixture.AssertIsContentOf(client);
        Assert.Equal(1, client.Require("INCR", "written-after-the-recovery").Integer);
    }

    [Fact]
    public void Recovered_data_has_its_search_indexes()
    {
        List<string> indexes;
        using (var before = _cluster.StartAndConnect(ServerBuild.Current))
        {
            Assert.True(Recording.RecordingWorkload.FillIndexes(before, "kept"));
            indexes = ContentDump.Indexes(before);
        }

        _cluster.Stop(1);
        Subcommand.Run("recover", "--data", _cluster[1].DataDirectory, "--config", _cluster.ConfigFile, "--yes");

        using var client = _cluster.StartAndConnect(ServerBuild.Current);
        Assert.Equal(2, indexes.Count);
        Assert.Equal(indexes, ContentDump.Indexes(client));
    }

    public void Dispose() => _cluster.Dispose();
}
