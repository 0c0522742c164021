namespace AkkaKv.Core.State;

/// <summary>
/// Records which commands of the applied log changed nothing: they failed, had no effect, were duplicates (rule R9) or were skipped (rules
/// R18, R21). The log alone does not show that, and the change stream needs it. The record is deterministic and part of the replicated
/// state.
/// </summary>
/// <remarks>
/// Commands are numbered from 0 within their entry. The commands of a transaction are numbered individually after the transaction itself.
/// Only no-ops are stored, as ranges. Beyond <see cref="RangesMax"/> the oldest entries are discarded and <see cref="First"/> advances. The
/// replica's thread is the only writer; readers may be on any thread.
/// </remarks>
internal sealed class Outcomes : IWriteObserver
{
    /// <summary>The limit on the retained size, where a range counts as one and an entry as two. It amounts to about 4 MiB.</summary>
    internal const int RangesMax = 128 * 1024;

    /// <summary>The fewest consecutive entries without a change that count as a pause. Fewer cannot fill the retained log.</summary>
    private const int PauseEntriesMin = 16;

    /// <summary>
    /// The most pauses that are kept. Beyond it, the oldest quarter is discarded; the rest span more entries than
    /// <see cref="RangesMax"/> allows to have no-ops.
    /// </summary>
    private const int PausesMax = 4096;

    private readonly Lock _lock = new();
    private readonly List<CommandRange> _current = [];

    /// <summary>
    /// The last change before each recent pause, and the pause's last entry. Snapshots do not store them, but a snapshot's own last change
    /// and entry count as a pause, because the local log may start after it.
    /// </summary>
    private readonly List<(CommandPosition Before, LogIndex End)> _pauses = [];
    private List<NoOpCommands> _noOps = [];
    private List<LogPosition> _epochs = [];
    private int _retainedSize;
    private LogIndex _first = LogIndex.Zero.Next;
    private CommandPosition _last;

    // The state of the entry that is being applied.
    private int _next;
    private int _lastChange = -1;
    private bool _isOpen;
    private bool _hasChanged;
    private bool _isCut;

    /// <summary>The last command that changed anything.</summary>
    public CommandPosition Last
    {
        get { lock (_lock) return _last; }
    }

    /// <summary>The first entry whose outcomes are known.</summary>
    public LogIndex First
    {
        get { lock (_lock) return _first; }
    }

    /// <summary>
    /// Returns an entry up to which no change follows a command; an earlier entry than the command's if none is known. A reader that has
    /// the command can skip those entries, even if the pause has outlasted the retention of the log or of its outcomes.
    /// </summary>
    public LogIndex UnchangedUpTo(CommandPosition seen)
    {
        lock (_lock)
            return _pauses.FindLast(pause => pause.Before <= seen).End;
    }

    /// <summary>Starts the next command.</summary>
    public void Enter()
    {
        Close();
        _isOpen = true;
        _next++;
    }

    public void OnWrite(int database, Item? old, Item? item) => _hasChanged |= database != Databases.SystemDatabase;

    public void OnReplace(int database) => _hasChanged = true;

    /// <summary>The current entry replaces all data, so the commands up to its end no longer explain the state.</summary>
    public void Cut() => _isCut = true;

    /// <summary>The current position within the entry, for <see cref="RollBack"/>.</summary>
    public OutcomeSavepoint Savepoint => new(_next, _lastChange, _hasChanged);

    /// <summary>Records all commands since a savepoint as no-ops.</summary>
    public void RollBack(OutcomeSavepoint savepoint)
    {
        var next = _next;
        var open = savepoint.Next - 1; // The command that was running at the savepoint is reopened.
        while (_current is [.., var range] && range.End > open)
        {
            _current.RemoveAt(_current.Count - 1);
            if (range.Begin < open) _current.Add(range with { End = open });
        }

        _next = savepoint.Next;
        _lastChange = savepoint.LastChange;
        _hasChanged = savepoint.HasChanged;
        _isOpen = true;
        SkipTo(next);
    }

    /// <summary>Records the commands before number <paramref name="next"/> that have not started as no-ops.</summary>
    public void SkipTo(int next)
    {
        if (next == _next) return;
        Close();
        if (next > _next) AddNoOps(_next, next);
        _next = Math.Max(_next, next);
    }

    /// <summary>The number of the next command.</summary>
    public int Next => _next;

    /// <summary>Completes an entry and publishes its outcomes.</summary>
    public void End(LogPosition position)
    {
        Close();
        var isNewEpoch = _epochs.Count == 0 || _epochs[^1].Epoch != position.Epoch;
        if (_isCut)
        {
            lock (_lock) Restore(position, image: null);
        }
        else if (isNewEpoch || _current.Count > 0 || _lastChange >= 0)
        {
            lock (_lock)
            {
                if (isNewEpoch) _epochs.Add(position);
                if (_lastChange >= 0) SetLast(new CommandPosition(position.Index, _lastChange));
                if (_current.Count > 0) Retain(new NoOpCommands(position.Index, [.. _current]));
            }
        }

        _current.Clear();
        _next = 0;
        _lastChange = -1;
        _isCut = false;
    }

    /// <summary>
    /// Finds the no-ops of an entry that was read from the log. Returns false if the entry is too old, or if the applied log has a
    /// different entry at that index: a truncated entry may briefly remain on disk.
    /// </summary>
    public bool TryFind(LogPosition position, out ReadOnlySpan<CommandRange> noOps)
    {
        noOps = default;
        lock (_lock)
        {
            if (position.Index < _first || EpochOf(position.Index) != position.Epoch) return false;
            var at = _noOps.BinarySearch(new NoOpCommands(position.Index, []));
            if (at >= 0) noOps = _noOps[at].Ranges;
            return true;
        }
    }

    /// <summary>Returns an immutable copy of the current outcomes.</summary>
    public OutcomesImage ToImage() => new(_first, _last, [.. _epochs], [.. _noOps]);

    /// <summary>Restores the outcomes from a snapshot.</summary>
    /// <param name="position">The last entry of the snapshot.</param>
    /// <param name="image">The stored outcomes; null if the snapshot has none.</param>
    public void Restore(LogPosition position, OutcomesImage? image)
    {
        image ??= OutcomesImage.After(position);
        (_first, _last) = (image.First, image.Last);
        _pauses.Clear();
        _pauses.Add((image.Last, position.Index));
        (_epochs, _noOps) = ([.. image.Epochs], [.. image.NoOps]);
        _retainedSize = _noOps.Sum(static entry => entry.Size);
    }

    private void SetLast(CommandPosition change)
    {
        if (change.Index - _last.Index > PauseEntriesMin) _pauses.Add((_last, change.Index.Previous));
        if (_pauses.Count > PausesMax) _pauses.RemoveRange(0, PausesMax / 4);
        _last = change;
    }

    private void Close()
    {
        if (_isOpen && _hasChanged) _lastChange = _next - 1;
        else if (_isOpen) AddNoOps(_next - 1, _next);
        _isOpen = _hasChanged = false;
    }

    private void AddNoOps(int begin, int end)
    {
        if (_current is [.., var range] && range.End == begin) _current[^1] = range with { End = end };
        else _current.Add(new CommandRange(begin, end));
    }

    private void Retain(NoOpCommands entry)
    {
        _noOps.Add(entry);
        _retainedSize += entry.Size;
        if (_retainedSize <= RangesMax || _noOps.Count == 1) return;

        // Discard a quarter at a time, to amortize the cost of shifting the list.
        var count = 0;
        for (; _retainedSize > RangesMax * 3 / 4 && count < _noOps.Count - 1; count++) _retainedSize -= _noOps[count].Size;
        _first = _noOps[count - 1].Index.Next;
        _noOps.RemoveRange(0, count);
        var epochs = _epochs.FindLastIndex(position => position.Index <= _first);
        if (epochs > 0) _epochs.RemoveRange(0, epochs);
    }

    private Epoch? EpochOf(LogIndex index)
    {
        for (var i = _epochs.Count - 1; i >= 0; i--)
            if (_epochs[i].Index <= index) return _epochs[i].Epoch;
        return null;
    }

    internal readonly record struct OutcomeSavepoint(int Next, int LastChange, bool HasChanged);
}

/// <summary>A range of consecutive commands of one entry.</summary>
/// <param name="Begin">The number of the first command.</param>
/// <param name="End">The exclusive end of the range.</param>
internal readonly record struct CommandRange(int Begin, int End);

/// <summary>The commands of an entry that changed nothing.</summary>
internal readonly record struct NoOpCommands(LogIndex Index, CommandRange[] Ranges) : IComparable<NoOpCommands>
{
    public int Size => 2 + Ranges.Length;

    public int CompareTo(NoOpCommands other) => Index.Value.CompareTo(other.Index.Value);
}
