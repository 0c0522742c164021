using System.Buffers;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Gets the cold values that are damaged on this server from the others, and answers their requests (rule R38). A key with the same version
/// in the same table has the same value, because only a write changes a value that can be cold.
/// </summary>
/// <param name="nonce">Distinguishes the requests of this start from earlier ones.</param>
internal sealed class ValueRepair(ReplicationSettings settings, Ready ready, long nonce)
{
    /// <summary>The limits of what is requested at once, and of what a server takes on to answer.</summary>
    private const int BatchCountMax = 1024;
    private const int BatchBytesMax = 4 * 1024 * 1024;

    /// <summary>The damaged values in the order in which they are asked for, with the number of their requests so far.</summary>
    private readonly Queue<(long Id, ColdItem Item, int Requests)> _queue = new();
    private readonly Dictionary<long, ColdItem> _byId = [];
    private readonly Dictionary<ValueAddress, bool> _isListed = [];

    /// <summary>Messages wait here for the next step, because an entry may be running when they arrive.</summary>
    private readonly Queue<(ReplicaId From, Message Message)> _inbox = new();

    /// <summary>The value that is being read for the first request of the inbox.</summary>
    private ValueLoad? _load;

    private Instant _asksAt = Instant.LongAgo;
    private long _lastId = nonce;

    /// <summary>The number of values that are known to be damaged.</summary>
    public int Count => _byId.Count;

    public void OnMessage(ReplicaId from, Message message)
    {
        if (_inbox.Count < 2 * BatchCountMax) _inbox.Enqueue((from, message));
    }

    /// <summary>Called between entries, while the state can be trusted. Returns true if there is more to do at once.</summary>
    public bool Step(KeyValueState state, Epoch epoch, ReplicaSet peers, Instant now)
    {
        while (_inbox.TryPeek(out var next))
        {
            if (next.Message is Message.RequestValue request && request.Epoch == epoch && !TryAnswer(next.From, request, state))
                return true;
            if (next.Message is Message.ValueFound found) Repair(found, state);
            _inbox.Dequeue();
            _load = null;
        }

        if (state.Residency is not { } residency || now < _asksAt) return false;
        if (residency.Values.Damage.Take() is { } damaged) List(damaged, residency);
        if (_queue.Count == 0) return false;
        Ask(state, epoch, [.. peers]);
        _asksAt = now + settings.RetryInterval;
        return false;
    }

    private void List(List<ColdItem> damaged, Residency residency)
    {
        var before = Count;
        foreach (var item in damaged)
        {
            if (Count == DamagedValues.CountMax || residency.Find(item) is null || !_isListed.TryAdd(item.Address, true)) continue;
            _byId[++_lastId] = item;
            _queue.Enqueue((_lastId, item, 0));
        }

        if (Count > before) ready.Notices.Add(new Notice.ValuesDamaged(Count - before, Operations.Errors.Quote(_byId[_lastId].Key)));
    }

    private void Ask(KeyValueState state, Epoch epoch, ReplicaId[] peers)
    {
        var bytes = 0L;
        for (var left = Math.Min(_queue.Count, BatchCountMax); left > 0 && bytes < BatchBytesMax; left--)
        {
            var (id, item, requests) = _queue.Dequeue();
            if (!_byId.ContainsKey(id) || state.Residency!.Find(item) is not var (database, _, _))
            {
                _byId.Remove(id);
                _isListed.Remove(item.Address);
                continue;
            }

            _queue.Enqueue((id, item, requests + 1));
            if (peers.Length == 0 || database >= Limits.DatabasesMax) continue;
            var request = new Message.RequestValue(epoch, id, state.AppliedIndex, (byte)database, item.KeyArray, item.Version);
            ready.ToReplica(peers[requests % peers.Length], request);
            bytes += item.MemoryBytes;
        }

        if (_queue.Count == 0) ready.Notices.Add(new Notice.ValuesRepaired());
    }

    /// <summary>Returns false while the value is being read. A server that does not have it sends nothing.</summary>
    private bool TryAnswer(ReplicaId to, Message.RequestValue request, KeyValueState state)
    {
        if (request.Database >= Limits.DatabasesMax || request.Applied < state.TablesSince || request.Applied > state.LastLogIndex)
            return true;
        if (request.Applied > state.AppliedIndex) return false;
        var item = state.TableOf(request.Database)?.FindStored(request.Key.Span, state.HashOf(request.Key.Span));
        if (item?.Version != request.Version || !DataFileFormat.IsSeparate(item, includesShort: true)) return true;
        if (item is ColdItem cold)
        {
            if (_load is null) cold.Address.File.Store.Readers.Start((_load = new ValueLoad(cold)).Run, isForLog: false);
            if ((item = _load.Value) is null) return _load.Failure is not null;
        }

        var bytes = new ArrayBufferWriter<byte>((int)ValueDecoder.BytesMaxOf(ItemOutline.Of(item)));
        new ValueEncoder(bytes).WriteValue(item, offset: 0);
        ready.ToReplica(to, new Message.ValueFound(request.Epoch, request.Id, bytes.WrittenMemory));
        return true;
    }

    private void Repair(Message.ValueFound found, KeyValueState state)
    {
        if (!_byId.TryGetValue(found.Id, out var item) || state.Residency?.Find(item) is not var (_, table, stub)) return;
        try
        {
            state.Residency.Repair(table, stub, ValueBuilder.Build(stub, Read, 0, found.Value.Length));
            _byId.Remove(found.Id);
        }
        catch (SnapshotDamagedException)
        {
            // The next request goes to another server.
        }

        void Read(long offset, Span<byte> bytes) => found.Value.Span.Slice((int)offset, bytes.Length).CopyTo(bytes);
    }
}
