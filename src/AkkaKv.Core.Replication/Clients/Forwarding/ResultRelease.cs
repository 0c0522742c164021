using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Gets the results out of the state that are recorded for retries (rule R9), because they can hold deleted values. Only a session's own
/// server knows when it no longer needs them. A server therefore logs a <em>signal</em>: a command without an effect, which its sequence
/// number marks. Each server that applies one gives up its results, and closes the sessions of its earlier runs.
/// </summary>
/// <param name="nonce">Tells this run's signals from those of other servers, and from replayed ones.</param>
internal sealed class ResultRelease(ReplicationSettings settings, long nonce)
{
    /// <summary>Signals have the sequence numbers below this. Those of proposals count down from -1.</summary>
    private const long SignalsEnd = long.MinValue / 4;

    /// <summary>The longest pause between two signals. They are repeated for a server that was down or busy.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(30);

    private long _signal = long.MinValue + (nonce / 2);
    private Instant _signalAt = Instant.Never;
    private TimeSpan _pause;
    private bool _isSignalApplied;
    private bool _isDemanded;

    /// <summary>The last result of each session, and the uploads, when the signal had been applied; null until then.</summary>
    private (List<(long Session, long Sequence)> Results, List<(long Session, long Id)> Uploads)? _awaited;

    public void Begin() =>
        (_signal, _signalAt, _pause, _isSignalApplied, _awaited) = (_signal + 1, Instant.LongAgo, settings.RetryInterval, false, null);

    /// <summary>
    /// Returns true once the state includes all writes that were acknowledged before <see cref="Begin"/>, and neither their results nor
    /// the uploads of that time. Called between entries.
    /// </summary>
    public bool TryEnd(KeyValueState state)
    {
        if (!_isSignalApplied) return false;
        var (results, uploads) = _awaited ??= (
            [.. from one in state.Sessions.ToImages() where one.Results.Count > 0 select (one.Id, one.Results[^1].Sequence)],
            [.. state.Uploads.ToImages().Select(static upload => (upload.Session, upload.Id))]);
        if (results.Exists(result => state.Sessions.Find(result.Session)?.Low <= result.Sequence)) return false;
        if (state.Uploads.ToImages().Any(upload => uploads.Contains((upload.Session, upload.Id)))) return false;
        _signalAt = Instant.Never;
        return true;
    }

    /// <summary>Returns the sequence number of a signal that must be proposed now.</summary>
    public long? TakeDueSignal(Instant now)
    {
        if (now < _signalAt) return null;
        (_signalAt, _pause) = (now + _pause, _pause * 2 < PauseMax ? _pause * 2 : PauseMax);
        return _signal;
    }

    /// <summary>Returns true if a signal has been applied since the last call.</summary>
    public bool TakeDemand()
    {
        var isDemanded = _isDemanded;
        _isDemanded = false;
        return isDemanded;
    }

    public void OnInternalResult(long sequence)
    {
        _isDemanded |= sequence < SignalsEnd;
        _isSignalApplied |= sequence == _signal;
    }
}
