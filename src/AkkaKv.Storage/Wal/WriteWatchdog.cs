namespace AkkaKv.Storage.Wal;

/// <summary>
/// Times the log writer's calls to the disk, and reports slow and hanging ones at a limited rate. A blocked writer cannot report anything,
/// so a timer does. Only a write starts the timer, which leaves an idle server asleep.
/// </summary>
internal sealed class WriteWatchdog : IDisposable
{
    /// <summary>The duration from which an outstanding write is reported. No healthy disk needs this long for a batch.</summary>
    public static readonly TimeSpan HangThreshold = TimeSpan.FromSeconds(1);

    /// <summary>The least time between two reports of slow writes.</summary>
    public static readonly TimeSpan SlowReportInterval = TimeSpan.FromMinutes(1);

    /// <summary>The bounds of the time between two reports of hanging writes, which doubles while one write hangs.</summary>
    private static readonly TimeSpan HangReportIntervalMin = TimeSpan.FromSeconds(10), HangReportIntervalMax = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly Action<DiskReport> _report;
    private readonly ITimer _timer;
    private bool _isTimerSet;

    /// <summary>The start of the outstanding write; null if there is none.</summary>
    private TimeSpan? _writeStart;

    /// <summary>The duration that was last reported for the outstanding write; zero if it has not been reported.</summary>
    private TimeSpan _reportedHang;

    private TimeSpan _hangReportedAt = -HangReportIntervalMax;
    private TimeSpan _slowReportedAt = -SlowReportInterval;
    private TimeSpan _lastSlowAt;

    /// <summary>The slow writes since the last report; null if there was none.</summary>
    private DiskReport.Slow? _unreported;

    /// <summary>True from a report of slow writes until the report of the recovery.</summary>
    private bool _isSlow;

    /// <param name="time">The source of timestamps and of the timer.</param>
    /// <param name="report">Called under a lock, on the writer's thread or the timer's.</param>
    public WriteWatchdog(TimeProvider time, Action<DiskReport> report)
    {
        (_time, _report) = (time, report);
        _timer = time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>How long the outstanding write has lasted; zero if there is none. Readable from any thread.</summary>
    public TimeSpan Outstanding
    {
        get
        {
            lock (_lock) return Now - _writeStart ?? TimeSpan.Zero;
        }
    }

    private TimeSpan Now => _time.GetElapsedTime(0);

    public void BeginWrite()
    {
        lock (_lock)
        {
            _writeStart = Now;
            if (!_isTimerSet) SetTimer(HangThreshold);
        }
    }

    /// <returns>The duration of the write.</returns>
    public TimeSpan EndWrite()
    {
        lock (_lock)
        {
            var now = Now;
            var duration = now - _writeStart!.Value;
            if (_reportedHang > TimeSpan.Zero)
                _report(new DiskReport.Completed(duration));
            else if (duration > LogWriter.SlowSync)
                _unreported = new(1 + (_unreported?.Count ?? 0), _unreported?.Longest > duration ? _unreported.Longest : duration);
            (_writeStart, _reportedHang) = (null, TimeSpan.Zero);
            if (duration > LogWriter.SlowSync) _lastSlowAt = now;
            if (now - _slowReportedAt >= SlowReportInterval) ReportSlowWrites(now);
            return duration;
        }
    }

    public void Dispose() => _timer.Dispose();

    private void ReportSlowWrites(TimeSpan now)
    {
        if (_unreported is { } slow)
        {
            _report(slow);
            (_unreported, _slowReportedAt, _isSlow) = (null, now, true);
        }
        else if (_isSlow && now - _lastSlowAt >= SlowReportInterval)
        {
            _report(new DiskReport.Recovered());
            _isSlow = false;
        }
    }

    private void OnTimer()
    {
        lock (_lock)
        {
            _isTimerSet = false;
            if (_writeStart is not { } start) return;
            var now = Now;
            var duration = now - start;
            var interval = TimeSpan.FromTicks(Math.Clamp(_reportedHang.Ticks, HangReportIntervalMin.Ticks, HangReportIntervalMax.Ticks));
            if (duration >= HangThreshold && now - _hangReportedAt >= interval)
            {
                _report(new DiskReport.Hanging(duration));
                (_reportedHang, _hangReportedAt) = (duration, now);
            }

            SetTimer(duration < HangThreshold ? HangThreshold - duration : HangThreshold);
        }
    }

    private void SetTimer(TimeSpan delay) => _isTimerSet = _timer.Change(delay, Timeout.InfiniteTimeSpan);
}
