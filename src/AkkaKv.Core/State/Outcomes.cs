namespace AkkaKv.Core.State;

/// <summary>
/// What became of the commands in the applied log, as far as that cannot be read off the log itself: which of them changed nothing, because
/// they failed, found nothing to do, had been executed before (rule R9) or were not at all (R18, R21). Whoever reads the log later, to tell
/// others what has changed, has it from here. It follows from the log alone, so it is part of the replicated state.
/// </summary>
/// <remarks>
/// Commands are numbered within their entry, from 0. Those in a transaction come behind it, each with a number of its own. Only what was
/// idle is kept, in runs; when that is more than <see cref="RunsMax"/>, the oldest is forgotten, and with it what came before. One writer,
/// the replica's thread; the readers may be on any.
/// </remarks>
internal sealed class Outcomes
{
    /// <summary>Runs and entries, together: 4 MiB.</summary>
    internal const int RunsMax = 128 * 1024;

    private readonly Lock _lock = new();
    private readonly List<CommandRange> _current = [];
    private List<NoOpCommands> _noOps = [];
    private List<LogPosition> _epochs = [];
    private int _retainedSize;
    private LogIndex _first = LogIndex.Zero.Next;
    private CommandPosition _last;
    private (LogIndex After, CommandPosition Last) _start;

    // Of the entry that is being applied.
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

    /// <summary>
    /// The last entry of the snapshot that this server began with, and the last change up to there: this server's log may begin behind it.
    /// </summary>
    public (LogIndex After, CommandPosition Last) Start
    {
        get { lock (_lock) return _start; }
    }

    /// <summary>The first entry of which it is known.</summary>
    public LogIndex First
    {
        get { lock (_lock) return _first; }
    }

    /// <summary>The next command begins.</summary>
    public void Enter()
    {
        Close();
        _isOpen = true;
        _next++;
    }

    /// <summary>The command changes something.</summary>
    public void RecordChange() => _hasChanged = true;

    /// <summary>The current entry replaces all data, so the commands up to its end no longer explain the state.</summary>
    public void Cut() => _isCut = true;

    /// <summary>Where the entry is, for <see cref="RollBack"/>.</summary>
    public OutcomeSavepoint Savepoint => new(_next, _lastChange, _hasChanged);

    /// <summary>What happened since a mark did not: it is idle up to here.</summary>
    public void RollBack(OutcomeSavepoint savepoint)
    {
        var next = _next;
        var open = savepoint.Next - 1; // The command that was under way has gone on since.
        while (_current is [.., var run] && run.End > open)
        {
            _current.RemoveAt(_current.Count - 1);
            if (run.Begin < open) _current.Add(run with { End = open });
        }

        (_next, _lastChange, _hasChanged, _isOpen) = (savepoint.Next, savepoint.LastChange, savepoint.HasChanged, true);
        SkipTo(next);
    }

    /// <summary>The commands up to this number are not executed.</summary>
    public void SkipTo(int next)
    {
        if (next == _next) return;
        Close();
        if (next > _next) AddNoOps(_next, next);
        _next = Math.Max(_next, next);
    }

    /// <summary>The number that the next command will have.</summary>
    public int Next => _next;

    /// <summary>The entry was applied.</summary>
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
                if (_lastChange >= 0) _last = new CommandPosition(position.Index, _lastChange);
                if (_current.Count > 0) Retain(new NoOpCommands(position.Index, [.. _current]));
            }
        }

        _current.Clear();
        (_next, _lastChange, _isCut) = (0, -1, false);
    }

    /// <summary>
    /// What was idle in an entry that was read from the log. False if the applied log has another one in its place, or none: an entry that
    /// is undone may stay on the disk for a moment.
    /// </summary>
    public bool TryFind(LogPosition position, out ReadOnlySpan<CommandRange> noOps)
    {
        noOps = default;
        lock (_lock)
        {
            if (position.Index < _first || EpochOf(position.Index) != position.Epoch) return false;
            var at = _noOps.BinarySearch(new NoOpCommands(position.Index, []));
            if (at >= 0) noOps = _noOps[at].Runs;
            return true;
        }
    }

    /// <summary>As it is now.</summary>
    public OutcomesImage ToImage() => new(_first, _last, [.. _epochs], [.. _noOps]);

    /// <summary>Makes it what a snapshot says.</summary>
    /// <param name="position">The last entry that the snapshot has.</param>
    /// <param name="image">Null if it says nothing.</param>
    public void Restore(LogPosition position, OutcomesImage? image)
    {
        image ??= new OutcomesImage(position.Index.Next, new CommandPosition(position.Index, int.MaxValue), [position], []);
        (_first, _last, _start) = (image.First, image.Last, (position.Index, image.Last));
        (_epochs, _noOps) = ([.. image.Epochs], [.. image.NoOps]);
        _retainedSize = _noOps.Sum(static entry => entry.Size);
    }

    private void Close()
    {
        if (_isOpen && _hasChanged) _lastChange = _next - 1;
        else if (_isOpen) AddNoOps(_next - 1, _next);
        _isOpen = _hasChanged = false;
    }

    private void AddNoOps(int begin, int end)
    {
        if (_current is [.., var run] && run.End == begin) _current[^1] = run with { End = end };
        else _current.Add(new CommandRange(begin, end));
    }

    private void Retain(NoOpCommands entry)
    {
        _noOps.Add(entry);
        _retainedSize += entry.Size;
        if (_retainedSize <= RunsMax || _noOps.Count == 1) return;

        // A quarter at a time, so that it costs little for each.
        var count = 0;
        for (; _retainedSize > RunsMax * 3 / 4 && count < _noOps.Count - 1; count++) _retainedSize -= _noOps[count].Size;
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

/// <summary>A command of the log that has changed something.</summary>
/// <param name="Index">Its entry.</param>
/// <param name="Number">Its number there.</param>
internal readonly record struct CommandPosition(LogIndex Index, int Number);

/// <summary>Commands of one entry that follow each other.</summary>
/// <param name="Begin">Number of the first.</param>
/// <param name="End">One more than that of the last.</param>
internal readonly record struct CommandRange(int Begin, int End);

/// <summary>The commands of an entry that changed nothing.</summary>
internal readonly record struct NoOpCommands(LogIndex Index, CommandRange[] Runs) : IComparable<NoOpCommands>
{
    public int Size => 2 + Runs.Length;

    public int CompareTo(NoOpCommands other) => Index.Value.CompareTo(other.Index.Value);
}
