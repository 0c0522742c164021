using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Supplies the entries to apply. Those that the log unloaded at startup (R11) are read back from disk, one message's worth ahead of the
/// state. An index that is still unloaded has had the same entry since startup, so a truncation cannot make a read return a wrong one.
/// </summary>
internal sealed class LogReloader(ReplicationSettings settings, Ready ready, ReplicaLog log)
{
    /// <summary>The ticket of this object's <see cref="Effect.ReadLog"/>. Those of <see cref="FetchResponder"/> are positive.</summary>
    public const long Ticket = 0;

    private readonly NumberedRing<Entry> _entries = new();
    private long _bytes;
    private bool _isReading;

    /// <summary>Returns an entry that is not applied, up to <see cref="AvailableUpTo"/>.</summary>
    public Entry this[LogIndex index] => log.IsUnloaded(index) ? _entries[index.Value] : log[index];

    private LogIndex Next => new(_entries.Next);

    /// <summary>Returns the last entry that can be applied without waiting for the disk.</summary>
    public LogIndex AvailableUpTo(LogIndex applied)
    {
        var missing = LogIndex.Max(applied.Next, Next);
        return log.IsUnloaded(missing) ? missing.Previous : log.Last.Index;
    }

    /// <summary>Releases the applied entries, and requests the next ones.</summary>
    public void ReadAhead(LogIndex applied)
    {
        var isNeeded = log.IsUnloaded(applied.Next);
        while (_entries.Count > 0 && (!isNeeded || _entries.First <= applied.Value))
        {
            var entry = _entries.TakeFirst();
            _bytes -= entry.EncodedLength;
            PooledBuffer.Release(entry.Payload);
        }

        if (!isNeeded || _isReading) return;
        if (_entries.Count == 0) _entries.Restart(applied.Next.Value);
        if (_bytes >= settings.MessageBytes || !log.IsUnloaded(Next)) return;
        _isReading = true;
        ready.Effects.Add(new Effect.ReadLog(Ticket, Next.Previous, settings.MessageBytes));
    }

    /// <summary>See <see cref="Replica.OnLogRead"/>. A read that races with a snapshot may be empty, and is then repeated.</summary>
    /// <param name="entries">This object takes over the references to their pooled payloads.</param>
    public void OnLogRead(ImmutableArray<Entry> entries)
    {
        _isReading = false;
        foreach (var entry in entries)
        {
            if (entry.Index != Next || !log.IsUnloaded(Next)) return;
            Invariant.Holds(entry.Position == log.PositionOf(Next));
            _entries.Add(entry);
            _bytes += entry.EncodedLength;
        }
    }
}
