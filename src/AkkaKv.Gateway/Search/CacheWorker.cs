using Akka.Event;

namespace AkkaKv.Gateway.Search;

/// <summary>
/// Runs a thread that maintains a cache. The thread exists only while there is something to maintain, and its failure does not stop the
/// server. The gateway's actor calls the public methods.
/// </summary>
/// <param name="failureText">What the log says after <see cref="Work"/> has thrown.</param>
internal abstract class CacheWorker(string threadName, CacheDirectory? files, ILoggingAdapter log, string failureText)
{
    protected static readonly TimeSpan IdlePause = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan FailurePause = TimeSpan.FromMinutes(1);

    private readonly object _pause = new();
    private volatile bool _isStopped;
    private Thread? _thread;
    private bool _hasLookedForFiles;

    protected bool IsStopped => _isStopped;

    /// <summary>True if the thread must be started.</summary>
    protected abstract bool HasWork { get; }

    /// <summary>Starts the thread if it is needed.</summary>
    public void Check()
    {
        var mayHaveFiles = !_hasLookedForFiles && files is not null;
        if (_thread?.IsAlive == true || !(mayHaveFiles || HasWork))
            return;
        _hasLookedForFiles = true;
        _thread = new Thread(Run) { Name = threadName, IsBackground = true, Priority = ThreadPriority.BelowNormal };
        _thread.Start();
    }

    /// <summary>Waits for the thread, which must not touch a file once the data directory is unlocked.</summary>
    public void Stop()
    {
        lock (_pause)
        {
            _isStopped = true;
            Monitor.Pulse(_pause);
        }

        files?.Close();
        _thread?.Join();
    }

    /// <summary>Works for a while, and returns how long to pause; null to end the thread.</summary>
    protected abstract TimeSpan? Work();

    /// <summary>Cleans up after <see cref="Work"/> has thrown. The heap may be exhausted, so it must allocate nothing.</summary>
    protected abstract void OnFailed();

    private void Pause(TimeSpan time)
    {
        lock (_pause)
        {
            if (!_isStopped)
                Monitor.Wait(_pause, time);
        }
    }

    private void Run()
    {
        Exception? failure = null;
        while (!_isStopped)
        {
            try
            {
                if (failure is not null)
                {
                    log.Error(failure, failureText);
                    failure = null;
                    Pause(FailurePause);
                    continue;
                }

                if (Work() is not { } pause)
                    return;
                Pause(pause);
            }
            catch (Exception thrown)
            {
                OnFailed();
                failure = thrown;
                Pause(IdlePause);
            }
        }
    }
}
