namespace AkkaKv.Core.Replication;

/// <summary>Decides when the singleton's server asks a standby leader to hand over (R30).</summary>
internal sealed class HandOverTimer(ConsensusSettings settings)
{
    /// <summary>The factor on the wait while a voter does not answer, because a hand-over then pauses writes for W (R3).</summary>
    private const int SilentServerFactor = 5;

    /// <summary>The most doublings of the wait. A hand-over that has lasted for twice the longest wait resets it.</summary>
    private const int DoublingsMax = 4;

    private Instant? _healthySince;
    private Instant _handedOverAt = Instant.LongAgo;
    private int _doublings;

    /// <summary>Records whether this server is healthy and follows a standby.</summary>
    public void Observe(bool isHealthy, Instant now)
    {
        if (_healthySince is null && now - _handedOverAt > settings.HandOverAfter * (2 << DoublingsMax)) _doublings = 0;
        _healthySince = isHealthy ? _healthySince ?? now : null;
    }

    public bool IsDue(bool allVotersAnswer, Instant now) =>
        _healthySince + (settings.HandOverAfter * (1 << _doublings) * (allVotersAnswer ? 1 : SilentServerFactor)) <= now;

    /// <summary>Doubles the next wait, so that a server which keeps failing as the leader is tried less and less often.</summary>
    public void OnHandedOver(Instant now)
    {
        _healthySince = null;
        _handedOverAt = now;
        _doublings = Math.Min(_doublings + 1, DoublingsMax);
    }
}
