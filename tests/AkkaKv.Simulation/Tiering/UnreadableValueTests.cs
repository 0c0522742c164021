using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checkpoints;
using AkkaKv.Simulation.World;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Salvage;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Simulation.Tiering;

/// <summary>One store whose values are cold, on a disk whose reads fail for some time (rule R38).</summary>
public sealed class UnreadableValueTests : IValueReaders
{
    private const int TooManyOpenFiles = 24;
    private static readonly string Value = new('v', 200);

    private readonly CheckpointedStore _store = new(new SimulatedFileSystem(1));
    private readonly List<Action> _background = [];
    private readonly ReplicaStorage _storage;
    private readonly KeyValueState _state;
    private TimeSpan _now;
    private Action? _onSleep;

    public UnreadableValueTests()
    {
        _store.Do("MSET", "key", Value, "other", Value, "large", new string('v', 50_000));
        _store.Checkpoint();
        _store.Disk.Kill();
        (_storage, _state) = _store.Open(_store.Disk, files => new ValueStore(files, this, cacheBytesMax: 0));
        _state.Residency ??= new Residency(_state, Values);
        _storage.Snapshots.DataFiles.Retries = new ReadRetries(() => _now, time =>
        {
            _now += time;
            _onSleep?.Invoke();
        });
        Stub("other").Load();
        while (Values.TryTakeAccessed() is not null) continue;
    }

    private ValueStore Values => _storage.Snapshots.DataFiles.Values!;

    [Theory]
    [InlineData(SimulatedFileSystem.IoError, 9)]
    [InlineData(SimulatedFileSystem.NoEntry, 9)]
    [InlineData(TooManyOpenFiles, 50)]
    public void Errors_that_pass_do_not_add_up_and_fail_only_reads_that_can_be_repeated(int error, int seconds)
    {
        FailFor(seconds, error);
        Assert.StartsWith("TRYAGAIN", ErrorOfRead());
        Assert.Equal(Value.Length, Stub("key").Load().Value.Length);

        FailFor(seconds, error);
        _background.ForEach(static work => work());
        FailFor(seconds, error);
        ReplaceFile();

        Assert.Equal(Value.Length, Stub("key").Load().Value.Length);
        Assert.True(Values.Damage.IsEmpty);
    }

    [Theory]
    [InlineData(SimulatedFileSystem.IoError, true)]
    [InlineData(TooManyOpenFiles, false)]
    public void One_read_is_enough_to_find_out_whether_a_lasting_error_is_damage(int error, bool isDamage)
    {
        FailFor(1_000, error);
        Assert.Equal(ErrorOfRead(), ErrorOfRead());

        Assert.Single(_background)();

        Assert.Equal((isDamage, isDamage ? ReadRetries.DamageAfter : ReadRetries.GiveUpAfter), (!Values.Damage.IsEmpty, _now));
        Assert.StartsWith(isDamage ? "ERR" : "TRYAGAIN", ErrorOfRead());
        _now += ReadRetries.RememberedFor;
        Assert.StartsWith("TRYAGAIN", ErrorOfRead());
    }

    [Fact]
    public void Waiting_for_an_error_to_pass_is_a_stall_although_other_reads_end()
    {
        var (detector, isStalled) = (new StalledReadDetector(), false);
        FailFor(3);
        _onSleep = () =>
        {
            Values.Read(Stub("large"));
            isStalled = detector.IsStalled(Values, default(Instant) + _now);
        };

        Stub("key").Load();

        Assert.True(isStalled);
        Assert.False(detector.IsStalled(Values, default(Instant) + _now));
    }

    [Fact]
    public void A_snapshot_with_external_values_stays_on_its_server_until_they_are_deleted()
    {
        var file = Stub("key").Address.File.Id;
        FailFor(1_000);
        ReplaceFile();

        Assert.Equal(ReadRetries.DamageAfter, _now);
        Assert.Contains(FileNames.DataFile(file), _store.Disk.Names);
        Assert.False(_storage.IsSnapshotDamaged);
        Assert.Throws<ExternalValuesException>(() => new SnapshotExport(_storage.OpenSnapshot()!));
        Assert.Contains("external values", Assert.Throws<SnapshotDamagedException>(ImportUnchecked).Message);
        Checkpoint();
        Assert.Throws<ExternalValuesException>(() => new SnapshotExport(_storage.OpenSnapshot()!));

        LostKey.FindAll(_state).ToList().ForEach(key => key.Drop(_state));
        _storage.Snapshots.ReplaceExternalValues(_state.AppliedIndex);
        Assert.True(_storage.IsSnapshotDamaged);
        Checkpoint();
        using var export = new SnapshotExport(_storage.OpenSnapshot()!);
        Assert.DoesNotContain(FileNames.DataFile(file), _store.Disk.Names);
    }

    [Fact]
    public void A_single_server_waits_for_a_missing_file_only_once_and_repairs_its_values_when_it_returns()
    {
        var ready = new Ready();
        var rereader = new ValueRereader(ready);
        FailFor(300, SimulatedFileSystem.NoEntry);
        ReplaceFile();
        _onSleep = static () => Assert.Fail("a read waits again");

        for (; Find("key") is ColdItem stub && _now.TotalSeconds < 310; _now += TimeSpan.FromSeconds(1))
        {
            rereader.Offer([stub], default(Instant) + _now);
            foreach (var run in ready.Effects.Cast<StoreEffect.RunOnReader>()) run.Start();
            ready.Clear();
            _background.ForEach(static work => work());
            _background.Clear();
            rereader.Step(_state.Residency, default(Instant) + _now);
        }

        Assert.InRange(_now.TotalSeconds, 300, 306);
        Assert.Equal(Value, Encoding.ASCII.GetString(Find("key").Value));
    }

    [Fact]
    public void A_build_at_the_end_of_an_entry_gives_up_only_its_index_at_a_damaged_document()
    {
        var store = new CheckpointedStore(new SimulatedFileSystem(2));
        store.Do("HSET", "doc", "text", Value);
        store.Checkpoint();
        store.Disk.FlipBit(store.DataFiles[0], 8 * 100);
        store.Disk.Kill();
        var options = CheckpointedStore.DefaultOptions with { CreateValueStore = files => new ValueStore(files, this, cacheBytesMax: 0) };
        using var storage = ReplicaStorage.Open(store.Disk, options, static file => file.ReadState());
        var state = storage.Load(static file => file!.ReadState()).State;
        store.Do("FT.CREATE", "index", "SCHEMA", "text", "TEXT");

        state.Execute(store.LastEntry, store, isOffThread: true);
        state.Publish(store.LastEntry);

        Assert.Equal((store.Reference.Checksum, false), (state.Checksum, state.Derived.IsBuilt));
        Assert.NotNull(state.Derived.DamagedValue);
    }

    [Fact]
    public void An_entry_that_waits_for_one_value_reads_the_others_once()
    {
        var settings = new ReplicationSettings { Self = default, Roster = Roster.Configured(1), Configuration = 1 };
        var (ready, reads) = (new Ready(), Values.Reads);
        var loader = new EntryLoader(settings, StoreRules.Default, new SimulatedClock(new Timeline(), 0, 0), ready);
        _store.Do("BITOP", "AND", "result", "large", "key");
        FailFor(1);

        while (loader.Prepare(_store.LastEntry, _state) == EntryValues.Loading)
        {
            foreach (var load in ready.Effects.OfType<StoreEffect.LoadValues>()) load.Values.Load(isForLog: true, loader.OnLoaded);
            ready.Effects.Clear();
            for (; _background is [var work, ..]; _background.RemoveAt(0)) work();
        }

        Assert.Equal(3, Values.Reads - reads);
    }

    [Fact]
    public void A_value_larger_than_the_cache_is_promoted_although_another_load_follows()
    {
        Stub("large").Load();
        Stub("key").Load();

        _state.Residency!.Step(bytesMax: 1 << 30);

        Assert.IsNotType<ColdItem>(Find("large"));
    }

    [Fact]
    public void Salvage_leaves_no_dropped_document_in_an_index()
    {
        var store = new CheckpointedStore(new SimulatedFileSystem(2));
        store.Do("FT.CREATE", "index", "SCHEMA", "text", "TEXT");
        store.Do("HSET", "doc", "text", "word");
        store.Do("HSET", "kept", "text", "word");

        new LostKey(0, store.State.TableOf(0)!, [.. "doc"u8]).Drop(store.State);

        Assert.False(store.State.Derived.IsBuilt);
    }

    [Fact]
    public void A_peer_that_is_behind_answers_requests_for_values_in_bounded_batches_off_its_thread()
    {
        var (ready, stub) = (new Ready(), Stub("large"));
        var responder = new ValueResponder(ready);
        var request = new StoreMessage.RequestValue(
            default, 1, _state.AppliedIndex, _state.AppliedIndex + 9, 0, stub.KeyArray, stub.Version);
        responder.OnRequest(default, request with { Id = 0, ReplacedAt = request.Applied });
        for (var i = 0; i < 200; i++) responder.OnRequest(default, request);

        responder.Step(_state, default);
        responder.Step(_state, default);
        Assert.IsType<StoreEffect.RunOnReader>(Assert.Single(ready.Effects)).Work();
        responder.Step(_state, default);

        Assert.Equal(1 + (ValueRepair.BatchBytesMax / stub.MemoryBytes), ready.Send.Count);
        Assert.All(ready.Send, static sent => Assert.True(sent.Message is StoreMessage.ValueFound { Id: 1 }));
    }

    [Theory]
    [InlineData("SET other x")]
    [InlineData("SWAPDB 0 1", "SWAPDB 0 1")]
    public void A_state_that_has_stopped_within_an_entry_gives_nothing_that_the_entry_may_have_changed(params string[] commands)
    {
        var (ready, key) = (new Ready(), "other"u8.ToArray());
        var responder = new ValueResponder(ready);
        _store.Apply(writer => writer.Transaction([], [.. commands, "APPEND key x"]));
        FailFor(1_000);
        Assert.Throws<ColdValueException>(() => _state.Apply(_store.LastEntry, _store));

        responder.OnRequest(default, new(default, 1, LogIndex.Zero, _store.LastEntry.Index, 0, key, Find("other").Version));
        responder.Step(_state, default);

        Assert.Empty(ready.Effects);
    }

    [Fact]
    public void A_stopped_store_without_tiering_opens_with_its_external_values()
    {
        FailFor(1_000);
        ReplaceFile();
        _store.Disk.Inject = null;
        _store.Disk.Kill();

        using var offline = OfflineStorage.Open(_store.Disk);

        Assert.Equal(Value, Encoding.ASCII.GetString(offline.LoadSnapshot().Find("key"u8)!.Value));
    }

    void IValueReaders.Start(Action work, bool isForLog) => _background.Add(work);

    private Item Find(string name)
    {
        var key = Encoding.ASCII.GetBytes(name);
        return _state.TableOf(0)!.FindStored(key, _state.HashOf(key))!;
    }

    private ColdItem Stub(string name) => (ColdItem)Find(name);

    private string ErrorOfRead() => Assert.Throws<ColdValueException>(() => Values.ReadWithoutWaiting(Stub("key"))).Error;

    private void FailFor(int seconds, int error = SimulatedFileSystem.IoError)
    {
        var (name, end) = (FileNames.DataFile(Stub("key").Address.File.Id), _now + TimeSpan.FromSeconds(seconds));
        var call = error == SimulatedFileSystem.IoError ? FileCall.Read : FileCall.Open;
        _store.Disk.Inject = at => at.Name == name && at.Call == call && _now < end ? new FileFault(FaultKind.Error, error) : default;
    }

    private void ReplaceFile()
    {
        Values.Files.MarkDamaged(Stub("key").Address.File.Id);
        Checkpoint();
    }

    private void Checkpoint()
    {
        _storage.Checkpoints.Begin(_state).Write();
        StoreTiering.Settle(_state);
        _storage.CleanUp();
    }

    private void ImportUnchecked()
    {
        using var manifest = _storage.OpenSnapshot()!;
        var bytes = new byte[manifest.Length];
        manifest.Read(0, bytes);
        var receiver = new CheckpointedStore(new SimulatedFileSystem(2));
        using var import = new SnapshotImport(receiver.Storage.Snapshots, CheckpointedStore.Cluster, manifest.Position);
        import.Append([.. bytes, .. manifest.DataFiles.SelectMany(file => _store.Disk.Content(FileNames.DataFile(file.Id)))]);
    }
}
