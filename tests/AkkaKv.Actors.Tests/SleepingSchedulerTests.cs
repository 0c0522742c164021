using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace AkkaKv.Actors.Tests;

public sealed class SleepingSchedulerTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);

    private readonly SleepingScheduler _scheduler = new(
        ConfigurationFactory.ParseString(
            """
            akka.scheduler {
              tick-duration = 10ms
              shutdown-timeout = 5s
            }
            """),
        NoLogger.Instance);

    private readonly BlockingCollection<string> _done = [];

    private IActionScheduler Actions => _scheduler;

    private ITellScheduler Messages => _scheduler;

    public void Dispose()
    {
        _scheduler.Dispose();
        _done.Dispose();
    }

    [Fact]
    public void Timers_fire_in_order_of_their_due_time()
    {
        using var busy = new ManualResetEventSlim();
        Actions.ScheduleOnce(TimeSpan.Zero, busy.Wait);
        Actions.ScheduleOnce(TimeSpan.FromSeconds(1), () => _done.Add("last"));
        Actions.ScheduleOnce(TimeSpan.Zero, () => _done.Add("first"));
        Actions.ScheduleOnce(TimeSpan.FromMilliseconds(500), () => _done.Add("second"));
        busy.Set();

        Assert.Equal(["first", "second", "last"], [Next(), Next(), Next()]);
    }

    [Fact]
    public void Earlier_timer_wakes_the_scheduler_from_a_long_sleep()
    {
        Actions.ScheduleOnce(Never, () => _done.Add("late"));
        Actions.ScheduleOnce(Soon, () => _done.Add("soon"));

        Assert.Equal("soon", Next());
    }

    [Fact]
    public void Repeating_timer_never_fires_early_and_stops_when_cancelled()
    {
        var interval = TimeSpan.FromMilliseconds(15);
        using var cancelable = new Cancelable(Actions);
        var start = Stopwatch.GetTimestamp();
        var runs = 0;
        Actions.ScheduleRepeatedly(interval, interval, () =>
        {
            if (Stopwatch.GetElapsedTime(start) < interval * ++runs)
                _done.Add("early");
            if (runs == 5)
                cancelable.Cancel();
            if (runs >= 5)
                _done.Add($"{runs}");
        }, cancelable);

        Assert.Equal("5", Next());
        Actions.ScheduleOnce(interval * 3, () => _done.Add("nothing more"));
        Assert.Equal("nothing more", Next());
    }

    [Fact]
    public void Failing_action_does_not_affect_other_timers()
    {
        Actions.ScheduleOnce(TimeSpan.Zero, () => throw new InvalidOperationException("It fails."));
        Actions.ScheduleOnce(Soon, () => _done.Add("another"));

        Assert.Equal("another", Next());
    }

    [Fact]
    public void Dispose_runs_pending_timers_and_rejects_new_ones()
    {
        using var cancelled = new Cancelable(Actions);
        Actions.ScheduleOnce(Never, () => _done.Add("waited for"));
        Actions.ScheduleOnce(Never, () => _done.Add("cancelled"), cancelled);
        cancelled.Cancel();

        _scheduler.Dispose();

        Assert.Equal(["waited for"], _done);
        Assert.Throws<SchedulerException>(() => Actions.ScheduleOnce(Never, () => { }));
    }

    [Fact]
    public void Repeating_message_is_delivered_again()
    {
        using var cancelable = new Cancelable(Actions);

        Messages.ScheduleTellRepeatedly(Soon, Soon, new Listener(_done), "tick", ActorRefs.NoSender, cancelable);

        Assert.Equal(["tick", "tick", "tick"], [Next(), Next(), Next()]);
        cancelable.Cancel();
    }

    private string Next() => _done.TryTake(out var next, Timeout) ? next : throw new TimeoutException("No timer fired in time.");

    private sealed class Listener(BlockingCollection<string> received) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "listener";

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => received.Add((string)message);
    }
}
