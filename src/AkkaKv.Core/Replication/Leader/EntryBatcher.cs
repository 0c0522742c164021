using System.Buffers;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Turns forwarded requests into log entries. Requests accumulate while entries are uncommitted, and entries are throttled while a replica
/// is far behind (R18).
/// </summary>
internal sealed class EntryBatcher(
    ReplicationSettings settings, IClock clock, Ready ready, TermLog term, ProgressTracker replicas, int initialLevel)
{
    private readonly RequestQueue _requests = new(settings.ReplicaCount, settings.Operations) { Level = initialLevel };

    /// <summary>The uncommitted entries, with the time at which each was appended.</summary>
    private readonly Queue<(LogIndex Index, Instant At)> _uncommitted = new();

    /// <summary>The arrival of the oldest request that is not in an entry yet.</summary>
    private Instant _queuedAt;

    /// <summary>The earliest time for the next entry, while a replica is far behind.</summary>
    private Instant _sealFrom = LeaderTerm.LongAgo;

    /// <summary>The earliest time for the next entry with a long request, while a replica is far behind.</summary>
    private Instant _sealLongFrom = LeaderTerm.LongAgo;

    /// <summary>Returns the next time at which a throttled request may be appended.</summary>
    public Instant NextWake(Instant now)
    {
        if (_requests.IsEmpty) return Instant.Never;
        return Instant.Min(now < _sealFrom ? _sealFrom : Instant.Never, now < _sealLongFrom ? _sealLongFrom : Instant.Never);
    }

    public void OnForward(ReplicaId from, Message.Forward forward)
    {
        if (_requests.IsEmpty) _queuedAt = clock.Now;
        if (!_requests.TryAdd(from, forward)) ready.Notices.Add(new Notice.BadRequests(from, forward.Requests.Length));
    }

    /// <summary>Records the latency of the entries that have just been committed.</summary>
    public void OnCommitted(Instant now)
    {
        while (_uncommitted.TryPeek(out var entry) && entry.Index <= term.Commit)
            settings.Times.Replicate.Add(_uncommitted.Dequeue().At, now);
    }

    /// <summary>Accepts the commands of a feature level that a replica has found in the log (R22).</summary>
    public void OnLevelAgreed(int level) => _requests.Level = Math.Max(_requests.Level, level);

    /// <summary>R22: logs a higher feature level once all servers support it. Its commands are accepted after that entry.</summary>
    public void RaiseLevel(Instant now)
    {
        var level = replicas.SupportedLevel(now);
        if (level <= _requests.Level) return;
        var writer = new OperationWriter();
        Operations.Server.RaiseLevel.Write(writer, level);
        var request = new ArrayBufferWriter<byte>();
        RequestCodec.Write(request, 0, 0, 0, writer.Count, writer.Written);
        if (_requests.IsEmpty) _queuedAt = now;
        _requests.Add(request.WrittenMemory);
        _requests.Level = level;
        ready.Notices.Add(new Notice.LevelRaised(level));
    }

    /// <summary>Appends as many entries as the queued requests and the limits allow.</summary>
    public void Seal(Instant now)
    {
        var committed = LogIndex.Max(term.Commit, term.Barrier.Previous);
        while (!_requests.IsEmpty && _sealFrom <= now)
        {
            var inFlight = term.Log.Last.Index - committed;
            if (inFlight >= settings.EntriesInFlightMax || (inFlight > 0 && _requests.Bytes < settings.OverlapBytes)) return;
            var mayBeLong = _sealLongFrom <= now && term.Log.BytesAfter(committed) <= Limits.BytesBeforeLongRequestMax;
            var payload = _requests.Take(mayBeLong);
            if (payload.IsEmpty) return;
            term.Append(EntryKind.Requests, payload);
            settings.Times.Queue.Add(_queuedAt, now);
            _uncommitted.Enqueue((term.Log.Last.Index, now));
            _queuedAt = now;
            if (!IsAnyReplicaFarBehind(now)) continue;
            var next = now + ReplicationSettings.SlowestTransfer(payload.Length);
            if (payload.Length > Limits.EntryBytesTarget) _sealLongFrom = next;
            else _sealFrom = next;
        }
    }

    /// <summary>
    /// Returns true if a responding replica lags by more than half of the log tail. It would soon need a snapshot, so new entries are
    /// limited to the slowest supported transfer rate. Only long requests wait for the transfer time of a long value.
    /// </summary>
    private bool IsAnyReplicaFarBehind(Instant now)
    {
        foreach (var progress in replicas.All)
        {
            if (!progress.HasPromised || progress.DiskFull || progress.Match == LogIndex.Zero || !replicas.IsAlive(progress, now)) continue;
            if (term.Log.BytesAfter(progress.Match) > settings.LogTailBytes / 2) return true;
        }

        return false;
    }
}
