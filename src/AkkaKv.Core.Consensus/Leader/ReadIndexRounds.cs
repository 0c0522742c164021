namespace AkkaKv.Core.Replication;

/// <summary>
/// The leader's side of rule R8. A request gets the commit index at its arrival, once a majority has acknowledged a heartbeat that was sent
/// after it arrived. One heartbeat confirms all earlier requests.
/// </summary>
internal sealed class ReadIndexRounds(ProtocolRules rules, Ready ready)
{
    private readonly Queue<PendingReadIndex> _pending = new();
    private readonly List<(ReplicaId From, long Id)> _early = [];

    /// <summary>The highest heartbeat that a request waits for; 0 if none is waiting.</summary>
    public ulong Awaited { get; private set; }

    public void Add(ReplicaId from, long id, LogIndex commit, LogIndex barrier, ulong lastSent)
    {
        if (_pending.Count + _early.Count >= Limits.PendingReadsMax) return; // The replica retries.
        if (!rules.KnowsCommit(commit, barrier))
        {
            _early.Add((from, id));
            return;
        }

        Awaited = rules.ConfirmingSequence(lastSent);
        _pending.Enqueue(new PendingReadIndex(from, id, commit, Awaited));
    }

    /// <summary>Treats the requests that arrived before the barrier was committed as if they arrived now.</summary>
    public void OnBarrierCommitted(LogIndex commit, LogIndex barrier, ulong lastSent)
    {
        foreach (var (from, id) in _early) Add(from, id, commit, barrier, lastSent);
        _early.Clear();
    }

    /// <summary>Replies to the requests that a majority has confirmed.</summary>
    public void OnAcknowledged(Epoch epoch, ulong byMajority)
    {
        while (_pending.TryPeek(out var request) && request.Sequence <= byMajority)
        {
            _pending.Dequeue();
            ready.ToReplica(request.From, new Message.ReadIndexed(epoch, request.Id, request.Index));
        }

        if (_pending.Count == 0) Awaited = 0;
    }

    private readonly record struct PendingReadIndex(ReplicaId From, long Id, LogIndex Index, ulong Sequence);
}
