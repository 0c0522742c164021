using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Gets the cold values that are damaged on this server from the others or from its own disk, and answers their requests (rule R38). A key
/// with the same version in the same table has the same value, because only a write changes a value that can be cold.
/// </summary>
/// <param name="nonce">Distinguishes the requests of this start from earlier ones.</param>
internal sealed class ValueRepair(ReplicationSettings settings, Ready ready, long nonce)
{
    /// <summary>The limits of what is requested, answered or taken in at once. The last value may exceed the bytes.</summary>
    public const int BatchCountMax = 1024;
    public const int BatchBytesMax = 4 * 1024 * 1024;

    private readonly ValueResponder _responder = new(ready);
    private readonly ValueRereader _rereader = new(ready);
    private readonly Dictionary<long, ColdItem> _byId = [];

    /// <summary>The damaged values in the order in which they are asked for, with the number of their requests so far.</summary>
    private readonly Queue<(long Id, int Requests)> _queue = new();

    /// <summary>Answers wait here for the next step, because an entry may be running when they arrive.</summary>
    private readonly Dictionary<long, StoreMessage.ValueFound> _answers = [];
    private long _answerBytes;
    private Instant _asksAt = Instant.LongAgo;
    private long _lastId = nonce;

    /// <summary>The number of values that are known to be damaged.</summary>
    public int Count => _byId.Count;

    /// <summary>The key of one damaged value, for a message; null if there is none.</summary>
    public string? AnyKey => Count > 0 ? BoundedText.Quote(_byId.Values.First().Key) : null;

    /// <summary>Both servers must be able to tell that the database is still the same table.</summary>
    public static bool RecordsReplacements(KeyValueState state, int database) =>
        database < Limits.DatabasesMax && state.Features.HasRemovalHistory;

    public void OnMessage(ReplicaId from, Message message)
    {
        if (message is StoreMessage.RequestValue request) _responder.OnRequest(from, request);
        if (message is not StoreMessage.ValueFound found || _answerBytes >= BatchBytesMax || !_byId.ContainsKey(found.Id)) return;
        if (_answers.TryAdd(found.Id, found)) _answerBytes += found.Value.Length;
    }

    /// <summary>Answers requests from a state that has been given up. The keys that its last entry has not changed are intact.</summary>
    public void Answer(KeyValueState state, Epoch epoch) => _responder.Step(state, epoch);

    /// <summary>Called between entries, while the state can be trusted, and at least at each heartbeat.</summary>
    public void Step(KeyValueState state, Epoch epoch, ReplicaSet peers, Instant now)
    {
        _responder.Step(state, epoch);
        foreach (var found in _answers.Values) Repair(found, state);
        _answers.Clear();
        _answerBytes = 0;

        _rereader.Step(state.Residency, now);
        if (now < _asksAt) return;
        if (state.Residency?.Values.Damage.Take() is { } damaged) List(damaged, state.Residency);
        if (_queue.Count == 0) return;
        var bytes = Ask(state, epoch, [.. peers], now);
        _asksAt = now + (settings.RetryInterval * Math.Max(1, bytes / BatchBytesMax));
    }

    private static ValueAddress AddressOf(ColdItem stub) => stub.Address;

    private void List(List<ColdItem> damaged, Residency residency)
    {
        var stubs = damaged.Select(item => residency.Find(item)?.Stub).OfType<ColdItem>();
        var added = stubs.ExceptBy(_byId.Values.Select(AddressOf), AddressOf).Take(DamagedValues.CountMax - Count).ToList();
        foreach (var stub in added)
        {
            _byId[++_lastId] = stub;
            _queue.Enqueue((_lastId, 0));
        }

        if (added.Count > 0) ready.Notices.Add(new StoreNotice.ValuesDamaged(added.Count, BoundedText.Quote(added[^1].Key)));
    }

    /// <summary>Requests the next batch, and returns its bytes.</summary>
    private long Ask(KeyValueState state, Epoch epoch, ReplicaId[] peers, Instant now)
    {
        var (batch, bytes) = (new List<ColdItem>(), 0L);
        for (var left = Math.Min(_queue.Count, BatchCountMax); left > 0 && bytes < BatchBytesMax; left--)
        {
            var (id, requests) = _queue.Dequeue();

            // A new expiry gives the key another version, and leaves its value where it is.
            if (!_byId.TryGetValue(id, out var listed) || state.Residency?.Find(listed) is not var (database, _, item))
            {
                _byId.Remove(id);
                continue;
            }

            _queue.Enqueue((id, requests + 1));
            batch.Add(item);
            bytes += item.MemoryBytes;
            if (peers.Length == 0 || !RecordsReplacements(state, database)) continue;
            var request = new StoreMessage.RequestValue(
                epoch, id, state.Removals.ReplacedAt(database), state.AppliedIndex, (byte)database, item.KeyArray, item.Version);
            ready.ToReplica(peers[requests % peers.Length], request);
        }

        if (_queue.Count == 0) ready.Notices.Add(new StoreNotice.ValuesRepaired());
        _rereader.Offer(batch, now);
        return bytes;
    }

    private void Repair(StoreMessage.ValueFound found, KeyValueState state)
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
