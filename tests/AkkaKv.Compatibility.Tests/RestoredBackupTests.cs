using AkkaKv.Compatibility.Tests.Recording;

namespace AkkaKv.Compatibility.Tests;

/// <summary>
/// Checks that the command line restores the backups of earlier releases. If one of these tests fails, change the product, never the
/// fixture.
/// </summary>
public sealed class RestoredBackupTests(SharedServer target) : IClassFixture<SharedServer>, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public static TheoryData<string> ReleasesWithShards => [.. DeploymentFixture.Releases];

    public static TheoryData<string> ReleasesWithSeries => [.. Fixture.ReleasesIn(SeriesRecorder.Folder)];

    [Theory]
    [MemberData(nameof(ReleasedDataTests.ReleasesWithBackups), MemberType = typeof(ReleasedDataTests))]
    public void Backup_is_restored_completely_by_the_command_line(string release) =>
        AssertIsRestored(Fixture.Extract(release, _folder.Root));

    [Theory]
    [MemberData(nameof(ReleasesWithShards))]
    public void Backup_of_a_deployment_is_restored_completely(string release) =>
        AssertIsRestored(DeploymentFixture.Extract(release, _folder.Root).Whole);

    [Theory]
    [MemberData(nameof(MaintainedDataTests.Releases), MemberType = typeof(MaintainedDataTests))]
    public void Backup_with_an_open_staging_area_is_restored_without_it(string release)
    {
        var fixture = Fixture.ExtractMaintenance(release, _folder.Root);
        Assert.NotNull(Fixture.Load(fixture.Backup).Staging.Area);

        AssertIsRestored(fixture);
    }

    [Theory]
    [MemberData(nameof(ReleasesWithSeries))]
    public void Continuous_backup_is_restored_to_its_end_and_to_an_earlier_time(string release)
    {
        var fixture = Fixture.Extract(release, _folder.Root, SeriesRecorder.Folder);
        var series = SeriesRecorder.SeriesOf(fixture);

        Subcommand.Run("backup", series, "--check");
        AssertIsRestored(fixture, series);
        AssertIsRestored(SeriesRecorder.EarlierOf(fixture), series, "--until", File.ReadAllText(SeriesRecorder.EarlierTimeOf(fixture)));
    }

    public void Dispose() => _folder.Dispose();

    private void AssertIsRestored(Fixture fixture) => AssertIsRestored(fixture, fixture.Backup);

    /// <param name="source">The arguments of <c>restore</c> that say what to restore.</param>
    private void AssertIsRestored(Fixture fixture, params string[] source)
    {
        // Backups have much in common, so anything that is left of an earlier one could hide a loss.
        using var client = target.Emptied().Connect();
        Assert.Empty(ContentDump.Keys(client));
        Assert.Empty(ContentDump.Functions(client));
        Assert.Empty(ContentDump.Indexes(client));
        Assert.Equal(["'user default on nopass ~* &* +@all'"], ContentDump.Users(client));

        Subcommand.Run(["restore", .. source, "--users", "--servers", target.Server.Address]);

        fixture.AssertIsContentOf(client);
    }
}
