using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Storage;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>
/// One state and its storage, without the protocol. An entry is committed and applied at once, as if other servers had it, and reaches this
/// disk later. Data files have a few hundred bytes.
/// </summary>
internal sealed class CheckpointedStore : IResultSink
{
    public static readonly ClusterId Cluster = new(new Guid("c4ec4901-0000-4000-8000-000000000007"));

    public static readonly StorageOptions DefaultOptions = new()
    {
        Server = new ReplicaId(0),
        NewStoreId = new StoreId(Cluster.Value),
        SegmentBytes = 256 * 1024,
        ReserveBytes = 8 * 1024,
        DataFileBytes = 600,
        PrepareInBackground = false,
    };

    private readonly List<Entry> _committed = [];
    private readonly SnapshotContents _contents = new();
    private readonly CheckpointMutant _mutant;
    private readonly StorageOptions _options;
    private readonly StoreTiering? _tiering;
    private long _sequence;
    private byte[] _results = [];

    public CheckpointedStore(
        SimulatedFileSystem disk, CheckpointMutant? mutant = null, StorageOptions? options = null, StoreTiering? tiering = null)
    {
        _tiering = tiering;
        (Disk, _mutant, _options) = (disk, mutant ?? CheckpointMutant.None, options ?? DefaultOptions);
        Start();
        Storage.Log.Write([new() { Kind = DurableRecordKind.Identity, Ticket = 0, ClusterId = Cluster, Mode = StoreMode.Voter }]);
        Apply(writer => RaiseLevel.Write(writer, FeatureLevel.Current), session: 0);
        Apply(writer => writer.OpenSession(new ReplicaId(0), incarnation: 1), session: 0);
    }

    public SimulatedFileSystem Disk { get; }

    public ReplicaStorage Storage { get; private set; } = null!;

    public KeyValueState State { get; private set; } = null!;

    public long Timestamp { get; set; } = 1_000_000;

    /// <summary>The state of a server that has applied the same entries, and has no disk.</summary>
    public KeyValueState Reference { get; } = new(Cluster);

    public Entry LastEntry => _committed[^1];

    public List<string> DataFiles => [.. Disk.Names.Where(static name => name.StartsWith("data-", StringComparison.Ordinal))];

    public void Do(params string[] command) => Apply(writer => RandomCommands.Write(writer, command, database: 0));

    /// <param name="session">0 for an internal command.</param>
    public void Apply(Action<OperationWriter> write, long session = 1)
    {
        var (commands, request) = (new OperationWriter(), new ArrayBufferWriter<byte>());
        write(commands);
        var sequence = session == 0 ? 0 : ++_sequence;
        RequestCodec.Write(request, session, sequence, low: sequence, commands.Count, commands.Written);
        var position = new LogPosition(new Epoch(1, 0, 7), State.AppliedIndex.Next);
        _committed.Add(new Entry(position, ++Timestamp, EntryKind.Requests, request.WrittenMemory));
        Reference.Apply(_committed[^1], this);
        var (expected, afterwards) = (_results, _mutant.BeforeEntry?.Invoke(State));
        State.Apply(_committed[^1], this);
        afterwards?.Invoke();
        _tiering?.Step(State, Reference);
        if (!expected.SequenceEqual(_results) || State.Checksum != Reference.Checksum || State.StoredBytes != Reference.StoredBytes)
            throw new SafetyViolationException($"R38: the reply, the checksum or the size differs after {position}");
        Storage.Budget.State = (State.Size, State.AppliedIndex);
    }

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
    {
        Assert.Equal(RequestOutcome.Executed, outcome);
        _results = results.ToArray();
    }

    /// <summary>Appends the committed entries to the log. Returns false if the disk is full.</summary>
    public bool TryWriteLog()
    {
        while (Storage.Log.Last < State.AppliedIndex)
        {
            var entries = _committed.Skip((int)Storage.Log.Last.Value).Take(200);
            DurableRecord[] records =
                [.. entries.Select(static entry => new DurableRecord { Kind = DurableRecordKind.Append, Ticket = 0, Entry = entry })];
            if (Storage.Log.Write(records) == 0) return false;
        }

        return true;
    }

    /// <summary>Writes a checkpoint, makes it current and cleans up.</summary>
    /// <param name="meanwhile">Runs after the state has been captured.</param>
    public void Checkpoint(Action? meanwhile = null)
    {
        StoreTiering.Settle(State);
        _contents.OnBegun(Reference);
        var checkpoint = _mutant.Begin(Storage, State);
        _tiering?.IsCapturing = true;
        meanwhile?.Invoke();
        checkpoint.Write();
        _tiering?.IsCapturing = false;
        TryWriteLog();
        MakeCurrent(Storage, checkpoint.Position);

        // This fails if the cleanup has deleted the file of a stub.
        foreach (var (_, table) in State.Tables) table.Heap.Stubs.Hold()?.Dispose();
    }

    /// <summary>Opens the storage, checks what it loads, and catches up.</summary>
    public void Start()
    {
        (Storage, State) = Open(Disk, _tiering?.OnStarting(Disk), _tiering?.DrawPreloadRule());
        if (Storage.Snapshots is { Preload.HasTiering: true, DataFiles.Values: { } values })
            State.Residency ??= new Residency(State, values);
        foreach (var entry in _committed.Skip((int)State.AppliedIndex.Value)) State.Apply(entry, this);
        if (ReferenceState.Difference(State, Reference) is { } difference) throw new SafetyViolationException($"R37: {difference}");
        Storage.Budget.State = (State.Size, State.AppliedIndex);
        Storage.CleanUp();
    }

    public void Restart()
    {
        Disk.LosePower(PowerLoss.LosesAll);
        Start();
    }

    /// <summary>Restarts right after a checkpoint, and needs no cold value.</summary>
    public void RestartWithoutReading()
    {
        Disk.LosePower(PowerLoss.LosesAll);
        var options = _options with { CreateValueStore = _tiering!.OnStarting(Disk), Preload = _tiering.DrawPreloadRule() };
        Storage = ReplicaStorage.Open(_mutant.Disk(Disk), options, static file => file.ReadState());
        State = Storage.Load(static file => file!.ReadState()).State;
        Storage.Budget.State = (State.Size, State.AppliedIndex);
        Storage.CleanUp();
    }

    /// <summary>Opens a disk that has one of this store's snapshots or none, and checks its contents.</summary>
    public (ReplicaStorage Storage, KeyValueState State) Open(
        SimulatedFileSystem disk, Func<IDataFiles, ValueStore>? values = null, PreloadRule? rule = null)
    {
        var options = _options with { CreateValueStore = values, Preload = rule ?? _options.Preload };
        var storage = ReplicaStorage.Open(_mutant.Disk(disk), options);
        var state = storage.Load(file => file?.ReadState() ?? new KeyValueState(Cluster)).State;
        _contents.OnLoaded(state);
        return (storage, state);
    }

    /// <summary>A snapshot that is ahead of the log replaces it.</summary>
    public static void MakeCurrent(ReplicaStorage storage, LogPosition snapshot)
    {
        if (storage.Log.Last < snapshot.Index)
            Assert.Equal(1, storage.Log.Write([new() { Kind = DurableRecordKind.Restart, Ticket = 0, Base = snapshot }]));
        else if (storage.Log.Base.Index < snapshot.Index)
            Assert.True(storage.Log.TryCheckpoint(snapshot));
        storage.CleanUp();
    }
}
