namespace AkkaKv.Core.Replication;

/// <summary>
/// Finds the replicas that consistently acknowledge entries later than the majority (R10). It times one entry at a time, and keeps a score
/// per replica that a late acknowledgement raises and a timely one lowers, so only a replica that is late for most entries reaches the
/// limit. A sample weighs as much as the time since the previous one, which makes the score independent of the write rate.
/// </summary>
internal sealed class LatenessMonitor(ProtocolRules rules, int replicas)
{
    /// <summary>The score at which a replica is consistently late.</summary>
    private static readonly TimeSpan ScoreMax = TimeSpan.FromMilliseconds(250);

    /// <summary>The most that one sample weighs. With infrequent writes, a few unlucky ones would otherwise cost a lease.</summary>
    private static readonly TimeSpan WeightMax = TimeSpan.FromMilliseconds(20);

    private readonly TimeSpan[] _scores = new TimeSpan[replicas];
    private readonly Instant[] _lateAt = [.. Enumerable.Repeat(Instant.LongAgo, replicas)];

    /// <summary>Whether each replica has acknowledged the timed entry by its deadline.</summary>
    private readonly bool[] _isOnTime = new bool[replicas];

    private Sample? _sample;

    /// <summary>The deadline for the timed entry; null until a majority has it.</summary>
    private Instant? _deadline;

    private Instant _sampledAt = Instant.LongAgo;
    private LogIndex _last;

    /// <summary>The moving average of the time until a majority has an entry.</summary>
    private TimeSpan _majorityTime;

    public bool IsConsistentlyLate(ReplicaId replica) => ScoreMax <= _scores[replica.Ordinal];

    /// <summary>Returns the last time at which the replica was late with at least half of the limit as its score.</summary>
    public Instant LastLateAt(ReplicaId replica) => _lateAt[replica.Ordinal];

    /// <summary>Returns true if a round trip alone would make a replica late. Unlike the score, this needs no writes.</summary>
    public bool IsTooDistant(TimeSpan roundTrip, TimeSpan roundTripToMajority)
    {
        var majorityTime = _majorityTime > roundTripToMajority ? _majorityTime : roundTripToMajority;
        return roundTrip > majorityTime + rules.LatenessTolerated(majorityTime, bytes: 0);
    }

    /// <summary>
    /// Lowers the score to just below the limit. A replica that is readmitted while nothing is written has not shown that its disk has
    /// recovered, so its next late entry suspends it again.
    /// </summary>
    public void OnReadmitted(ReplicaId replica) =>
        _scores[replica.Ordinal] = Clamp(_scores[replica.Ordinal], rules.ScoreAfterReadmission(ScoreMax - WeightMax));

    /// <summary>Starts to time the last entry if it is new and no other is being timed.</summary>
    /// <param name="last">The end of the log.</param>
    /// <param name="bytes">The uncommitted bytes, which a replica must receive before it can acknowledge the entry.</param>
    /// <param name="now">The current time.</param>
    public void OnLogEnd(LogIndex last, long bytes, Instant now)
    {
        if (last == _last) return;
        _last = last;
        if (_sample is not null) return;
        _sample = new Sample(last, bytes, now, Clamp(now - _sampledAt, WeightMax));
        _sampledAt = now;
    }

    /// <summary>Records the replicas' progress, and scores the timed entry once all have it or its deadline has passed.</summary>
    /// <param name="agreed">The last entry that a majority has.</param>
    /// <param name="held">The last entry that each replica has, by ordinal.</param>
    /// <param name="now">The current time.</param>
    public void OnProgress(LogIndex agreed, ReadOnlySpan<LogIndex> held, Instant now)
    {
        if (_sample is not { } sample || agreed < sample.Index) return;
        if (_deadline is null)
        {
            var took = now - sample.AppendedAt;
            _majorityTime += (took - _majorityTime) / 8;
            _deadline = now + rules.LatenessTolerated(took, sample.Bytes);
        }

        if (now <= _deadline)
        {
            for (var ordinal = 0; ordinal < replicas; ordinal++) _isOnTime[ordinal] = sample.Index <= held[ordinal];
            if (_isOnTime.AsSpan().Contains(false)) return;
        }

        for (var ordinal = 0; ordinal < replicas; ordinal++)
        {
            _scores[ordinal] = Clamp(_scores[ordinal] + (_isOnTime[ordinal] ? -sample.Weight : sample.Weight), ScoreMax);
            if (!_isOnTime[ordinal] && ScoreMax / 2 <= _scores[ordinal]) _lateAt[ordinal] = now;
        }

        (_sample, _deadline) = (null, null);
    }

    private static TimeSpan Clamp(TimeSpan value, TimeSpan max) => new(Math.Clamp(value.Ticks, 0, max.Ticks));

    private readonly record struct Sample(LogIndex Index, long Bytes, Instant AppendedAt, TimeSpan Weight);
}
