using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Storage.Tests;

/// <summary>Replacing a directory's storage with that of a new cluster, as <c>recover</c> does.</summary>
public sealed class StorageReplacementTests
{
    private const string Folder = "old";

    private static readonly ClusterId NewCluster = new(new Guid("c2c2c2c2-0000-4000-8000-00000000c2c2"));
    private static readonly LogPosition NewPosition = Records.At(2, 1_000_000);

    [Theory]
    [InlineData(FaultKind.CrashAfter, null)]
    [InlineData(FaultKind.CrashAfter, PowerLoss.LosesAll)]
    [InlineData(FaultKind.CrashDuring, PowerLoss.KeepsSome)]
    [InlineData(FaultKind.Error, null)]
    public void Interruption_leaves_the_old_storage_or_the_new_one_or_a_switch_that_can_be_completed(FaultKind fault, PowerLoss? loss)
    {
        var original = CreateOldStorage();
        var (unchanged, resumed) = (0, 0);
        for (var writes = 0; ; writes++)
        {
            var (disk, left) = (original.Copy(), writes);
            disk.Inject = operation => operation.Call is FileCall.Read or FileCall.List or FileCall.Open || left-- != 0
                ? default
                : new FileFault(fault, SimulatedFileSystem.IoError);
            if (Record.Exception(() => Replace(disk)) is not { } failure) break;
            Assert.True(failure is SimulatedCrashException or StorageFailureException, $"{failure}");
            disk.Inject = null;
            if (loss is null) disk.Kill();
            else disk.LosePower(loss.Value);

            if (disk.Names.Contains("recovering"))
            {
                Assert.Contains("akkakv recover", Assert.Throws<StorageRefusedException>(() => Records.Open(disk)).Message);
                Assert.Throws<StorageRefusedException>(() => OfflineStorage.Open(disk));
                Assert.Equal(Folder, StorageReplacement.TryResume(disk));
                resumed++;
            }
            else if (!disk.Names.Contains($"{Folder}/identity"))
            {
                AssertOldFiles(original, disk, prefix: "");
                Assert.Null(StorageReplacement.TryResume(disk));
                Replace(disk);
                unchanged++;
            }

            AssertReplaced(original, disk);
        }

        Assert.True(unchanged > 10 && resumed > 5, $"{unchanged} interruptions before the switch, {resumed} during it");
    }

    [Fact]
    public void Full_disk_changes_no_data_and_the_reserve_is_used_if_it_suffices()
    {
        var original = CreateOldStorage();
        var disk = original.Copy();
        disk.CapacityBytes = disk.UsedBytes + (1024 * 1024);

        Assert.Contains("no space", Assert.Throws<StorageRefusedException>(() => Replace(disk)).Message);
        AssertOldFiles(original, disk, prefix: "");
        Assert.Empty(disk.Names.Except(original.Names));

        disk.CapacityBytes = long.MaxValue;
        disk.Preallocate("reserve", 4 * 1024 * 1024);
        disk.CapacityBytes = disk.UsedBytes;
        Replace(disk);
        AssertReplaced(original, disk);
    }

    private static SimulatedFileSystem CreateOldStorage()
    {
        var disk = new SimulatedFileSystem();
        using (var storage = Records.Open(disk))
        {
            storage.WriteAll(Records.Join());
            storage.WriteAll(Records.Appends(1, 1, 200));
            storage.TakeSnapshot(50);
        }

        disk.LosePower(PowerLoss.KeepsAll);
        return disk;
    }

    private static void Replace(SimulatedFileSystem disk)
    {
        var (ordinal, voters) = (Records.Options.Server, ReplicaSet.Empty.With(Records.Options.Server));
        var roster = new Roster
        {
            Version = 1,
            Members = [new RosterMember(ordinal, 2, "address")],
            Quorum = new Quorum(voters, voters),
            TargetVoters = voters,
            LastOrdinal = ordinal,
        };
        var registry = StoreRegistry.Empty.With(ordinal, new StoreId(NewCluster.Value)).With(roster);
        StorageReplacement.Run(
            disk, () => new KeyValueState(Records.Cluster).OpenViewForNewCluster(NewCluster, NewPosition, registry), Folder);
    }

    private static void AssertOldFiles(SimulatedFileSystem original, SimulatedFileSystem disk, string prefix) => Assert.All(
        original.Names.Except(["lock", "reserve"]), name => Assert.True(original.Content(name).SequenceEqual(disk.Content(prefix + name))));

    private static void AssertReplaced(SimulatedFileSystem original, SimulatedFileSystem disk)
    {
        AssertOldFiles(original, disk, $"{Folder}/");
        using var storage = Records.Open(disk);
        var replica = storage.Load(static file => file!.ReadState());
        Assert.Equal((StoreMode.Voter, NewCluster, NewPosition), (replica.Mode, replica.ClusterId, replica.State.Applied));
        Assert.Equal((NewPosition.Epoch, FeatureLevel.V4), (replica.Promised, replica.State.Level));
        Assert.Equal(1, RosterFile.Read(disk)?.Version);
    }
}
