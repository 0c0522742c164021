using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Storage.Wal;

/// <summary>
/// Creates the next segment in advance on a background thread, so that the log writer finds it ready. The work is throttled unless the
/// writer is already waiting. While the disk is full, creation is retried every second.
/// </summary>
internal sealed class BackgroundSegmentSource : ISegmentSource
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Delays the first segment, because zero-filling it would slow down the server's startup.</summary>
    private static readonly TimeSpan StartupDelay = TimeSpan.FromSeconds(3);

    private readonly object _lock = new();
    private readonly SegmentFactory _factory;
    private readonly Thread _thread;
    private bool _isRequested;
    private bool _isWriterWaiting;
    private IFile? _ready;
    private bool _isFull;
    private Exception? _failure;
    private bool _isDisposed;

    public BackgroundSegmentSource(SegmentFactory factory)
    {
        _factory = factory;
        _thread = new Thread(Run) { IsBackground = true, Name = "log segments" };
        _thread.Start();
    }

    public void Prepare()
    {
        lock (_lock)
        {
            Invariant.Holds(_ready is null);
            _isRequested = true;
            _isFull = false;
            Monitor.PulseAll(_lock);
        }
    }

    /// <summary>Returns the next segment, blocking if it is not ready yet.</summary>
    public IFile? Take()
    {
        lock (_lock)
        {
            Invariant.Holds(_isRequested);
            _isWriterWaiting = true;
            Monitor.PulseAll(_lock);
            while (_ready is null && !_isFull && _failure is null && !_isDisposed) Monitor.Wait(_lock);
            _isWriterWaiting = false;
            if (_failure is not null) throw new StorageFailureException(_failure.Message, _failure);

            var file = _ready;
            _ready = null;
            if (file is not null) _isRequested = false;
            return file;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            Monitor.PulseAll(_lock);
        }

        _thread.Join();
        _ready?.Dispose();
        _factory.Dispose();
    }

    private void Run()
    {
        Pause(StartupDelay);
        while (WaitForRequest())
        {
            IFile? file = null;
            Exception? failure = null;
            try
            {
                file = _factory.CreateOrReuse(new IoThrottle(Pause), () => Volatile.Read(ref _isWriterWaiting));
            }
            catch (Exception exception)
            {
                failure = exception; // Rethrown on the writer's thread, which ends the process.
            }

            lock (_lock)
            {
                (_ready, _failure, _isFull) = (file, failure, file is null && failure is null);
                Monitor.PulseAll(_lock);
            }
        }
    }

    /// <summary>Blocks until a segment has to be created.</summary>
    /// <returns>False if the source was disposed.</returns>
    private bool WaitForRequest()
    {
        lock (_lock)
        {
            while (!_isDisposed)
            {
                if (_isFull) TimedWait.While(_lock, RetryInterval, () => _isFull && !_isDisposed);
                if (_isDisposed) break;
                if (_isRequested && _ready is null && _failure is null) return true;
                if (!_isFull) Monitor.Wait(_lock);
            }

            return false;
        }
    }

    private void Pause(TimeSpan time) => TimedWait.While(_lock, time, () => !_isWriterWaiting && !_isDisposed);
}
