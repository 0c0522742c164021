namespace AkkaKv.Core.Replication;

/// <summary>Consecutive positions of a log. Its size depends on the number of epochs, and not on the number of entries.</summary>
internal sealed class LogPositions
{
    /// <summary>The first position of each epoch, in ascending order.</summary>
    private readonly List<LogPosition> _starts = [];

    private LogIndex _last;

    /// <summary>Returns the position of an index that is contained.</summary>
    public LogPosition this[LogIndex index]
    {
        get
        {
            Invariant.Holds(Contains(index));
            var run = _starts.Count - 1;
            while (index < _starts[run].Index) run--;
            return _starts[run] with { Index = index };
        }
    }

    public bool Contains(LogIndex index) => _starts.Count > 0 && _starts[0].Index <= index && index <= _last;

    /// <summary>Adds the position after the last one, or any position if there is none.</summary>
    public void Add(LogPosition position)
    {
        Invariant.Holds(_starts.Count == 0 || position.Index == _last.Next);
        if (_starts.Count == 0 || _starts[^1].Epoch != position.Epoch) _starts.Add(position);
        _last = position.Index;
    }

    /// <summary>Continues the last epoch up to an index.</summary>
    public void ExtendTo(LogIndex last)
    {
        Invariant.Holds(_starts.Count > 0 && last > _last);
        _last = last;
    }

    /// <summary>Removes an index and all later ones.</summary>
    public void TruncateFrom(LogIndex index)
    {
        while (_starts is [.., var start] && index <= start.Index) _starts.RemoveAt(_starts.Count - 1);
        _last = LogIndex.Min(_last, index.Previous);
    }

    public void Clear() => _starts.Clear();
}
