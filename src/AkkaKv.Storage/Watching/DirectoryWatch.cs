using AkkaKv.Core;

namespace AkkaKv.Storage.Watching;

/// <summary>
/// Notices that <see cref="KeptFiles"/> are gone, and has them restored. From that moment until they are back, every call that changes the
/// directory or makes something durable waits here. Thread-safe.
/// </summary>
internal sealed class DirectoryWatch(KeptFiles kept, string root, Action onRestored)
{
    /// <summary>The time between two checks, and so the longest time for which writes to a deleted log are acknowledged.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly object _gate = new();
    private readonly object _pause = new();
    private readonly Lock _checkLock = new();
    private Action<LostFiles?> _report = static _ => { };
    private Thread? _thread;
    private volatile LostFiles? _lost;
    private volatile bool _isStopping;
    private bool _hasStopped;
    private int _calls;
    private long _losses;

    /// <summary>The number of times that files were found to be gone.</summary>
    public long Losses => Volatile.Read(ref _losses);

    /// <summary>Starts the periodic checks.</summary>
    /// <param name="report">Gets each new finding, and null when the files are back. It must return quickly.</param>
    public void Start(Action<LostFiles?> report)
    {
        lock (_checkLock)
        {
            _report = report;
            if (_lost is not null) report(_lost);
        }

        _thread = new Thread(Run) { IsBackground = true, Name = "directory watch" };
        _thread.Start();
    }

    /// <summary>Makes a last check. If the files stay lost, the waiting calls and all later ones fail, so that their threads end.</summary>
    public void Stop()
    {
        lock (_pause)
        {
            _isStopping = true;
            Monitor.Pulse(_pause);
        }

        _thread?.Join();
        Check();
        lock (_gate)
        {
            _hasStopped = true;
            Monitor.PulseAll(_gate);
        }
    }

    /// <summary>Looks at the directory, and restores it if needed and possible. The caller must not be inside a call.</summary>
    public void Check()
    {
        lock (_checkLock)
        {
            if (_lost is { IsFinal: true }) return;
            if (_lost is null)
            {
                if (TryFindLost() is not { } name) return;
                Interlocked.Increment(ref _losses);
                Set(new($"files such as {name} have been deleted from its data directory {root}, or moved or changed"));
            }

            lock (_gate)
                while (_calls > 0) Monitor.Wait(_gate);
            Set(Restore());
        }
    }

    /// <summary>Blocks while files are lost.</summary>
    /// <exception cref="StorageFailureException">They are lost, and nothing checks for their return.</exception>
    public void AwaitFiles()
    {
        if (_lost is null) return;
        lock (_gate)
        {
            while (_lost is { } lost)
            {
                if (_hasStopped || (_thread is null && lost.NeedsOperator)) throw new StorageFailureException(lost.Cause);
                Monitor.Wait(_gate);
            }
        }
    }

    /// <summary>Begins a call, which lasts until the result is disposed. Nothing is restored meanwhile.</summary>
    public Call Enter()
    {
        lock (_gate)
        {
            AwaitFiles();
            _calls++;
            return new Call(this);
        }
    }

    private void Exit()
    {
        lock (_gate)
            if (--_calls == 0 && _lost is not null) Monitor.PulseAll(_gate);
    }

    private void Run()
    {
        while (true)
        {
            TimedWait.While(_pause, Interval, () => !_isStopping);
            if (_isStopping) return;
            try
            {
                Check();
            }
            catch (OutOfMemoryException)
            {
                // An exception would end the process of an application that embeds the server. The next check may succeed.
            }
        }
    }

    /// <summary>A directory that cannot be read, as when descriptors are short, has not lost anything for that.</summary>
    private string? TryFindLost()
    {
        try
        {
            return kept.FindLost();
        }
        catch (Exception failure) when (failure is StorageFailureException or StorageRefusedException)
        {
            return null;
        }
    }

    private LostFiles? Restore()
    {
        try
        {
            // Whatever has deleted the files may still be at work.
            do
                if (kept.TryRestore() is { } obstacle) return obstacle;
            while (kept.FindLost() is not null);
            onRestored();
            return null;
        }
        catch (Exception failure) when (failure is StorageFailureException or StorageRefusedException)
        {
            return new($"it has lost files, and cannot write them again ({failure.Message})", "Correct that, or move the files back.");
        }
    }

    private void Set(LostFiles? lost)
    {
        if (lost == _lost) return;
        lock (_gate)
        {
            _lost = lost;
            Monitor.PulseAll(_gate);
        }

        _report(lost);
    }

    public readonly ref struct Call(DirectoryWatch watch)
    {
        public void Dispose() => watch.Exit();
    }
}
