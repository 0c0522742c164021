namespace AkkaKv.Core.Replication;

/// <summary>
/// Shares the memory that eviction frees between the servers (rule R23): a server yields to one that the log has turned away, if that one
/// has gone longer without a write. Otherwise the clients nearest to the leader would take all of it. Every server derives the order from
/// the log, and follows it by itself.
/// </summary>
/// <param name="turnMax">How long a server may leave its turn unused, as one that has failed does.</param>
internal sealed class EvictionTurns(TimeSpan turnMax)
{
    /// <summary>The sessions of the servers, beginning with the one whose last write is the oldest.</summary>
    private readonly List<(long Session, bool IsWaiting)> _order = [];

    /// <summary>The end of the first waiting session's turn; never while there is no room, or no such session.</summary>
    public Instant TurnEnd { get; private set; } = Instant.Never;

    private int FirstWaiting => _order.FindIndex(static one => one.IsWaiting);

    /// <summary>Returns true if no waiting session precedes this one. A session that has not written yet precedes all.</summary>
    public bool MaySend(long session) => FirstWaiting is var first && (first < 0 || IndexOf(session) <= first);

    public void OnTurnedAway(long session)
    {
        var index = IndexOf(session);
        if (index >= 0) _order[index] = (session, true);
        else _order.Insert(0, (session, true));
    }

    /// <summary>Notes that a session has executed a command which would wait if there were no room.</summary>
    public void OnDataAdded(long session)
    {
        var index = IndexOf(session);
        if (index >= 0 && _order[index].IsWaiting) TurnEnd = Instant.Never;
        if (index >= 0) _order.RemoveAt(index);
        _order.Add((session, false));
    }

    /// <summary>Begins a turn if there is room, and ends one that has lasted too long.</summary>
    public void Advance(bool hasRoom, Instant now)
    {
        if (TurnEnd <= now) OnDataAdded(_order[FirstWaiting].Session);
        if (_order.Count > Limits.ReplicasMax) _order.RemoveAt(0); // Sessions end when their servers restart.
        TurnEnd = hasRoom && FirstWaiting >= 0 ? Instant.Min(TurnEnd, now + turnMax) : Instant.Never;
    }

    private int IndexOf(long session)
    {
        var index = _order.Count - 1;
        while (index >= 0 && _order[index].Session != session) index--;
        return index;
    }
}
