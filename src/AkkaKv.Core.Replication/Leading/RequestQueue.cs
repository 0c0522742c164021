using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The forwarded requests that are not in an entry yet. The batch grows while the limit of uncommitted entries is reached. Duplicates
/// within an epoch are dropped here only to keep the log short; exactly-once execution is decided when an entry is applied.
/// </summary>
internal sealed class RequestQueue(int replicas, OperationSet known, StoreRules rules) : IRequestQueue
{
    private readonly Queue<ReadOnlyMemory<byte>> _queue = new();
    private readonly SeenRequests[] _seen = [.. Enumerable.Range(0, replicas).Select(static _ => new SeenRequests())];
    private readonly OperationReader _reader = new(known);

    public int Level { get; set; } = 1;

    public bool IsEmpty => _queue.Count == 0;

    public long Bytes { get; private set; }

    public bool TryAdd(ReplicaId from, Message.Forward forward)
    {
        var requests = forward.Requests;
        if (!RequestCodec.Validate(requests.Span, _reader, Features.At(Level))) return false;

        var rest = requests.Span;
        var start = 0;
        var end = 0;
        while (RequestCodec.TryRead(ref rest, out var request))
        {
            var isNew = request.SessionId == 0 || _seen[from.Ordinal].TryAdd(request.SessionId, request.Sequence, request.Low);
            var next = requests.Length - rest.Length;
            if (!isNew && !forward.SkipDeduplication)
            {
                Add(requests[start..end]);
                start = next;
            }
            else if (BeginsEntry(request))
            {
                Add(requests[start..end]);
                start = end;
            }

            end = next;
        }

        Add(requests[start..end]);
        return true;
    }

    public void AddLevel(int level)
    {
        var writer = new OperationWriter();
        RaiseLevel.Write(writer, level);
        var request = new ArrayBufferWriter<byte>();
        RequestCodec.Write(request, 0, 0, 0, writer.Count, writer.Written);
        Add(request.WrittenMemory);
        Level = level;
    }

    public ReadOnlyMemory<byte> Take()
    {
        var first = _queue.Dequeue();
        Bytes -= first.Length;
        var length = first.Length;
        var count = 0;
        foreach (var requests in _queue)
        {
            var rest = requests.Span;
            Invariant.Holds(RequestCodec.TryRead(ref rest, out var next));
            if (length + requests.Length > Limits.EntryBytesTarget || BeginsEntry(next)) break;
            length += requests.Length;
            count++;
        }

        if (count == 0) return first;
        var payload = PooledBuffer.Rent(length);
        first.CopyTo(payload);
        PooledBuffer.Release(first);
        var at = first.Length;
        for (; count > 0; count--)
        {
            var requests = _queue.Dequeue();
            Bytes -= requests.Length;
            requests.CopyTo(payload[at..]);
            PooledBuffer.Release(requests);
            at += requests.Length;
        }

        return payload;
    }

    /// <summary>Queues valid requests without further checks.</summary>
    private void Add(ReadOnlyMemory<byte> requests)
    {
        if (requests.IsEmpty) return;
        PooledBuffer.Retain(requests);
        _queue.Enqueue(requests);
        Bytes += requests.Length;
    }

    private bool BeginsEntry(in RequestFrame request) => _reader.FirstOf(request.Commands) switch
    {
        LargeCommand or UploadCommit => rules.BeginsEntryWithLargeCommand,
        RaiseLevel => rules.BeginsEntryWithRaiseLevel,
        _ => false,
    };

    /// <summary>
    /// The sequence numbers that this leader has accepted from one origin's newest session: one bit each, from the lowest pending one.
    /// </summary>
    private sealed class SeenRequests
    {
        private readonly ulong[] _bits = new ulong[RequestForwarder.WindowMax / 64];
        private long _session;
        private long _low;

        public bool TryAdd(long session, long sequence, long low)
        {
            if (session < _session) return false; // An earlier incarnation, whose clients are gone.
            if (session > _session)
            {
                Array.Clear(_bits);
                _session = session;
                _low = low;
            }

            MoveTo(low);
            if (sequence < _low) return false;
            if (sequence - _low >= RequestForwarder.WindowMax) return true;
            ref var bits = ref _bits[(sequence % RequestForwarder.WindowMax) / 64];
            var bit = 1UL << (int)(sequence % 64);
            if ((bits & bit) != 0) return false;
            bits |= bit;
            return true;
        }

        private void MoveTo(long low)
        {
            if (low - _low >= RequestForwarder.WindowMax)
            {
                Array.Clear(_bits);
                _low = low;
            }

            for (; _low < low; _low++) _bits[(_low % RequestForwarder.WindowMax) / 64] &= ~(1UL << (int)(_low % 64));
        }
    }
}
