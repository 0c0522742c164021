using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Requests that yield to others (rule R18): long ones that still fit into an entry, and those of a client whose last request was
/// expensive. Only a few are in flight, so a short write never waits behind all of them. A request gets its sequence number when it leaves
/// the queue, so that it does not keep the results of other requests in the session table.
/// </summary>
internal sealed class LowPriorityQueue
{
    /// <summary>Entries that take at least this long to apply are followed by a pause.</summary>
    public static readonly TimeSpan SlowThreshold = TimeSpan.FromMilliseconds(10);

    /// <summary>No request starts while this much is in flight. The rest of the forwarder's window remains for short ones.</summary>
    private const int BytesInFlightMax = Limits.ForwardedBytesInFlightMax * 3 / 4;

    private readonly Queue<PendingRequest> _waiting = new();

    /// <summary>The number of expensive requests in flight, which is at most one.</summary>
    private int _expensiveInFlight;
    private Instant _pausedUntil = Instant.LongAgo;
    private bool _hasPaused;
    private long _bytesInFlight;

    /// <summary>The number of queued requests.</summary>
    public int Count => _waiting.Count;

    /// <summary>The deadline of the first queued request.</summary>
    public Instant NextDeadline => _waiting.TryPeek(out var first) ? first.Deadline : Instant.Never;

    /// <summary>The earliest start of the next request; never while it must wait for others to complete.</summary>
    public Instant NextStart => Count > 0 && MayBegin ? _pausedUntil : Instant.Never;

    private bool MayBegin => _expensiveInFlight == 0 && _bytesInFlight < BytesInFlightMax;

    public void Add(PendingRequest request) => _waiting.Enqueue(request);

    /// <summary>Dequeues the next request if it may start.</summary>
    public bool TryBegin(Instant now, [NotNullWhen(true)] out PendingRequest? request)
    {
        request = null;
        if (now < _pausedUntil || !MayBegin || !_waiting.TryDequeue(out request)) return false;
        _bytesInFlight += request.Length;
        _expensiveInFlight += request.Request.IsLowPriority ? 1 : 0;
        _hasPaused = false;
        return true;
    }

    /// <summary>Records that a started request has completed.</summary>
    public void End(PendingRequest request)
    {
        _bytesInFlight -= request.Length;
        _expensiveInFlight -= request.Request.IsLowPriority ? 1 : 0;
    }

    /// <summary>
    /// Delays the next request. Only one pause applies per request; otherwise the queue would starve when every entry is slow.
    /// </summary>
    public void Pause(Instant until)
    {
        if (!_hasPaused) _pausedUntil = until;
        _hasPaused = true;
    }

    public List<PendingRequest> RemoveExpired(Instant now) => RemoveWhere(request => request.Deadline <= now);

    /// <summary>Removes and returns the queued requests that match.</summary>
    public List<PendingRequest> RemoveWhere(Predicate<PendingRequest> match)
    {
        var taken = new List<PendingRequest>();
        for (var left = Count; left > 0; left--)
        {
            var request = _waiting.Dequeue();
            if (match(request)) taken.Add(request);
            else _waiting.Enqueue(request);
        }

        return taken;
    }
}
