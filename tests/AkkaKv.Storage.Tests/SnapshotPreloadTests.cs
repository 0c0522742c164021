using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Storage.Tests;

/// <summary>The newest snapshot is loaded in parallel with the log, before it is known to be the current one.</summary>
public sealed class SnapshotPreloadTests : IDisposable
{
    private const int SnapshotBytes = 100_000;

    private readonly TemporaryFolder _folder = new();
    private readonly IFileSystem _files;
    private readonly KeyValueState _preloaded = new(Records.Cluster);

    public SnapshotPreloadTests() => _files = LocalFiles.In(_folder.Root);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Replica_starts_from_the_preloaded_state()
    {
        WriteHundredEntries(isCheckpointed: true);

        using var storage = Open();
        var replica = storage.Load(_ => throw new InvalidOperationException("The state was already preloaded."));

        Assert.Same(_preloaded, replica.State);
        Assert.Equal(Records.At(1, 50), replica.Snapshot);
        Assert.Equal(Enumerable.Range(51, 50), replica.Entries.Select(entry => (int)entry.Index.Value));
        Assert.Equal(SnapshotBytes, storage.SnapshotSize.Bytes);
    }

    [Fact]
    public void Snapshot_without_a_checkpoint_is_ignored()
    {
        WriteHundredEntries(isCheckpointed: false);

        using var storage = Open();
        var replica = storage.Load(
            file => file is null ? new KeyValueState(Records.Cluster) : throw new InvalidOperationException("No snapshot expected."));

        Assert.NotSame(_preloaded, replica.State);
        Assert.Equal(LogPosition.Start, replica.Snapshot);
        Assert.Equal(Enumerable.Range(1, 100), replica.Entries.Select(entry => (int)entry.Index.Value));
        Assert.Equal(default, storage.SnapshotSize);
    }

    [Fact]
    public void Entries_after_the_current_snapshot_are_loaded_when_a_newer_file_exists()
    {
        WriteHundredEntries(isCheckpointed: true);
        using (var storage = Open()) storage.WriteSnapshot(Records.At(1, 80), SnapshotBytes);

        using var again = Open();

        Assert.Equal(Records.At(1, 50), again.Log.Base);
        Assert.Equal(50, again.Entries.Count());
    }

    [Fact]
    public void Damage_in_the_current_snapshot_is_reported_with_its_file_name()
    {
        WriteHundredEntries(isCheckpointed: true);
        var file = Assert.Single(Directory.GetFiles(_folder.Root, "snapshot-*"));
        var bytes = File.ReadAllBytes(file);
        bytes[^1] ^= 1;
        File.WriteAllBytes(file, bytes);

        var damage = Assert.Throws<DamagedDataException>(Open);

        Assert.Equal(file, damage.File);
    }

    [Fact]
    public void Entries_are_read_from_disk_and_never_cut_short()
    {
        WriteHundredEntries(isCheckpointed: true);
        var storage = Open();
        var replica = storage.Load(_ => _preloaded);

        storage.Dispose();

        Assert.Throws<InvariantException>(() => replica.Entries.Count());
    }

    private ReplicaStorage Open() => ReplicaStorage.Open(_files, Records.Options, reader =>
    {
        reader.Verify();
        return _preloaded;
    });

    private void WriteHundredEntries(bool isCheckpointed)
    {
        using var storage = ReplicaStorage.Open(_files, Records.Options);
        storage.WriteAll([Records.Join(), Records.Promise(1), .. Records.Appends(1, 1, 100)]);
        storage.WriteSnapshot(Records.At(1, 50), SnapshotBytes);
        if (!isCheckpointed) return;
        Assert.True(storage.Log.TryCheckpoint(Records.At(1, 50)));
        storage.CleanUp();
    }
}
