using System.Buffers;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer.Tests;

public sealed class DeploymentBackupTests
{
    private const int FrameBytes = 100;

    /// <summary>Shard 0 has released the slot of the key a to shard 1, and still holds the key.</summary>
    private static readonly byte[] First = Snapshot(0, "0-8191", "a", "b");
    private static readonly byte[] Second = Snapshot(1, "8192-16383", "a");

    [Fact]
    public void Interleaved_parts_yield_each_key_once_and_the_scripts_of_shard_0()
    {
        var items = new List<string>();

        var content = Read(Backup(First, Second), (database, item, _) =>
            items.Add($"{database} {Encoding.ASCII.GetString(item.Key)} of shard {item.Value[0]}"));

        Assert.Equal(["0 a of shard 1", "0 b of shard 0", "16 script of shard 0"], items.Order(StringComparer.Ordinal));
        Assert.Equal((true, "of 2 shards as of entries 10, 11"), (content.HasAllSlots, content.Origin));
    }

    [Fact]
    public void Every_truncation_extension_and_flipped_bit_is_rejected()
    {
        var backup = Backup(First, Second);
        AssertInvalid([.. backup, 0], "too early");
        AssertInvalid([.. backup, 0, 0, 0, 0, 1, 0, 0, 0, 0], "follow its end");
        for (var i = 0; i < backup.Length; i++)
        {
            AssertInvalid(backup[..i], "");
            AssertInvalid([.. backup[..i], (byte)(backup[i] ^ (1 << (i % 8))), .. backup[(i + 1)..]], "");
        }
    }

    [Fact]
    public void Parts_must_hold_every_slot_of_one_deployment_once()
    {
        AssertInvalid(Backup(First), "slot 8192 is in no shard");
        AssertInvalid(Backup(Second), "shard 0 is missing");
        AssertInvalid(Backup(First, []), "too early");
        AssertInvalid(Backup(First, Snapshot(1, "8193-16383")), "slot 8192 is in no shard");
        AssertInvalid(Backup(First, Snapshot(1, "8191-16383")), "slot 8191 is in two shards");
        var (own, foreign) = (State(0, "0-8191"), State(1, "8192-16383"));
        foreign = foreign with { Directory = foreign.Directory with { Deployment = TestShards.Listing(1).Cluster } };
        Assert.Contains("different deployments", DeploymentBackupFormat.FindMismatch([own, foreign]));
    }

    [Fact]
    public void Partial_backup_yields_the_keys_of_its_shards_and_names_the_missing_slots()
    {
        var keys = new List<string>();
        using var output = new StringWriter();

        var content = Read(Backup(isPartial: true, Second), (database, item, _) =>
            keys.Add($"{database} {Encoding.ASCII.GetString(item.Key)}"));
        LiveBackup.ReportMissing(content, output);

        Assert.Equal(["0 a", "16 script"], keys.Order(StringComparer.Ordinal));
        Assert.Equal("Missing: the slots 0-8191 of shard 0.", output.ToString().Trim());
        AssertInvalid(Backup(isPartial: true, First, Snapshot(1, "8191-16383")), "slot 8191 is in two shards");
    }

    [Fact]
    public void Partial_backup_may_lack_only_the_slots_of_the_shards_that_are_left_out() => Assert.Equal(
        "slot 8192 is in no shard", DeploymentBackupFormat.FindMismatch([State(0, "0-8191")], lacking: SlotSet.Parse("8193-16383")));

    [Fact]
    public void Snapshot_reader_of_earlier_releases_rejects_the_version() => Assert.Contains(
        "version 1001", Assert.Throws<SnapshotDamagedException>(() => new SnapshotReader().Append(Backup(First, Second))).Message);

    [Fact]
    public void Snapshot_of_one_shard_is_not_written_as_a_whole_backup()
    {
        using var folder = new TemporaryFolder();

        var backup = BackupLocation.Local(folder.At("backup"));
        var failure = Assert.Throws<IOException>(() => backup.Write(static sink => sink(Second), BackupFile.RequireAllSlots));

        Assert.Contains("of shard 1 alone (8192 of 16384 slots)", failure.Message);
        Assert.Empty(Directory.GetFiles(folder.At("")));
    }

    private static void AssertInvalid(byte[] backup, string reason) => Assert.Matches(
        $"^file is not a valid backup: .*{reason}", Assert.Throws<InvalidBackupException>(() => Read(backup, onItem: null)).Message);

    private static BackupContent Read(byte[] backup, BackupFile.TimedItemSink? onItem)
    {
        using var content = new MemoryStream(backup);
        return BackupFile.ReadItems("file", content, onItem);
    }

    private static byte[] Backup(params byte[][] parts) => Backup(isPartial: false, parts);

    private static byte[] Backup(bool isPartial, params byte[][] parts)
    {
        var file = new ArrayBufferWriter<byte>();
        DeploymentBackupFormat.WriteHeader(file.Write, parts.Length, isPartial);
        var frames = parts.SelectMany(static (bytes, part) => bytes.Chunk(FrameBytes).Select((chunk, rank) => (rank, part, chunk)));
        foreach (var (_, part, chunk) in frames.OrderBy(static frame => frame.rank))
            DeploymentBackupFormat.WriteFrame(file.Write, part, chunk);
        return file.WrittenSpan.ToArray();
    }

    private static ShardState State(int shard, string slots)
    {
        var others = SlotSet.All.Except(SlotSet.Parse(slots)!);
        var owners = SlotMap.Initial.Assign(SlotSet.All, new SlotOwner(shard, 1)).Assign(others, new SlotOwner(1 - shard, 1));
        return new ShardState(shard, TestShards.Directory(2) with { Slots = owners }) { Leftover = others };
    }

    private static byte[] Snapshot(int shard, string slots, params string[] keys)
    {
        var state = new KeyValueState(TestShards.Listing(shard).Cluster);
        state.RestoreLevel(FeatureLevel.V5);
        state.Parts.Shard.Reset(State(shard, slots));
        state.Restore(new LogPosition(new Epoch(1, 0, 1), new LogIndex(10 + shard)), 1, StoreRegistry.Empty, 0, [], null);
        foreach (var (database, key) in keys.Select(static key => (0, key)).Append((Databases.SystemDatabase, "script")))
            state.OpenForRestore(database).TryRestore(Encoding.ASCII.GetBytes(key), [(byte)shard], new LogIndex(1), Item.NoExpiry);

        using var view = state.OpenView();
        var (writer, bytes) = (new SnapshotWriter(view), new ArrayBufferWriter<byte>());
        while (writer.WriteNext(bytes))
        {
        }

        return bytes.WrittenSpan.ToArray();
    }
}
