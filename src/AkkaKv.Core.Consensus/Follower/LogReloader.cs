using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Supplies the entries to apply. Those that the log has unloaded (R11) are read back from disk, one message's worth ahead of the state.
/// </summary>
internal sealed class LogReloader(ConsensusSettings settings, Ready ready, ReplicaLog log)
{
    /// <summary>The ticket of this object's <see cref="Effect.ReadLog"/>. Those of <see cref="FetchResponder"/> are positive.</summary>
    public const long Ticket = 0;

    private readonly NumberedRing<Entry> _entries = new();
    private long _bytes;
    private bool _isReading;

    /// <summary>Returns an entry that is not applied, up to <see cref="AvailableUpTo"/>.</summary>
    public Entry this[LogIndex index] => log.IsUnloaded(index) ? _entries[index.Value] : log[index];

    /// <summary>The bytes of the entries that have been read back.</summary>
    public long Bytes => _bytes;

    private LogIndex Next => new(_entries.Next);

    /// <summary>Returns the last entry that can be applied without waiting for the disk.</summary>
    public LogIndex AvailableUpTo(LogIndex applied)
    {
        var missing = LogIndex.Max(applied.Next, Next);
        return log.IsUnloaded(missing) ? missing.Previous : log.Last.Index;
    }

    /// <summary>
    /// Unloads entries if too many wait to be applied. They keep arriving while a snapshot is loaded or a large command runs, and a full
    /// server has no memory for them.
    /// </summary>
    /// <param name="applied">The last applied entry.</param>
    /// <param name="last">The last entry that may be unloaded. It must be durable.</param>
    public void UnloadBacklog(LogIndex applied, LogIndex last)
    {
        if (log.BytesAfter(applied) <= settings.Log.BacklogBytes || last <= LogIndex.Max(applied, log.Base.Index)) return;

        // What was read ahead beyond the unloaded entries has been truncated since.
        while (_entries.Count > 0 && log.Base.Index < Next.Previous) Release(_entries.TakeLast());
        if (_entries.Count == 0) _entries.Restart(applied.Next.Value);
        log.UnloadUpTo(applied, last, settings.Log.ReplicaTailBytes);
    }

    /// <summary>Releases the applied entries, and requests the next ones.</summary>
    public void ReadAhead(LogIndex applied)
    {
        var isNeeded = log.IsUnloaded(applied.Next);
        while (_entries.Count > 0 && (!isNeeded || _entries.First <= applied.Value)) Release(_entries.TakeFirst());
        if (!isNeeded || _isReading) return;
        if (_entries.Count == 0) _entries.Restart(applied.Next.Value);
        if (_bytes >= settings.MessageBytes || !log.IsUnloaded(Next)) return;
        _isReading = true;
        ready.Effects.Add(new Effect.ReadLog(Ticket, Next.Previous, settings.MessageBytes));
    }

    /// <summary>See <see cref="Follower.OnLogRead"/>. A read that races with a snapshot or a truncation is repeated.</summary>
    /// <param name="entries">This object takes over the references to their pooled payloads.</param>
    public void OnLogRead(ImmutableArray<Entry> entries)
    {
        _isReading = false;
        foreach (var entry in entries)
        {
            if (!log.IsUnloaded(Next) || entry.Position != log.PositionOf(Next)) return;
            _entries.Add(entry);
            _bytes += entry.EncodedLength;
        }
    }

    private void Release(Entry entry)
    {
        _bytes -= entry.EncodedLength;
        PooledBuffer.Release(entry.Payload);
    }
}
