using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// Builds a state from snapshot blocks whose checksums are valid. It also rejects what a correct writer never produces: blocks out of
/// order, mismatched counts and duplicate keys.
/// </summary>
/// <param name="loadsItems">False to validate the items without storing them, see <see cref="KeyValueState.IsMetadataOnly"/>.</param>
/// <param name="onItem">Receives each item, except staged ones and those of slots that have moved to another shard.</param>
internal sealed class SnapshotAssembler(bool loadsItems, ItemSink? onItem)
{
    private const string ElementIsTruncated = "an element is truncated";

    private readonly List<SessionImage> _sessions = [];
    private KeyValueState? _state;
    private LogPosition _position;
    private long _timestamp;
    private StoreRegistry _stores = StoreRegistry.Empty;
    private long _lastSessionId;
    private OutcomesImage? _outcomes;
    private long _itemsExpected;
    private long _items;
    private int _sessionsExpected;
    private long _resultsExpected;
    private List<(long Sequence, ReadOnlyMemory<byte> Results)> _results = [];
    private bool _sessionsRestored;
    private int _database;
    private long _blocks;
    private long _offset;

    /// <summary>The commands that this build supports.</summary>
    public OperationSet SupportedOperations { get; set; } = OperationSet.Supported;

    /// <summary>The builder for the elements of <see cref="_collection"/>; null between items.</summary>
    private TreeBuilder? _elements;
    private CollectionHeader _collection;

    /// <summary>The finished elements of the collection, while its auxiliary elements are being read.</summary>
    private Tree? _complete;

    /// <summary>The format version of the snapshot.</summary>
    public uint Version { get; set; }

    public bool IsComplete { get; private set; }

    public KeyValueState State => _state!;

    private ItemStore Store => State.OpenForRestore(_database);

    public void ReadBlock(SnapshotBlock kind, ReadOnlySpan<byte> payload, long offset)
    {
        _offset = offset;
        if (kind == SnapshotBlock.Header != (_state is null)) throw Damaged("a block is out of order");
        if (kind == SnapshotBlock.Checksum != (_blocks == 2 && State.Level >= FeatureLevel.V3))
            throw Damaged("the state checksum is missing or out of order");
        if (kind is SnapshotBlock.Items or SnapshotBlock.Database or SnapshotBlock.Footer) RestoreSessions();
        switch (kind)
        {
            case SnapshotBlock.Header: ReadHeader(payload); break;
            case SnapshotBlock.Level: ReadLevel(payload); break;
            case SnapshotBlock.Checksum: ReadChecksum(payload); break;
            case SnapshotBlock.Removals: ReadRemovals(payload); break;
            case SnapshotBlock.Users: ReadUsers(payload); break;
            case SnapshotBlock.Settings: ReadSettings(payload); break;
            case SnapshotBlock.Staging: ReadStaging(payload); break;
            case SnapshotBlock.Shard: ReadShard(payload); break;
            case SnapshotBlock.Pending: ReadPending(payload); break;
            case SnapshotBlock.Upload: ReadUpload(payload); break;
            case SnapshotBlock.Outcomes: ReadOutcomes(payload); break;
            case SnapshotBlock.Session: ReadSession(payload); break;
            case SnapshotBlock.Results: ReadResults(payload); break;
            case SnapshotBlock.Items: ReadItems(payload); break;
            case SnapshotBlock.Database: ReadDatabase(payload); break;
            case SnapshotBlock.Footer: ReadFooter(payload); break;
            default: throw Damaged("a block has an unknown kind");
        }

        _blocks++;
    }

    private void ReadHeader(ReadOnlySpan<byte> payload)
    {
        if (payload.Length < SnapshotFormat.HeaderBytesMin) throw Damaged("the header is too short");
        var cluster = new ClusterId(new Guid(payload[..16], bigEndian: true));
        payload = payload[16..];
        var round = (ulong)ReadInt64(ref payload);
        var slot = ReadByte(ref payload);
        var nonce = (ulong)ReadInt64(ref payload);
        var index = new LogIndex(ReadInt64(ref payload));
        _position = new LogPosition(new Epoch(round, slot, nonce), index);
        _timestamp = ReadInt64(ref payload);
        _itemsExpected = ReadInt64(ref payload);
        _lastSessionId = ReadInt64(ref payload);
        _sessionsExpected = ReadInt32(ref payload);
        if (index < LogIndex.Zero || _itemsExpected < 0 || _lastSessionId < 0 || _sessionsExpected < 0)
            throw Damaged("the header holds a negative number");
        if (!StoreRegistry.TryDecode(payload, out _stores)) throw Damaged("the store registry is malformed");
        _state = new KeyValueState(cluster) { IsMetadataOnly = !loadsItems, Operations = SupportedOperations };
    }

    private void ReadLevel(ReadOnlySpan<byte> payload)
    {
        if (_blocks != 1 || payload.Length != sizeof(int)) throw Damaged("the feature level is out of order");
        var level = ReadInt32(ref payload);
        if (level <= 1) throw Damaged("the feature level is invalid");
        State.RestoreLevel(level);
    }

    private void ReadChecksum(ReadOnlySpan<byte> payload)
    {
        if (payload.Length != sizeof(ulong)) throw Damaged("the state checksum has the wrong length");
        State.Restore(new StateChecksum((ulong)ReadInt64(ref payload)));
    }

    private void ReadRemovals(ReadOnlySpan<byte> payload)
    {
        if (_blocks != 3 || State.Level < FeatureLevel.V3 || !State.Removals.TryRestore(payload, _position.Index))
            throw Damaged("the removal history is malformed or out of order");
    }

    private void ReadUsers(ReadOnlySpan<byte> payload)
    {
        if (State.Users is not null || _sessions.Count > 0 || _sessionsRestored) throw Damaged("users are out of order");
        if (UserList.ReadStored(Encoding.Latin1.GetString(payload), out var users) is { } problem) throw Damaged(problem);
        State.Restore(users);
    }

    private void ReadSettings(ReadOnlySpan<byte> payload)
    {
        if (State.Settings != ClusterSettings.Default || _sessionsRestored || State.Level < FeatureLevel.V3)
            throw Damaged("the cluster settings are out of order");
        State.Restore(ClusterSettings.Parse(Encoding.ASCII.GetString(payload)) ?? throw Damaged("the cluster settings are malformed"));
    }

    private void ReadStaging(ReadOnlySpan<byte> payload)
    {
        if (_sessionsRestored || State.Level < FeatureLevel.V3) throw Damaged("the staging state is out of order");
        State.Staging.Restore(StagingImage.Read(payload) ?? throw Damaged("the staging state is malformed"));
    }

    private void ReadShard(ReadOnlySpan<byte> payload)
    {
        if (State.Shard is not null || _sessionsRestored || State.Level < FeatureLevel.V5) throw Damaged("the shard state is out of order");
        var shard = ShardDecoder.DecodeState(payload);
        if (shard is null || (shard.Incoming is not null && State.Staging.Area is null)) throw Damaged("the shard state is malformed");
        State.Restore(shard);
    }

    private void ReadPending(ReadOnlySpan<byte> payload)
    {
        if (State.Staging.Area is not { } area || payload.IsEmpty) throw Damaged("staged bytes are out of order");
        if (loadsItems) area.Pending.Add(payload.ToArray());
    }

    private void ReadUpload(ReadOnlySpan<byte> payload)
    {
        if (_sessionsRestored || State.Level < FeatureLevel.V3) throw Damaged("an upload is out of order");
        if (payload.Length < SnapshotFormat.UploadHeaderBytes) throw Damaged("an upload is truncated");
        var slot = ReadByte(ref payload);
        var (session, id, deadline) = (ReadInt64(ref payload), ReadInt64(ref payload), ReadInt64(ref payload));
        var length = ReadInt32(ref payload);
        if (slot >= Limits.ReplicasMax || length < payload.Length || length > Limits.UploadBytesMax)
            throw Damaged("an upload holds an invalid number");
        if (!loadsItems) return;
        var buffer = GC.AllocateUninitializedArray<byte>(length);
        payload.CopyTo(buffer);
        if (!State.Uploads.TryRestore(new Upload(new ReplicaId(slot), session, id, buffer, payload.Length, deadline)))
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
        var id = ReadInt64(ref payload);
        var slot = ReadByte(ref payload);
        var incarnation = ReadInt64(ref payload);
        var low = ReadInt64(ref payload);
        _resultsExpected = ReadInt64(ref payload);
        var previous = _sessions.Count == 0 ? 0 : _sessions[^1].Id;
        if (id <= previous || id > _lastSessionId || slot >= Limits.ReplicasMax || low < 0 || _resultsExpected < 0)
            throw Damaged("a session holds an invalid number");
        _results = [];
        _sessions.Add(new SessionImage(id, new ReplicaId(slot), incarnation, low, _results));
    }

    private void ReadResults(ReadOnlySpan<byte> payload)
    {
        if (_sessionsRestored || _sessions.Count == 0 || payload.IsEmpty) throw Damaged("results are out of order");
        while (!payload.IsEmpty)
        {
            if (payload.Length < SnapshotFormat.ResultHeaderBytes) throw Damaged("a result is truncated");
            var sequence = ReadInt64(ref payload);
            var length = ReadInt32(ref payload);
            if (length < 0 || length > payload.Length) throw Damaged("a result is truncated");
            var previous = _results.Count == 0 ? _sessions[^1].Low - 1 : _results[^1].Sequence;
            if (sequence <= previous || _results.Count == _resultsExpected) throw Damaged("a result is out of order");
            _results.Add((sequence, payload[..length].ToArray()));
            payload = payload[length..];
        }
    }

    private void RestoreSessions()
    {
        if (_sessionsRestored) return;
        if (_sessions.Count != _sessionsExpected || _results.Count != _resultsExpected) throw Damaged("sessions or results are missing");
        _sessionsRestored = true;
        State.Restore(_position, _timestamp, _stores, _lastSessionId, _sessions, _outcomes);
    }

    private void ReadItems(ReadOnlySpan<byte> payload)
    {
        if (payload.IsEmpty) throw Damaged("a block of items is empty");
        while (!payload.IsEmpty)
        {
            if (_elements is null) ReadItem(ref payload);
            else ReadElement(ref payload, _elements);
        }
    }

    private void ReadDatabase(ReadOnlySpan<byte> payload)
    {
        var last = State.Staging.Area is null ? Databases.ScriptDatabase : Databases.FirstStaged + Databases.ScriptDatabase;
        if (_elements is not null || payload.Length != 1 || payload[0] <= _database || payload[0] > last)
            throw Damaged("a database is out of order");
        _database = payload[0];
    }

    private void ReadItem(ref ReadOnlySpan<byte> payload)
    {
        if (payload.Length < SnapshotFormat.ItemHeaderBytes - (Version == 1 ? 1 : 0)) throw Damaged("an item is truncated");
        var typeByte = Version == 1 ? (byte)0 : ReadByte(ref payload);
        var (type, hasAuxiliary) = ((ItemType)(typeByte & ~SnapshotFormat.HasAuxiliary), (typeByte & SnapshotFormat.HasAuxiliary) != 0);
        var version = new LogIndex(ReadInt64(ref payload));
        var expireAt = ReadInt64(ref payload);
        var keyLength = ReadInt32(ref payload);
        var length = ReadInt32(ref payload);
        if (version <= LogIndex.Zero || version > _position.Index) throw Damaged("an item has an invalid version");
        if (hasAuxiliary && payload.Length < sizeof(int)) throw Damaged("an item is truncated");
        var auxiliaryCount = hasAuxiliary ? ReadInt32(ref payload) : 0;
        if (keyLength < 0 || keyLength > payload.Length) throw Damaged("an item is truncated");
        var key = payload[..keyLength];
        payload = payload[keyLength..];
        if (type != ItemType.String)
        {
            if (length < 0 || auxiliaryCount < 0 || length + (long)auxiliaryCount == 0 || !Enum.IsDefined(type))
            {
                throw Damaged("a collection is invalid");
            }

            _collection = new CollectionHeader(key.ToArray(), type, version, expireAt, length, auxiliaryCount);
            _elements = new TreeBuilder();
            _complete = length == 0 ? default(Tree) : null;
            return;
        }

        if (hasAuxiliary || length < 0 || length > payload.Length) throw Damaged("an item is truncated");
        if (loadsItems && !Store.TryRestore(key, payload[..length], version, expireAt)) throw Damaged("a key occurs twice");
        SinkFor(key)?.Invoke(_database, Item.Create(key, null, 0, payload[..length], null, version, expireAt));
        _items++;
        payload = payload[length..];
    }

    private void ReadElement(ref ReadOnlySpan<byte> payload, TreeBuilder elements)
    {
        if (!Varint.TryRead(ref payload, out var keyLength)) throw Damaged(ElementIsTruncated);
        if (!Varint.TryRead(ref payload, out var valueLength)) throw Damaged(ElementIsTruncated);
        if (keyLength > (ulong)payload.Length || valueLength > (ulong)payload.Length - keyLength) throw Damaged(ElementIsTruncated);
        var (key, value) = ((int)keyLength, (int)valueLength);
        var isOrdered = _collection.Type != ItemType.List || _complete is not null;
        var isInOrder = elements.TryAdd(payload[..key], payload.Slice(key, value), isOrdered);
        if (!isInOrder) throw Damaged("an element is out of order");
        payload = payload[(key + value)..];
        if (elements.Count < (_complete is null ? _collection.Elements : _collection.AuxiliaryCount)) return;

        _elements = null;
        var tree = elements.Complete();
        if (_complete is null && _collection.AuxiliaryCount > 0)
        {
            (_complete, _elements) = (tree, new TreeBuilder());
            return;
        }

        var (all, auxiliary) = _complete is { } complete ? (complete, tree) : (tree, default);
        var sink = SinkFor(_collection.Key);
        if (!CollectionItem.TryRestoreIndex(_collection.Type, all, auxiliary, loadsItems || sink is not null, out var index))
            throw Damaged("a collection is invalid");
        if (loadsItems && !Store.TryRestore(_collection, all, index)) throw Damaged("a key occurs twice");
        sink?.Invoke(
            _database, new CollectionItem(_collection.Key, 0, _collection.Type, all, index, _collection.Version, _collection.ExpireAt));
        _items++;
    }

    private void ReadFooter(ReadOnlySpan<byte> payload)
    {
        if (payload.Length != SnapshotFormat.FooterBytes) throw Damaged("the footer has the wrong length");
        var items = ReadInt64(ref payload);
        var blocks = ReadInt64(ref payload);
        if (_elements is not null) throw Damaged("elements are missing");
        if (items != _itemsExpected || items != _items) throw Damaged("the number of items does not match");
        if (blocks != _blocks) throw Damaged("the number of blocks does not match");
        IsComplete = true;
    }

    private ItemSink? SinkFor(ReadOnlySpan<byte> key) =>
        _database >= Databases.FirstStaged || (_database < Limits.DatabasesMax && State.Shard?.IsLeftover(key) == true) ? null : onItem;

    private SnapshotDamagedException Damaged(string reason) => new(_offset, reason);

    private static byte ReadByte(ref ReadOnlySpan<byte> rest)
    {
        var value = rest[0];
        rest = rest[1..];
        return value;
    }

    private static int ReadInt32(ref ReadOnlySpan<byte> rest)
    {
        var value = BinaryPrimitives.ReadInt32LittleEndian(rest);
        rest = rest[sizeof(int)..];
        return value;
    }

    private static long ReadInt64(ref ReadOnlySpan<byte> rest)
    {
        var value = BinaryPrimitives.ReadInt64LittleEndian(rest);
        rest = rest[sizeof(long)..];
        return value;
    }
}

/// <summary>The fields that precede the elements of a collection in a snapshot.</summary>
/// <param name="Elements">The number of elements.</param>
/// <param name="AuxiliaryCount">The number of <see cref="ICollectionIndex.AuxiliaryElements"/>.</param>
internal readonly record struct CollectionHeader(
    byte[] Key, ItemType Type, LogIndex Version, long ExpireAt, int Elements, int AuxiliaryCount);
