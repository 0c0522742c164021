namespace AkkaKv.Actors;

/// <summary>A periodic timer that runs only while a link has requests in flight, so that an idle link wakes no thread.</summary>
internal sealed class RequestTicker(Action tick) : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private readonly Timer _timer = new(_ => tick());
    private int _requests;

    public void OnBegun()
    {
        lock (_lock)
            if (_requests++ == 0) _timer.Change(Interval, Interval);
    }

    public void OnEnded()
    {
        lock (_lock)
            if (--_requests == 0) _timer.Change(Timeout.Infinite, Timeout.Infinite);
    }

    public void Dispose() => _timer.Dispose();
}
