using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Compatibility.Tests;

/// <summary>
/// Checks that the fixtures of a release contain everything that the release can store. If one of these tests fails for a new fixture,
/// extend the recorder.
/// </summary>
public sealed class CoverageTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public static TheoryData<string> Releases => [.. Fixture.ReleasesWithMaintenance];

    [Fact]
    public void Release_0_2_0_has_every_kind_of_fixture()
    {
        Assert.Contains(Fixture.SecondVersion, Fixture.Releases);
        Assert.Contains(Fixture.SecondVersion, Fixture.ReleasesWithMaintenance);
        Assert.Contains(Fixture.SecondVersion, DeploymentFixture.Releases);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public void Logs_contain_every_operation_that_changes_the_state(string release)
    {
        var commands = Fixture.Extract(release, _folder.At("commands"));
        var level = Fixture.Load(commands.Backup).Level;

        var logged = Fixture.ExtractWithSnapshots(release, _folder.Root).Append(commands).SelectMany(OperationsIn).ToHashSet();

        var missing = OperationTable.All.Where(operation => operation.Level <= level && ChangesState(operation)).Except(logged);
        Assert.Empty(missing.Select(static operation => operation.Name));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public void Snapshots_contain_every_situation_and_every_kind_of_block(string release)
    {
        var snapshots = Fixture.ExtractWithSnapshots(release, _folder.Root).SelectMany(static store => store.Snapshots).ToList();
        var states = snapshots.ConvertAll(Fixture.Load);
        var level = states.Max(static state => state.Level);

        var missing = Situation.All.Where(situation => situation.Level <= level && !states.Any(situation.HoldsIn));

        Assert.Empty(missing.Select(static situation => situation.Name));
        Assert.Superset(BlocksOfLevel5(), snapshots.SelectMany(BlocksIn).ToHashSet());
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public void Snapshot_of_the_server_holds_a_roster_settings_and_an_open_staging_area(string release)
    {
        using var storage = OfflineStorage.Open(LocalFiles.In(Fixture.ExtractMaintenance(release, _folder.Root).DataDirectory));

        var state = storage.LoadSnapshot();

        Assert.NotNull(state.Stores.Roster);
        Assert.NotEmpty(state.Settings.ToString());
        Assert.True(state.Staging.Area is { Pending.IsEmpty: false } area && area.ToImage().OpenItem is not null);
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>The numbers of <see cref="SnapshotBlock"/>, without the block for users, whose encoding depends on the level.</summary>
    private static HashSet<int> BlocksOfLevel5() => [1, 2, 3, 4, 5, 6, 7, 8, 11, 12, 13, 14, 15, 17, 18];

    /// <summary>Only a diverged server logs <see cref="CloseSession"/>, as an entry without effect.</summary>
    private static bool ChangesState(Operation operation) => !operation.Is(CommandFlags.ReadOnly) && operation is not CloseSession
        && operation.Is(CommandFlags.Write | CommandFlags.Composed | CommandFlags.Internal);

    private static IEnumerable<int> BlocksIn(string snapshot)
    {
        var bytes = File.ReadAllBytes(snapshot);
        for (var offset = SnapshotFormat.PreambleBytes; offset < bytes.Length;)
        {
            yield return bytes[offset];
            var length = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(offset + 1));
            offset += SnapshotFormat.BlockHeaderBytes + length + SnapshotFormat.BlockTrailerBytes;
        }
    }

    private static HashSet<Operation> OperationsIn(Fixture fixture)
    {
        var found = new HashSet<Operation>();
        using var storage = OfflineStorage.Open(LocalFiles.In(fixture.DataDirectory));
        foreach (var entry in storage.ReadAfter(default))
        {
            for (var payload = KeyValueState.RequestsOf(entry).Span; RequestCodec.TryRead(ref payload, out var request);)
                Collect(request.Commands, found);
        }

        return found;
    }

    private static void Collect(ReadOnlySpan<byte> commands, HashSet<Operation> found)
    {
        var reader = new OperationReader();
        while (reader.TryRead(ref commands, out var command))
        {
            found.Add(command.Operation);
            if (command.Operation is not Transaction) continue;
            foreach (var queued in command.Operation.InnerCommandsOf(command.Arguments)) found.Add(queued.Operation);
        }
    }
}
