using AkkaKv.Core.Operations;

namespace AkkaKv.Core.State;

/// <summary>
/// Builds a state from snapshot blocks whose checksums are valid. It also rejects what a correct writer never produces: blocks out of
/// order, mismatched counts and duplicate keys.
/// </summary>
/// <param name="loadsItems">False to decode the items without storing them, see <see cref="KeyValueState.IsMetadataOnly"/>.</param>
/// <param name="onItem">Receives each item, except staged ones and those of slots that have moved to another shard.</param>
/// <param name="digest">If not null, the items are verified instead of being built, and this receives everything that is read.</param>
internal sealed class SnapshotAssembler(bool loadsItems, ItemSink? onItem, StateDigest? digest) : ISnapshotBlocks
{
    private readonly List<SessionImage> _sessions = [];
    private readonly SortedSet<SnapshotBlock> _parts = [];
    private KeyValueState? _state;
    private LogPosition _position;
    private long _timestamp;
    private StoreRegistry _registry = StoreRegistry.Empty;
    private long _lastSessionId;
    private OutcomesImage? _outcomes;
    private long _itemsExpected;
    private SnapshotItemReader? _items;
    private SnapshotItemLoader? _loader;
    private CheckpointLoader? _files;
    private long _itemsInFiles;

    /// <summary>The block of <see cref="ExpiryOverride"/>s that waits for its data file.</summary>
    private byte[] _overrides = [];
    private int _sessionsExpected;
    private long _resultsExpected;
    private List<(long Sequence, ReadOnlyMemory<byte> Results)> _results = [];
    private bool _sessionsRestored;
    private int _database;
    private long _blocks;
    private long _offset;

    /// <summary>The commands that this build supports.</summary>
    public OperationSet SupportedOperations { get; set; } = OperationSet.Supported;

    /// <summary>Null until the first block has been read.</summary>
    public SnapshotHead? Head => _state is null ? null : new(_state.Cluster, _position, _timestamp);

    /// <inheritdoc cref="SnapshotReader.RunPieces"/>
    public PieceRunner? RunPieces { get; set; }

    /// <inheritdoc cref="SnapshotReader.DataFiles"/>
    public DataFileSource? DataFiles { get; set; }

    /// <inheritdoc cref="SnapshotReader.Values"/>
    public ValueStore? Values { get; set; }

    public PreloadRule Preload { get; set; } = PreloadRule.OnDemand;

    public uint Version { get; set; }

    public bool IsComplete { get; private set; }

    /// <summary>True once an item of a numbered database has been read.</summary>
    public bool HasKeys { get; private set; }

    public KeyValueState State => _state!;

    private int LastDatabase => State.Staging.Area is null ? Databases.SystemDatabase : Databases.FirstStaged + Databases.SystemDatabase;

    public BlockTail? FindTail(SnapshotBlock kind, ReadOnlySpan<byte> start, int length)
    {
        if (kind == SnapshotBlock.Items) return _items?.FindTail(start, length, keepsBytes: loadsItems || onItem is not null);
        if (kind == SnapshotBlock.Upload && start.Length >= SnapshotFormat.UploadHeaderBytes)
        {
            var field = start[(SnapshotFormat.UploadHeaderBytes - sizeof(int))..];
            var (total, received) = (field.TakeInt32(), length - SnapshotFormat.UploadHeaderBytes);
            return total < received || total > Limits.UploadBytesMax ? null : NewTail(received, total);
        }

        while (kind == SnapshotBlock.Results && start.Length >= SnapshotFormat.ResultHeaderBytes)
        {
            start = start[sizeof(long)..];
            var bytes = start.TakeInt32();
            length -= SnapshotFormat.ResultHeaderBytes;
            if (bytes < 0 || bytes > start.Length) return bytes == length ? NewTail(bytes, bytes) : null;
            start = start[bytes..];
            length -= bytes;
        }

        return null;

        BlockTail? NewTail(int bytes, int arrayLength) => bytes < BlockTail.LengthMin
            ? null
            : new BlockTail(bytes, loadsItems ? GC.AllocateUninitializedArray<byte>(arrayLength) : null);
    }

    public void ReadBlock(SnapshotBlock kind, ReadOnlySpan<byte> payload, long offset, BlockTail? tail = null)
    {
        _offset = offset;
        if (kind == SnapshotBlock.Header != (_state is null)) throw Damaged("a block is out of order");
        if (kind == SnapshotBlock.Checksum != (_blocks == 2 && State.Features.HasChecksum))
            throw Damaged("the state checksum is missing or out of order");
        if (_overrides.Length > 0 && kind != SnapshotBlock.DataFile) throw Damaged("expiries are out of order");
        if (kind is SnapshotBlock.Items or SnapshotBlock.Database or SnapshotBlock.DataFile or SnapshotBlock.Footer) RestoreSessions();
        switch (kind)
        {
            case SnapshotBlock.Header: ReadHeader(payload); break;
            case SnapshotBlock.Level: ReadLevel(payload); break;
            case SnapshotBlock.Checksum: ReadChecksum(payload); break;
            case SnapshotBlock.Pending: ReadPending(payload); break;
            case SnapshotBlock.Upload: ReadUpload(payload, tail); break;
            case SnapshotBlock.Outcomes: ReadOutcomes(payload); break;
            case SnapshotBlock.Session: ReadSession(payload); break;
            case SnapshotBlock.Results: ReadResults(payload, tail); break;
            case SnapshotBlock.Items: ReadItems(payload, tail); break;
            case SnapshotBlock.Database: ReadDatabase(payload); break;
            case SnapshotBlock.Expiries when State.Features.ChangesExpiryAlone: _overrides = payload.ToArray(); break;
            case SnapshotBlock.DataFile: ReadDataFile(payload); break;
            case SnapshotBlock.Footer: ReadFooter(payload); break;
            default: ReadPart(kind, payload); break;
        }

        _blocks++;
    }

    /// <summary>
    /// Links the items that have been read, so that their state may be changed. Returns null unless any are being loaded.
    /// </summary>
    public KeyValueState? FlushItems()
    {
        if (!loadsItems || !_sessionsRestored || IsComplete) return null;
        return _loader!.Complete() is { } problem ? throw Damaged(problem) : State;
    }

    private void ReadHeader(ReadOnlySpan<byte> payload)
    {
        if (payload.Length < SnapshotFormat.HeaderBytesMin) throw Damaged("the header is too short");
        var cluster = new ClusterId(new Guid(payload[..16], bigEndian: true));
        payload = payload[16..];
        var round = (ulong)payload.TakeInt64();
        var ordinal = payload.TakeByte();
        var nonce = (ulong)payload.TakeInt64();
        var index = new LogIndex(payload.TakeInt64());
        _position = new LogPosition(new Epoch(round, ordinal, nonce), index);
        _timestamp = payload.TakeInt64();
        _itemsExpected = payload.TakeInt64();
        _lastSessionId = payload.TakeInt64();
        _sessionsExpected = payload.TakeInt32();
        if (index < LogIndex.Zero || _itemsExpected < 0 || _lastSessionId < 0 || _sessionsExpected < 0)
            throw Damaged("the header holds a negative number");
        if (!StoreRegistry.TryDecode(payload, out _registry)) throw Damaged("the store registry is malformed");
        _state = new KeyValueState(cluster) { IsMetadataOnly = !loadsItems, Operations = SupportedOperations };
        _loader = new SnapshotItemLoader(_state, onItem, new Lock());
        _items = new SnapshotItemReader(
            Version, index, digest is null ? _loader : new SnapshotItemVerifier((database, _, hash) => digest.AddItem(database, hash)));
    }

    private void ReadLevel(ReadOnlySpan<byte> payload)
    {
        if (_blocks != 1 || payload.Length != sizeof(int)) throw Damaged("the feature level is out of order");
        var level = payload.TakeInt32();
        if (level <= 1) throw Damaged("the feature level is invalid");
        State.RestoreLevel(level);
    }

    private void ReadChecksum(ReadOnlySpan<byte> payload)
    {
        if (payload.Length != sizeof(ulong)) throw Damaged("the state checksum has the wrong length");
        State.Restore(new StateChecksum((ulong)payload.TakeInt64()));
    }

    private void ReadPart(SnapshotBlock kind, ReadOnlySpan<byte> payload)
    {
        var part = State.Parts.Find(kind) ?? throw Damaged("a block has an unknown kind");
        if (!_parts.Add(kind) || _sessions.Count > 0 || _sessionsRestored) throw Damaged($"the block of the {part.Name} is out of order");
        if (!part.TryLoad(payload, State.Features, _position.Index)) throw Damaged($"the block of the {part.Name} is malformed");
    }

    private void ReadPending(ReadOnlySpan<byte> payload)
    {
        if (State.Staging.Area is not { } area || payload.IsEmpty) throw Damaged("staged bytes are out of order");
        digest?.AddStagedBytes(payload);
        if (loadsItems) area.Pending.Add(payload.ToArray());
    }

    private void ReadUpload(ReadOnlySpan<byte> payload, BlockTail? tail)
    {
        if (_sessionsRestored || !State.Features.HasLargeCommands) throw Damaged("an upload is out of order");
        if (payload.Length < SnapshotFormat.UploadHeaderBytes) throw Damaged("an upload is truncated");
        var ordinal = payload.TakeByte();
        var session = payload.TakeInt64();
        var id = payload.TakeInt64();
        var deadline = payload.TakeInt64();
        var length = payload.TakeInt32();
        if (ordinal >= Limits.ReplicasMax || length < payload.Length || length > Limits.UploadBytesMax)
            throw Damaged("an upload holds an invalid number");
        digest?.AddUpload(new ReplicaId(ordinal), session, id, deadline, length, tail is null ? payload : tail.Content.Span);
        if (!loadsItems) return;
        var buffer = tail?.Array ?? GC.AllocateUninitializedArray<byte>(length);
        payload.CopyTo(buffer);
        if (!State.Uploads.TryRestore(new Upload(new ReplicaId(ordinal), session, id, buffer, tail?.Length ?? payload.Length, deadline)))
            throw Damaged("a server has two uploads");
    }

    private void ReadOutcomes(ReadOnlySpan<byte> payload)
    {
        if (_outcomes is not null || _sessionsRestored || !OutcomesImage.TryRead(payload, out _outcomes))
            throw Damaged("the command outcomes are malformed or out of order");
    }

    private void ReadSession(ReadOnlySpan<byte> payload)
    {
        if (_sessionsRestored || _results.Count != _resultsExpected) throw Damaged("a session is out of order");
        if (payload.Length != SnapshotFormat.SessionBytes) throw Damaged("a session has the wrong length");
        var id = payload.TakeInt64();
        var ordinal = payload.TakeByte();
        var incarnation = payload.TakeInt64();
        var low = payload.TakeInt64();
        _resultsExpected = payload.TakeInt64();
        var previous = _sessions.Count == 0 ? 0 : _sessions[^1].Id;
        if (id <= previous || id > _lastSessionId || ordinal >= Limits.ReplicasMax || low < 0 || _resultsExpected < 0)
            throw Damaged("a session holds an invalid number");
        _results = [];
        _sessions.Add(new SessionImage(id, new ReplicaId(ordinal), incarnation, low, _results));
    }

    private void ReadResults(ReadOnlySpan<byte> payload, BlockTail? tail)
    {
        if (_sessionsRestored || _sessions.Count == 0 || payload.IsEmpty) throw Damaged("results are out of order");
        while (!payload.IsEmpty)
        {
            if (payload.Length < SnapshotFormat.ResultHeaderBytes) throw Damaged("a result is truncated");
            var sequence = payload.TakeInt64();
            var length = payload.TakeInt32();
            var isTail = payload.IsEmpty && length == tail?.Length;
            if (!isTail && (length < 0 || length > payload.Length)) throw Damaged("a result is truncated");
            var previous = _results.Count == 0 ? _sessions[^1].Low - 1 : _results[^1].Sequence;
            if (sequence <= previous || _results.Count == _resultsExpected) throw Damaged("a result is out of order");
            _results.Add((sequence, isTail ? tail!.Content : payload[..length].ToArray()));
            payload = isTail ? [] : payload[length..];
        }
    }

    private void RestoreSessions()
    {
        if (_sessionsRestored) return;
        if (_sessions.Count != _sessionsExpected || _results.Count != _resultsExpected) throw Damaged("sessions or results are missing");
        _sessionsRestored = true;
        State.Restore(_position, _timestamp, _registry, _lastSessionId, _sessions, _outcomes);
    }

    private void ReadItems(ReadOnlySpan<byte> payload, BlockTail? tail)
    {
        if (_itemsInFiles > 0) throw Damaged("items follow a data file");
        if (_items!.Read(_database, payload, tail) is { } problem) throw Damaged(problem);
        HasKeys |= _database < Databases.SystemDatabase;
    }

    private void ReadDatabase(ReadOnlySpan<byte> payload)
    {
        if (_items!.IsInCollection || payload.Length != 1 || payload[0] <= _database || payload[0] > LastDatabase)
            throw Damaged("a database is out of order");
        _database = payload[0];
    }

    private void ReadDataFile(ReadOnlySpan<byte> payload)
    {
        if (DataFiles is null) throw Damaged("it is a checkpoint, whose keys are in other files");
        if (!State.Features.HasCheckpoints || _items!.Count > 0 || _items.IsInCollection) throw Damaged("a data file is out of order");
        if (!DataFile.TryDecode(payload, out var file) || file.Database > LastDatabase || file.Id.Checkpoint > _position.Index)
            throw Damaged("the description of a data file is malformed");
        if (_overrides.Length > 0)
        {
            file = ExpiryOverrides.TryDecode(_overrides, file, _position.Index, out var overrides)
                ? file with { Overrides = overrides }
                : throw Damaged("the expiries of a data file are malformed");
        }

        digest?.AddFile(file, _overrides);
        _overrides = [];
        _itemsInFiles += file.LiveCount;
        if (loadsItems) (_files ??= new CheckpointLoader(State, onItem)).Add(file, Preload.Defers(file) ? Values : null);
    }

    private void ReadFooter(ReadOnlySpan<byte> payload)
    {
        if (payload.Length != SnapshotFormat.FooterBytes) throw Damaged("the footer has the wrong length");
        var items = payload.TakeInt64();
        var blocks = payload.TakeInt64();
        if (_items!.IsInCollection) throw Damaged("elements are missing");
        if ((_items.Complete() ?? _files?.Load(DataFiles!, RunPieces)) is { } problem) throw Damaged(problem);
        if (items != _itemsExpected || items != _items.Count + _itemsInFiles) throw Damaged("the number of items does not match");
        if (blocks != _blocks) throw Damaged("the number of blocks does not match");
        digest?.AddMetadata(State.OpenViewWithoutItems());
        if (loadsItems && Values is not null && (Preload != PreloadRule.AtOnce || State.Tiers.Stubs > 0))
            State.Residency ??= new Residency(State, Values, Preload);
        IsComplete = true;
    }

    private SnapshotDamagedException Damaged(string reason) => new(_offset, reason);
}
