using AkkaKv.Storage;

namespace AkkaKv.Compatibility.Tests;

/// <summary>
/// Checks the data that earlier releases wrote during staging, uploads, changes of settings and servers, and moves of slots. If one of
/// these tests fails, change the product, never the fixture.
/// </summary>
public sealed class MaintainedDataTests : IDisposable
{
    private readonly MixedBuildCluster _cluster = new(1);

    public static TheoryData<string> Releases => [.. Fixture.ReleasesWithMaintenance];

    [Theory]
    [MemberData(nameof(Releases))]
    public void Logs_replay_alike_from_the_start_and_from_every_snapshot(string release)
    {
        foreach (var store in Fixture.ExtractWithSnapshots(release, _cluster.At("fixture")))
        {
            var (results, keys) = (File.ReadAllLines(store.Results), File.ReadAllLines(store.Keys));
            var whole = LogReplayer.Replay(store.DataDirectory);
            Lines.AssertEqual(results, whole.Results, $"Results of {store.Root}");
            Assert.Equal(keys, ContentDump.Keys(whole.State));

            foreach (var snapshot in store.Snapshots)
            {
                var state = Fixture.Load(snapshot);
                var start = state.AppliedIndex.Value;
                var rest = LogReplayer.Replay(store.DataDirectory, state);

                // The first line keeps the comparison meaningful for a snapshot of the last entry, and names the snapshot in a failure.
                Lines.AssertEqual(
                    [snapshot, .. results.Where(result => LogReplayer.EntryOf(result) > start), .. keys],
                    [snapshot, .. rest.Results, .. ContentDump.Keys(state)],
                    $"Results and keys after {snapshot}");
                Assert.Equal(whole.State.Checksum, state.Checksum);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public void Roster_file_is_read(string release)
    {
        var roster = RosterFile.Read(LocalFiles.In(Extract(release).DataDirectory));

        Assert.NotNull(roster);
        Assert.Equal(["1 Voter", "3 ReadReplica"], roster.Members.Select(member => $"{member.Id} {roster.RoleOf(member.Ordinal)}"));
    }

    /// <summary>The roster has the ports of the recording, which may be taken. Only <c>recover</c> moves a stopped server.</summary>
    [Theory]
    [MemberData(nameof(Releases))]
    public void Recovered_server_has_the_keys_users_and_settings(string release)
    {
        var fixture = Extract(release);
        Directory.Move(fixture.DataDirectory, _cluster[1].DataDirectory);

        Subcommand.Run(["recover", "--data", _cluster[1].DataDirectory, "--yes", .. _cluster[1].AddressOptions]);

        using var client = _cluster.StartAndConnect(ServerBuild.Current);
        fixture.AssertIsContentOf(client);
        Assert.Equal("1", client.Require("CONFIG", "GET", "hash-max-listpack-entries").Items[1].Text);
    }

    public void Dispose() => _cluster.Dispose();

    private Fixture Extract(string release) => Fixture.ExtractMaintenance(release, _cluster.At("fixture"));
}
