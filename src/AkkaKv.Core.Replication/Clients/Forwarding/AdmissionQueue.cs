using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The requests that wait until eviction (rule R23) or a checkpoint (rule R38) has freed memory. None of their commands has been executed.
/// All times are <see cref="ServiceClock"/> times.
/// </summary>
internal sealed class AdmissionQueue(ReplicationSettings settings)
{
    /// <summary>While keys are being removed, requests fail if none has been released for this many request timeouts.</summary>
    private const int TimeoutsMax = 12;

    /// <summary>The requests that the log has turned away. They are older than those that have not been sent, and go first.</summary>
    private readonly WaitingRequests _returned = new();
    private readonly WaitingRequests _unsent = new();

    private long _removedKeys;

    /// <summary>When eviction or expiry last removed a key.</summary>
    private Instant _removedAt = Instant.LongAgo;

    /// <summary>When a request was last released to a leader, or began to wait in an empty queue.</summary>
    private Instant _movedAt = Instant.LongAgo;

    public int Count => _returned.Count + _unsent.Count;

    /// <summary>The time at which the waiting requests fail, unless eviction makes progress.</summary>
    public Instant Deadline => Count == 0
        ? Instant.Never
        : Instant.Min(Instant.Max(_movedAt, _removedAt) + settings.RequestTimeout, _movedAt + (settings.RequestTimeout * TimeoutsMax));

    /// <summary>Returns true while a request may be later than its timeout because it has waited here.</summary>
    public bool IsDelaying(Instant now) => Count > 0 || now < _movedAt + settings.RequestTimeout;

    /// <summary>Records how many keys eviction and expiry have removed so far.</summary>
    public void OnRemoved(long keys, Instant now)
    {
        if (keys != _removedKeys) (_removedKeys, _removedAt) = (keys, now);
    }

    /// <summary>Adds a new request. Returns false if too many wait.</summary>
    public bool TryAdd(ClientRequest request, Instant now)
    {
        if (Count >= Limits.PendingRequestsMax || (Count > 0 && _unsent.Bytes + request.Commands.Length > settings.LongRequestBytesMax))
            return false;
        Add(_unsent, request, now);
        return true;
    }

    /// <summary>Adds a request that has been admitted before.</summary>
    public void Return(ClientRequest request, Instant now) => Add(_returned, request, now);

    /// <summary>Removes the oldest request.</summary>
    /// <param name="hasLeader">False if no leader serves. Requests then leave only by timeouts, which must not extend the deadline.</param>
    public bool TryTake(bool hasLeader, Instant now, [NotNullWhen(true)] out ClientRequest? request)
    {
        request = _returned.Count > 0 ? _returned.Take() : _unsent.Count > 0 ? _unsent.Take() : null;
        if (request is not null && hasLeader) _movedAt = now;
        return request is not null;
    }

    /// <summary>Removes and returns the requests that match.</summary>
    public List<ClientRequest> RemoveWhere(Predicate<ClientRequest> match) =>
        [.. _returned.RemoveWhere(match), .. _unsent.RemoveWhere(match)];

    private void Add(WaitingRequests queue, ClientRequest request, Instant now)
    {
        if (Count == 0) _movedAt = now;
        queue.Add(request);
    }
}
