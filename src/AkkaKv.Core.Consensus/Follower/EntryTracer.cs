namespace AkkaKv.Core.Replication;

/// <summary>Records when recent entries were received, became durable and were committed, while commands are being traced.</summary>
internal sealed class EntryTracer(WriteTimes times, IClock clock)
{
    /// <summary>The most entries that are traced at a time. Fewer are in flight when clients are waiting for them.</summary>
    public const int EntriesMax = 64;

    private readonly Queue<Mark> _marks = new();
    private LogIndex _last;
    private Mark? _applied;

    /// <summary>The times of the entry that is being applied, measured up to now; null if it was not traced.</summary>
    public EntryTimes? AppliedTimes
    {
        get
        {
            if (_applied is not { } mark) return null;
            var now = clock.Now;
            return new EntryTimes(now - mark.Received, now - mark.Durable, now - mark.Committed);
        }
    }

    public void OnReceived(LogIndex index)
    {
        if (!times.AreTraced()) return;
        if (index <= _last || _marks.Count == EntriesMax) _marks.Clear(); // The entries were replaced, or this is a catch-up.
        _last = index;
        _marks.Enqueue(new Mark(index, clock.Now));
    }

    public void OnDurable(LogIndex upTo)
    {
        foreach (var mark in _marks)
        {
            if (mark.Index <= upTo) mark.Durable ??= clock.Now;
        }
    }

    /// <summary>Selects the marks of the entry that is about to be applied.</summary>
    /// <param name="index">The entry.</param>
    /// <param name="committed">The time at which applying could begin.</param>
    public void OnApplying(LogIndex index, Instant committed)
    {
        _applied = null;
        while (_marks.TryPeek(out var mark) && mark.Index <= index)
        {
            _marks.Dequeue();
            mark.Committed = committed;
            _applied = mark.Index == index ? mark : null;
        }
    }

    private sealed class Mark(LogIndex index, Instant received)
    {
        public LogIndex Index => index;

        public Instant Received => received;

        public Instant? Durable { get; set; }

        public Instant Committed { get; set; }
    }
}
