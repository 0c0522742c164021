using AkkaKv.Core;

namespace AkkaKv.Storage.Salvage;

/// <summary>Finds the entries that provably continue a snapshot, among the records of a log with gaps.</summary>
internal sealed class IntactChain(LogPosition snapshot)
{
    private readonly List<Epoch> _epochs = [];

    /// <summary>True while the log has another entry in the place of the snapshot's last one.</summary>
    private bool _isForeign;

    /// <summary>True if lost records may have replaced the end of the chain.</summary>
    private bool _isUncertain;

    public bool Contains(LogPosition position) =>
        position.Index - snapshot.Index is > 0 and var count && count <= _epochs.Count && _epochs[(int)count - 1] == position.Epoch;

    public void OnGap() => _isUncertain = true;

    public void OnTruncate(LogIndex from)
    {
        if (from <= snapshot.Index) _isForeign = false;
        var kept = (int)Math.Clamp(from - snapshot.Index.Next, 0, _epochs.Count);
        _epochs.RemoveRange(kept, _epochs.Count - kept);
    }

    /// <summary>Another server's snapshot has replaced the log. If it is a later one, it is lost, and the chain ends before it.</summary>
    public void OnRestart(LogPosition position)
    {
        if (position.Index <= snapshot.Index) OnAppend(position);
        else OnGap();
    }

    public void OnAppend(LogPosition position)
    {
        OnTruncate(position.Index);
        _isForeign |= position.Index == snapshot.Index && position != snapshot;
        if (_isForeign || position.Index - snapshot.Index.Next != _epochs.Count || position.Epoch < snapshot.Epoch) return;

        // Two consecutive entries of one epoch belong together, whatever happened between their writes.
        if (_isUncertain && _epochs is [.., var last] && last != position.Epoch) return;
        _epochs.Add(position.Epoch);
        _isUncertain = false;
    }
}
