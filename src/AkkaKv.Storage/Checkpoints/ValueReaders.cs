using AkkaKv.Core.State;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// The threads that read cold values. They block, which would starve the thread pool. A thread ends when it has been idle for a while.
/// </summary>
internal sealed class ValueReaders : IValueReaders
{
    /// <summary>More reads at once are no faster on an SSD, and delay the log's fdatasync.</summary>
    private const int ThreadsMax = 16;

    private static readonly TimeSpan IdleTimeMax = TimeSpan.FromSeconds(10);

    private readonly object _monitor = new();
    private readonly Queue<Action> _forLog = new();
    private readonly Queue<Action> _forReads = new();
    private int _threads;
    private int _idle;
    private bool _isWaking;

    public void Start(Action work, bool isForLog)
    {
        lock (_monitor)
        {
            (isForLog ? _forLog : _forReads).Enqueue(work);
            WakeIfNeeded();
            if (_forLog.Count + _forReads.Count <= _idle || _threads == ThreadsMax) return;
            _threads++;
        }

        new Thread(Run) { IsBackground = true, Name = "akkakv-values" }.UnsafeStart();
    }

    /// <summary>One thread is woken at a time, and it wakes the next. An event loop then pays for fewer wake-ups.</summary>
    private void WakeIfNeeded()
    {
        if (_isWaking || _idle == 0 || _forLog.Count + _forReads.Count == 0) return;
        _isWaking = true;
        Monitor.Pulse(_monitor);
    }

    private void Run()
    {
        while (TryRunNext())
        {
            // Each piece of work has its own frame, so that an idle thread keeps no values alive.
        }
    }

    private bool TryRunNext()
    {
        Action? work;
        lock (_monitor)
        {
            for (var mayWait = true; !_forLog.TryDequeue(out work) && !_forReads.TryDequeue(out work) && mayWait; _idle--)
            {
                _idle++;
                mayWait = Monitor.Wait(_monitor, IdleTimeMax);
                _isWaking = false;
            }

            if (work is null) _threads--;
            WakeIfNeeded();
        }

        work?.Invoke();
        return work is not null;
    }
}
