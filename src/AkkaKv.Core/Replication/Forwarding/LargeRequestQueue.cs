using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Throttles requests that are large or likely to be expensive (rule R18). Each waits until enough earlier ones have completed. It gets its
/// sequence number only then, so that it does not keep the results of other requests in the session table.
/// </summary>
internal sealed class LargeRequestQueue
{
    /// <summary>A request that delays others for at least this long is followed by a pause.</summary>
    public static readonly TimeSpan SlowThreshold = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The longest pause for other writers. A request may have been in flight through a failover, and the queued ones must still start
    /// before their deadlines.
    /// </summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(150);

    private readonly Queue<PendingRequest> _waiting = new();

    /// <summary>The number of expensive requests in flight, which is at most one.</summary>
    private int _expensiveInFlight;
    private Instant _pausedUntil = new(long.MinValue / 2);
    private bool _hasPaused;

    /// <summary>The start of the request that has just completed; null once its pause is decided.</summary>
    private Instant? _completedStartedAt;
    private bool _haveOthersWritten;

    /// <summary>The number of queued requests.</summary>
    public int Count => _waiting.Count;

    /// <summary>The bytes of the requests in flight.</summary>
    public long Bytes { get; private set; }

    /// <summary>The deadline of the first queued request.</summary>
    public Instant NextDeadline => _waiting.TryPeek(out var first) ? first.Deadline : Instant.Never;

    /// <summary>The earliest start of the next request; never while it must wait for others to complete.</summary>
    public Instant NextStart => Count > 0 && MayBegin ? _pausedUntil : Instant.Never;

    private bool MayBegin => _expensiveInFlight == 0 && Bytes < Limits.ForwardedBytesInFlightMax;

    public void Add(PendingRequest request) => _waiting.Enqueue(request);

    /// <summary>Dequeues the next request if it may start.</summary>
    public bool TryBegin(Instant now, [NotNullWhen(true)] out PendingRequest? request)
    {
        request = null;
        PauseForOtherWriters(now);
        if (now < _pausedUntil || !MayBegin || !_waiting.TryDequeue(out request)) return false;
        request.StartedAt = now;
        Bytes += request.Length;
        _expensiveInFlight += request.Request.IsLowPriority ? 1 : 0;
        _hasPaused = false;
        return true;
    }

    /// <summary>Records that a started request has completed.</summary>
    public void End(PendingRequest request)
    {
        Bytes -= request.Length;
        _expensiveInFlight -= request.Request.IsLowPriority ? 1 : 0;
        _completedStartedAt = request.StartedAt;
    }

    /// <summary>Records that a client request from outside this queue was applied.</summary>
    public void OnOtherWrite() => _haveOthersWritten = true;

    /// <summary>
    /// Delays the next request. Only one pause applies per request; otherwise the queue would starve when every entry is slow.
    /// </summary>
    public void Pause(Instant until)
    {
        if (!_hasPaused) _pausedUntil = until;
        _hasPaused = true;
    }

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

    /// <summary>
    /// Pauses for as long as the last request took if other clients are writing. Otherwise each of them would complete only one write per
    /// large request.
    /// </summary>
    private void PauseForOtherWriters(Instant now)
    {
        if (_completedStartedAt is not { } began) return;
        var took = now - began;
        var until = now + (took < MaxPause ? took : MaxPause);
        if (_haveOthersWritten && took >= SlowThreshold && _pausedUntil < until) (_pausedUntil, _hasPaused) = (until, true);
        (_completedStartedAt, _haveOthersWritten) = (null, false);
    }
}
