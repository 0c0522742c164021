using AkkaKv.Core.State;
using AkkaKv.Simulation.Tiering;
using AkkaKv.Storage;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>Tests which values a start leaves on disk, and how they are read ahead of their use (rule R38).</summary>
public sealed class PreloadTests : IValueReaders
{
    private const int Keys = 200;
    private const int ValueBytes = 2_000;
    private static readonly StorageOptions Options = CheckpointedStore.DefaultOptions with { DataFileBytes = 1 << 20 };
    private static readonly PreloadRule Untiered = new(HasTiering: false, BytesMin: 0);

    private readonly CheckpointedStore _store = new(new SimulatedFileSystem(1), options: Options);

    public PreloadTests()
    {
        foreach (var age in (string[])["old", "new"])
        {
            for (var i = 0; i < Keys / 2; i++) _store.Do("SET", $"{age}{i}", new string('v', ValueBytes));
            _store.Checkpoint();
        }
    }

    void IValueReaders.Start(Action work, bool isForLog) => work();

    [Theory]
    [InlineData(Keys * ValueBytes, ValueBytes, 1 << 30, Keys)]
    [InlineData(2 * Keys * ValueBytes, ValueBytes, 1 << 30, 0)]
    [InlineData(0, 2 * ValueBytes, 1 << 30, 0)]
    [InlineData(0, 0, Keys * ValueBytes, 0)]
    public void Without_tiering_only_a_start_with_many_long_values_makes_stubs(long bytesMin, int itemBytesMin, long heapBytes, int stubs)
    {
        var (storage, state) = Start(new PreloadRule(HasTiering: false, bytesMin, itemBytesMin) { HeapBytes = heapBytes });
        using var later = storage.OpenSnapshot()!;

        Assert.Equal(stubs, state.Tiers.Stubs);
        Assert.Null(later.ReadState().Residency);
        Preload(state, bytesMax: 0);
        Assert.Equal((null, 0, 0), (state.Residency, state.Tiers.Stubs, storage.Snapshots.DataFiles.Values!.Reads));
    }

    [Fact]
    public void With_tiering_the_newest_values_are_preloaded_while_memory_is_ample()
    {
        var (_, state) = Start(Untiered with { HasTiering = true });
        var bytesMax = state.MemoryBytes - (Keys / 8 * ValueBytes);

        Preload(state, bytesMax);

        Assert.InRange(state.ResidentBytes, bytesMax * 0.9, bytesMax * 0.95);
        Assert.All(ServerTiering.StubsOf(state), static stub => Assert.True(stub.Key.StartsWith("old"u8)));
    }

    [Fact]
    public void A_damaged_value_stays_cold_and_stops_no_start_once_it_is_external()
    {
        _store.Disk.FlipBit(_store.DataFiles[0], 8 * (10 * ValueBytes));
        var (storage, state) = Start(Untiered);

        Preload(state, bytesMax: 0);

        var damaged = Assert.Single(state.Residency!.Values.Damage.Take()!);
        Assert.Equal(damaged.Address, Assert.Single(ServerTiering.StubsOf(state)).Address);

        storage.Snapshots.DataFiles.MarkDamaged(damaged.Address.File.Id);
        storage.Checkpoints.Begin(state).Write();
        (_, state) = Start(PreloadRule.AtOnce);
        Preload(state, bytesMax: 0);

        Assert.Equal(damaged.Address.File.Id, Assert.Single(ServerTiering.StubsOf(state)).Address.File.Id);
        Assert.Single(state.Residency!.Values.Damage.Take()!);
    }

    [Fact]
    public void A_view_reads_a_bounded_window_ahead_and_promotes_nothing()
    {
        var (_, state) = Start(PreloadRule.OnDemand);
        var (values, taken) = (state.Residency!.Values, 0);
        using var view = state.OpenView();

        while (view.TryNext(out var items))
        {
            taken += items.Length;
            Assert.InRange(values.Reads, Math.Min(Keys, taken + 32), taken + 64);
        }

        Preload(state, bytesMax: 1 << 30);
        Assert.Equal((Keys, Keys, Keys), (taken, values.Reads, state.Tiers.Stubs));
    }

    private static void Preload(KeyValueState state, long bytesMax)
    {
        for (var steps = 0; state.Residency?.Step(bytesMax) == true; steps++) Assert.InRange(steps, 0, 10);
    }

    private (ReplicaStorage Storage, KeyValueState State) Start(PreloadRule rule)
    {
        _store.Disk.Kill();
        var options = Options with { Preload = rule, CreateValueStore = files => new ValueStore(files, this, cacheBytesMax: 1 << 20) };
        var storage = ReplicaStorage.Open(_store.Disk, options, static file => file.ReadState());
        return (storage, storage.Load(static file => file!.ReadState()).State);
    }
}
