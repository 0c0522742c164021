using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Tests;

public sealed class WriteWatchdogTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly List<DiskReport> _reports = [];
    private readonly WriteWatchdog _watchdog;

    public WriteWatchdogTests() => _watchdog = new WriteWatchdog(_time, _reports.Add);

    public void Dispose() => _watchdog.Dispose();

    [Fact]
    public void Fast_writes_are_not_reported_and_leave_no_timer_running()
    {
        for (var i = 0; i < 1000; i++) Write(milliseconds: 5);

        _time.Advance(3_600_000);

        Assert.Empty(_reports);
        Assert.InRange(_time.TimerCalls, 1, 6);
        Assert.Equal(TimeSpan.Zero, _watchdog.Outstanding);
    }

    [Fact]
    public void Hanging_write_is_reported_at_growing_intervals_and_when_it_completes()
    {
        Write(milliseconds: 5);
        _watchdog.BeginWrite();
        _time.Advance(60_000);
        Assert.Equal(TimeSpan.FromMinutes(1), _watchdog.Outstanding);
        Assert.Equal([Hanging(1), Hanging(11), Hanging(22), Hanging(44)], _reports);

        _watchdog.EndWrite();

        Assert.Equal([new DiskReport.Completed(TimeSpan.FromMinutes(1))], _reports.Skip(4));
    }

    [Fact]
    public void Slow_writes_are_summarized_once_a_minute_until_they_are_fast_again()
    {
        Write(milliseconds: 80);
        Write(milliseconds: 300);
        for (var i = 0; i < 597; i++) Write(milliseconds: 100);
        Assert.Equal([Slow(1, 80), Slow(598, 300)], _reports);

        for (var i = 0; i < 20_000; i++) Write(milliseconds: 10);

        Assert.Equal([new DiskReport.Recovered()], _reports.Skip(2));
    }

    [Fact]
    public void Disk_on_which_every_write_hangs_does_not_flood_the_log()
    {
        for (var i = 0; i < 400; i++) Write(milliseconds: 1500);

        Assert.InRange(_reports.OfType<DiskReport.Hanging>().Count(), 30, 60);
        Assert.Equal(_reports.OfType<DiskReport.Hanging>().Count(), _reports.OfType<DiskReport.Completed>().Count());
        Assert.InRange(_reports.OfType<DiskReport.Slow>().Count(), 5, 10);
        Assert.Empty(_reports.OfType<DiskReport.Recovered>());
    }

    private static DiskReport.Hanging Hanging(int seconds) => new(TimeSpan.FromSeconds(seconds));

    private static DiskReport.Slow Slow(int count, int milliseconds) => new(count, TimeSpan.FromMilliseconds(milliseconds));

    private void Write(int milliseconds)
    {
        _watchdog.BeginWrite();
        _time.Advance(milliseconds);
        _watchdog.EndWrite();
    }

    /// <summary>A clock in milliseconds with a single one-shot timer.</summary>
    private sealed class ManualTime : TimeProvider
    {
        private TimerCallback? _callback;
        private long _now;
        private long? _due;

        public int TimerCalls { get; private set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => _now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _callback = callback;
            return new ManualTimer(this);
        }

        public void Advance(int milliseconds)
        {
            var end = _now + milliseconds;
            while (_due is { } due && due <= end)
            {
                (_now, _due) = (due, null);
                TimerCalls++;
                _callback!(null);
            }

            _now = end;
        }

        private sealed class ManualTimer(ManualTime time) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period)
            {
                time._due = time._now + (long)dueTime.TotalMilliseconds;
                return true;
            }

            public void Dispose() => time._due = null;

            public ValueTask DisposeAsync() => ValueTask.CompletedTask;
        }
    }
}
