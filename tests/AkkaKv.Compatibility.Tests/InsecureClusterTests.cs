using AkkaKv.Hosting;

namespace AkkaKv.Compatibility.Tests;

/// <summary>The three-machine configuration of the first release has neither certificates nor <c>insecure-cluster</c>.</summary>
public sealed class InsecureClusterTests : IDisposable
{
    private readonly MixedBuildCluster _cluster = new(1);

    /// <summary>The guard only compares these addresses: nothing listens at them or connects to them.</summary>
    private KeyValueStoreOptions Exposed => new()
    {
        Servers = [new(1, "192.0.2.1", 4050, 6379), new(2, "192.0.2.2", 4050, 6379), new(3, "192.0.2.3", 4050, 6379)],
        ServerId = 1,
        DataDirectory = _cluster[1].DataDirectory,
    };

    [Fact]
    public void Data_of_the_first_release_starts_with_a_warning_also_after_this_release_wrote_to_it()
    {
        Install(Fixture.FirstRelease);
        Assert.Contains("akkakv.insecure-cluster", WarningOf(Exposed), StringComparison.Ordinal);

        using (var client = _cluster.StartAndConnect(ServerBuild.Current)) client.Require("SET", "written-after-the-upgrade", "1");
        _cluster[1].Kill();

        Assert.Contains("akkakv.insecure-cluster", WarningOf(Exposed), StringComparison.Ordinal);
        Assert.Null(WarningOf(Exposed with { InsecureCluster = true }));
        AssertRefused(); // An explicit choice ends the exemption.
    }

    [Fact]
    public void New_cluster_is_refused_at_every_start()
    {
        AssertRefused();
        AssertRefused();
    }

    [Fact]
    public void Data_of_a_release_that_had_the_setting_is_refused()
    {
        Install("7fc61d9");

        AssertRefused();
    }

    public void Dispose() => _cluster.Dispose();

    private static string? WarningOf(KeyValueStoreOptions options)
    {
        var guard = new ClusterPortGuard(options);
        guard.InspectData();
        guard.Enforce();
        return guard.Warning;
    }

    private void Install(string release) =>
        Directory.Move(Fixture.Extract(release, _cluster.At("fixture")).DataDirectory, _cluster[1].DataDirectory);

    private void AssertRefused() => Assert.Contains(
        "insecure-cluster", Assert.Throws<ConfigurationProblemException>(() => WarningOf(Exposed)).Message, StringComparison.Ordinal);
}
