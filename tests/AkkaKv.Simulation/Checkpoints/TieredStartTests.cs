using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>Tests a start that loads only the keys, and does so while the log is recovered (rule R38).</summary>
public sealed class TieredStartTests
{
    private readonly CheckpointedStore _store = new(new SimulatedFileSystem(1));

    public TieredStartTests()
    {
        _store.Do("SET", "key", new string('v', 500));
        _store.Checkpoint();
    }

    [Theory]
    [InlineData(1, "damaged")]
    [InlineData(300, null)]
    public void Damaged_keys_can_be_discarded_and_a_damaged_value_need_not_be(int bytesBeforeEnd, string? discardedInto)
    {
        var file = Assert.Single(_store.DataFiles);
        _store.Disk.FlipBit(file, 8 * (_store.Disk.Content(file).Length - bytesBeforeEnd));

        using var storage = Start();

        Assert.Equal(discardedInto, Path.GetFileName(storage.DiscardedInto));
    }

    [Fact]
    public void The_files_of_a_checkpoint_that_never_became_current_are_deleted()
    {
        var current = _store.DataFiles;
        _store.Do("SET", "other", new string('v', 500));
        _store.Storage.Checkpoints.Begin(_store.State).Write();

        using var storage = Start();
        storage.CleanUp();

        Assert.Equal(current, _store.DataFiles);
    }

    [Fact]
    public void A_snapshot_that_holds_its_values_loads_into_less_memory_and_keeps_its_format()
    {
        const int Keys = 600, ValueBytes = 10_000, HeapBytes = 1_000_000;
        for (var key = 0; key < Keys; key++) _store.Do("SET", $"key{key}", $"{key}".PadLeft(ValueBytes));
        _store.TryWriteLog();
        using (var writer = _store.Storage.Snapshots.Create(CheckpointedStore.Cluster, _store.State.Applied))
            writer.Complete(_store.State.OpenView());
        CheckpointedStore.MakeCurrent(_store.Storage, _store.State.Applied);

        using var storage = Start(HeapBytes);
        var state = storage.Load(static _ => throw new InvalidOperationException("The snapshot is loaded twice.")).State;
        storage.CleanUp();

        Assert.InRange(state.ResidentBytes, 0, 3 * HeapBytes);
        Assert.Equal(0, storage.SnapshotSize.DataFiles);
        Assert.Null(ReferenceState.Difference(state, _store.Reference));

        // The first checkpoint takes the files over.
        var checkpoint = storage.Checkpoints.Begin(state);
        checkpoint.Write();
        Assert.InRange(checkpoint.KeptBytes, Keys * ValueBytes / 2, long.MaxValue);
        _store.Restart();
    }

    private ReplicaStorage Start(long heapBytes = long.MaxValue)
    {
        _store.Disk.Kill();
        var options = CheckpointedStore.DefaultOptions with
        {
            Preload = PreloadRule.OnDemand with { HeapBytes = heapBytes },
            DiscardDamagedInto = "damaged",
            CreateValueStore = static files => new ValueStore(files, new ValueReaders(), cacheBytesMax: 0),
        };
        return ReplicaStorage.Open(_store.Disk, options, static file => file.ReadState());
    }
}
