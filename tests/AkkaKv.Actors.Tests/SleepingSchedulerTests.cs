using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace AkkaKv.Actors.Tests;

public sealed class SleepingSchedulerTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);

    private readonly SleepingScheduler _scheduler = new(
        ConfigurationFactory.ParseString(
            """
            akka.scheduler {
              tick-duration = 10ms
              rest-after = 0s
              rest-interval = 1h
              shutdown-timeout = 5s
            }
            """),
        NoLogger.Instance);

    private readonly BlockingCollection<string> _done = [];

    private IActionScheduler Actions => _scheduler;

    private ITellScheduler Mail => _scheduler;

    public void Dispose()
    {
        _scheduler.Dispose();
        _done.Dispose();
    }

    [Fact]
    public void What_is_due_first_is_done_first()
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
    public void An_earlier_time_wakes_it_from_a_long_sleep()
    {
        Actions.ScheduleOnce(Never, () => _done.Add("late"));
        Actions.ScheduleOnce(Soon, () => _done.Add("soon"));

        Assert.Equal("soon", Next());
    }

    [Fact]
    public void What_is_repeated_comes_no_earlier_than_it_should_until_it_is_cancelled()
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
    public void What_fails_does_not_take_the_others_along()
    {
        Actions.ScheduleOnce(TimeSpan.Zero, () => throw new InvalidOperationException("It fails."));
        Actions.ScheduleOnce(Soon, () => _done.Add("another"));

        Assert.Equal("another", Next());
    }

    [Fact]
    public void At_the_end_nobody_waits_for_ever()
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
    public void Akkas_own_actors_rest_until_something_happens_and_no_others()
    {
        Mail.ScheduleTellRepeatedly(Soon, Soon, new Listener("system", _done), "akka", ActorRefs.NoSender);
        Assert.Equal("akka", Next());

        using var cancelable = new Cancelable(Actions);
        Mail.ScheduleTellRepeatedly(Soon, Soon, new Listener("user", _done), "user", ActorRefs.NoSender, cancelable);
        Assert.Equal(["user", "user", "user"], [Next(), Next(), Next()]);
        cancelable.Cancel();

        _scheduler.Stir();
        while (Next() != "akka")
        {
        }
    }

    private string Next() => _done.TryTake(out var next, Patience) ? next : throw new TimeoutException("No timer fired in time.");

    private sealed class Listener(string guardian, BlockingCollection<string> heard) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / guardian / "listener";

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => heard.Add((string)message);
    }
}
