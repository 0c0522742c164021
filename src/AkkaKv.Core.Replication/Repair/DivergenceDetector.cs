using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// A replica's side of rule R25: retains the checksums of the entries that it applied last, and compares them with the values that a
/// majority has agreed on.
/// </summary>
internal sealed class DivergenceDetector
{
    /// <summary>
    /// The number of retained checksums. A replica that applies more entries than this between a probe and its result, usually two
    /// heartbeats, misses that comparison.
    /// </summary>
    internal const int HistoryMax = 16 * 1024;

    private readonly NumberedRing<StateChecksum> _history = new();

    // Agreed values for entries that are not applied yet. The nearest stays, or a replica that always lags would never reach one.
    private ChecksumSample? _nearest;
    private ChecksumSample? _newest;

    /// <summary>The first difference found in the current state; null if there is none.</summary>
    public ChecksumMismatch? Mismatch { get; private set; }

    /// <summary>The current state has matched an agreed value, and has differed from none.</summary>
    public bool IsConfirmed { get; private set; }

    /// <summary>Starts over with another state.</summary>
    /// <param name="applied">The last entry in that state.</param>
    /// <param name="checksum">Its checksum; null if it has none, or is not loaded yet.</param>
    public void Reset(LogIndex applied, StateChecksum? checksum)
    {
        _history.Restart(0);
        (Mismatch, IsConfirmed) = (null, false);
        OnApplied(applied, checksum);
    }

    /// <summary>Records the checksum after an entry; null below feature level 3.</summary>
    public void OnApplied(LogIndex index, StateChecksum? checksum)
    {
        if (checksum is not { } value) return;
        if (_history.Count == 0) _history.Restart(index.Value);
        Invariant.Holds(_history.Next == index.Value);
        if (_history.Count == HistoryMax) _history.TakeFirst();
        _history.Add(value);
        CompareReached();
    }

    /// <summary>Compares with a value that a majority has reported: now, or when its entry is applied.</summary>
    public void OnAgreed(ChecksumSample agreed)
    {
        if (IsReached(agreed)) Compare(agreed);
        else if (_nearest is null) _nearest = agreed;
        else _newest = agreed;
    }

    /// <summary>See <see cref="ChecksumReport.Sample"/>. A state that is known to be wrong has no vote.</summary>
    public ChecksumSample? VoteOn(LogIndex probe) => Mismatch is null ? SampleAt(LogIndex.Max(probe, new LogIndex(_history.First))) : null;

    private ChecksumSample? SampleAt(LogIndex index) =>
        _history.First <= index.Value && index.Value < _history.Next ? new ChecksumSample(index, _history[index.Value]) : null;

    private bool IsReached(ChecksumSample agreed) => agreed.Index.Value < _history.Next;

    private void CompareReached()
    {
        while (_nearest is { } agreed && IsReached(agreed))
        {
            (_nearest, _newest) = (_newest, null);
            Compare(agreed);
        }
    }

    private void Compare(ChecksumSample agreed)
    {
        if (Mismatch is not null || SampleAt(agreed.Index) is not { } own) return;
        IsConfirmed = own == agreed;
        if (!IsConfirmed) Mismatch = new ChecksumMismatch(agreed.Index, own.Checksum, agreed.Checksum);
    }
}

/// <summary>A replica's checksum differs from the majority's. The states have diverged at this index or before it.</summary>
internal readonly record struct ChecksumMismatch(LogIndex Index, StateChecksum Own, StateChecksum Agreed);
