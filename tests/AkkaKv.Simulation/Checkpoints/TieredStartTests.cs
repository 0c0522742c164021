using AkkaKv.Core.State;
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

    private ReplicaStorage Start()
    {
        _store.Disk.Kill();
        var options = CheckpointedStore.DefaultOptions with
        {
            DiscardDamagedInto = "damaged",
            CreateValueStore = static files => new ValueStore(files, new ValueReaders(), cacheBytesMax: 0),
        };
        return ReplicaStorage.Open(_store.Disk, options, static file => file.ReadState());
    }
}
