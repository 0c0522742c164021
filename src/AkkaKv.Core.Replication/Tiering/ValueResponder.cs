using System.Buffers;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Answers the requests of other servers' <see cref="ValueRepair"/>, one batch at a time, which a reader thread encodes.</summary>
internal sealed class ValueResponder(Ready ready)
{
    /// <summary>Requests wait here for the next step, because an entry may be running when they arrive.</summary>
    private readonly Queue<(ReplicaId From, StoreMessage.RequestValue Request)> _requests = new();
    private long _keyBytes;

    /// <summary>The answers of the last batch; null while they are being encoded.</summary>
    private volatile List<(ReplicaId To, StoreMessage.ValueFound Answer)>? _answers = [];

    /// <summary>A request beyond the limits is dropped. Its sender repeats it.</summary>
    public void OnRequest(ReplicaId from, StoreMessage.RequestValue request)
    {
        if (_requests.Count == ValueRepair.BatchCountMax || _keyBytes >= ValueRepair.BatchBytesMax) return;
        _requests.Enqueue((from, request));
        _keyBytes += request.Key.Length;
    }

    public void Step(KeyValueState state, Epoch epoch)
    {
        if (_answers is not { } answers) return;
        foreach (var (to, answer) in answers) ready.ToReplica(to, answer);
        answers.Clear();
        if (_requests.Count > 0) BeginBatch(state, epoch);
    }

    private static Item? Find(StoreMessage.RequestValue request, KeyValueState state)
    {
        if (!ValueRepair.RecordsReplacements(state, request.Database)) return null;

        // Either server may be behind. One that waits for a snapshot may have the last copy. A state that was given up has stopped within
        // an entry, whose writes so far need not be its last.
        var shared = LogIndex.Min(request.Applied, state.AppliedIndex);
        if (request.Version > shared || request.ReplacedAt > shared || state.Removals.WasReplacedAfter(request.Database, shared))
            return null;
        var item = state.TableOf(request.Database)?.FindStored(request.Key.Span, state.HashOf(request.Key.Span));
        return item?.Version == request.Version && DataFileFormat.IsSeparate(item, includesShort: true) ? item : null;
    }

    private static Item? TryLoad(Item item)
    {
        if (item is not ColdItem cold) return item;
        var load = new ValueLoad(cold);
        load.Run();
        return load.Value;
    }

    private void BeginBatch(KeyValueState state, Epoch epoch)
    {
        var (batch, bytes) = (new List<(ReplicaId To, long Id, Item Item)>(), 0L);
        while (bytes < ValueRepair.BatchBytesMax && _requests.TryDequeue(out var next))
        {
            var (from, request) = next;
            _keyBytes -= request.Key.Length;
            if (request.Epoch != epoch || Find(request, state) is not { } item) continue;
            batch.Add((from, request.Id, item.Pin()));
            bytes += item.MemoryBytes;
        }

        if (batch.Count == 0) return;
        _answers = null;

        // A server without cold values may have no readers, and only copies memory.
        if (state.Residency?.Values.Readers is not { } readers) Encode(batch, epoch);
        else ready.Effects.Add(new StoreEffect.RunOnReader(readers, () => Encode(batch, epoch)));
    }

    private void Encode(List<(ReplicaId To, long Id, Item Item)> batch, Epoch epoch)
    {
        var answers = new List<(ReplicaId, StoreMessage.ValueFound)>();
        foreach (var (to, id, item) in batch)
        {
            if (TryLoad(item) is not { } value) continue;
            var bytes = new ArrayBufferWriter<byte>((int)ValueDecoder.BytesMaxOf(ItemOutline.Of(value)));
            new ValueEncoder(bytes).WriteValue(value, offset: 0);
            answers.Add((to, new StoreMessage.ValueFound(epoch, id, bytes.WrittenMemory)));
        }

        _answers = answers;
    }
}
