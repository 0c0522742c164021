namespace AkkaKv.Core.Replication;

/// <summary>
/// Decides whether a replica that is far behind is gaining on the log, or would gain if writes were throttled (R18). Throttling cannot help
/// any other replica. Only durable entries count, because a replica whose disk hangs still receives them.
/// </summary>
internal sealed class GainMeter
{
    /// <summary>The time between two verdicts. A replica that has just fallen behind counts as gaining for that long.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(1);

    /// <summary>The messages whose entries are not durable at the replica yet, without retransmissions.</summary>
    private readonly Queue<(LogIndex Last, int Bytes)> _sent = new();

    private LogIndex _lastSent;

    /// <summary>The bytes that have become durable in the window.</summary>
    private long _durableBytes;

    /// <summary>The start of the window, and the bytes appended by then; null while the replica is not far behind.</summary>
    private (Instant At, long Appended)? _start;

    public bool IsGaining { get; private set; } = true;

    public void OnSent(LogIndex last, int bytes)
    {
        if (last <= _lastSent) return;
        _lastSent = last;
        _sent.Enqueue((last, bytes));
    }

    public void OnDurable(LogIndex upTo)
    {
        while (_sent.TryPeek(out var sent) && sent.Last <= upTo) _durableBytes += _sent.Dequeue().Bytes;
    }

    /// <summary>Records that the replica is far behind, and updates the verdict if it is due.</summary>
    /// <param name="appended">The bytes that the leader has appended in its term.</param>
    /// <param name="now">The current time.</param>
    public void OnFarBehind(long appended, Instant now)
    {
        if (_start is { } start)
        {
            if (now < start.At + Window) return;
            IsGaining = _durableBytes > appended - start.Appended || ConsensusSettings.SlowestTransfer(_durableBytes) > now - start.At;
        }

        (_start, _durableBytes) = ((now, appended), 0);
    }

    /// <summary>Forgets the verdict, because the replica is no longer far behind.</summary>
    public void Reset() => (_start, IsGaining) = (null, true);
}
