using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Tiering;

namespace AkkaKv.Simulation.Checkpoints;

public sealed class ParallelLoadTests
{
    /// <summary>The keys are records of many classes, sorted sets and objects, in two databases. Some files have dead items.</summary>
    [HeavyTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Data_files_that_load_on_several_threads_give_the_same_state(bool loadsStubs) => AssertSameState(12_000, loadsStubs);

    /// <summary>The first slab of a class is copied whenever it grows, while other loaders fill their blocks.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Loaders_share_the_small_slabs_of_a_new_table(bool loadsStubs) => AssertSameState(1_200, loadsStubs);

    private static void AssertSameState(int keys, bool loadsStubs)
    {
        var options = CheckpointedStore.DefaultOptions with { DataFileBytes = 100_000, SegmentBytes = 4 << 20 };
        var store = new CheckpointedStore(new SimulatedFileSystem(seed: 1), options: options);
        Write(store, count: keys, step: 1);
        store.Checkpoint();
        Write(store, count: keys, step: 7);
        store.Checkpoint();
        using var file = store.Storage.Snapshots.Open(store.State.Applied);
        if (loadsStubs)
        {
            var files = new SimulatedDataFiles(store.Storage.Snapshots.DataFiles, store.Disk);
            file.Values = new ValueStore(files, new StoreTiering(new Random(1), CheckpointMutant.None), 0);
            file.Preload = PreloadRule.OnDemand;
        }

        var loaders = 0;
        var state = file.ReadState(new SnapshotReader { RunPieces = RunOnThreads });

        Assert.Equal(4, loaders);
        Assert.Equal(loadsStubs, state.HasColdValues);
        Assert.Equal(store.State.StoredBytes, state.StoredBytes);
        Assert.Equal(SizesOf(store.State), SizesOf(state));
        Assert.Null(ReferenceState.Difference(state, store.Reference));

        void RunOnThreads(int count, Action<int> run) => Task.WaitAll(
            Enumerable.Range(0, loaders = count).Select(piece => Task.Factory.StartNew(() => run(piece), TaskCreationOptions.LongRunning)));
    }

    private static IEnumerable<StateSize> SizesOf(KeyValueState state) => state.Tables.Select(static found => found.Table.Files.Size);

    private static void Write(CheckpointedStore store, int count, int step)
    {
        foreach (var batch in Enumerable.Range(0, count).Where(i => i % step == 0).Chunk(50))
        {
            store.Apply(writer =>
            {
                foreach (var i in batch)
                {
                    var value = new string((char)('a' + step), i % 1_000 == 0 ? 100_000 : i % 4_500);
                    string[] command = (i % 3) switch
                    {
                        0 => ["SET", $"{i}", value, "EX", $"{1_000 + i}"],
                        1 => ["HSET", $"{i}", "field", value],
                        _ => ["ZADD", $"{i}", $"{step}", value[..(value.Length / 4)]],
                    };
                    RandomCommands.Write(writer, command, database: i % 2);
                }
            });
        }
    }
}
