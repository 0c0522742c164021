using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace AkkaKv.Actors;

/// <summary>
/// An Akka.NET scheduler whose thread sleeps until the next timer is due. The default scheduler polls many times per second, and wakes
/// three threads each time.
/// </summary>
/// <remarks>Selected by <c>akka.scheduler.implementation</c>.</remarks>
internal sealed class SleepingScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    private readonly object _gate = new();
    private readonly PriorityQueue<Job, TimeSpan> _jobs = new();
    private readonly Thread _thread;
    private readonly TimeSpan _tick;
    private readonly TimeSpan _shutdownTimeout;
    private bool _hasStopped;

    /// <param name="config">The actor system's configuration.</param>
    /// <param name="log">Receives the failures of timer actions.</param>
    public SleepingScheduler(Config config, ILoggingAdapter log)
        : base(config, log)
    {
        _tick = config.GetTimeSpan("akka.scheduler.tick-duration");
        _shutdownTimeout = config.GetTimeSpan("akka.scheduler.shutdown-timeout");
        _thread = new Thread(Run) { Name = "timers", IsBackground = true };
        _thread.Start();
    }

    /// <inheritdoc/>
    public override TimeSpan MonotonicClock => Now;

    /// <inheritdoc/>
    public override TimeSpan HighResMonotonicClock => Now;

    /// <inheritdoc/>
    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow;

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    /// <summary>Stops the thread and runs all pending timers immediately, because their callers would otherwise wait forever.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _hasStopped = true;
            Monitor.Pulse(_gate);
        }

        if (Thread.CurrentThread != _thread && !_thread.Join(_shutdownTimeout))
        {
            Log.Warning("A timer action is still running after {0}; the remaining timers are discarded", _shutdownTimeout);
            return;
        }

        while (_jobs.TryDequeue(out var job, out _))
            TryRun(job);
    }

    /// <inheritdoc/>
    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Add(new Job(new TellAction(receiver, message, sender), cancelable), delay);

    /// <inheritdoc/>
    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Add(new Job(new TellAction(receiver, message, sender), cancelable) { Interval = interval }, initialDelay);

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        InternalScheduleOnce(delay, new ActionRunnable(action), cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        Add(new Job(action, cancelable), delay);

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable? cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, new ActionRunnable(action), cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable? cancelable) =>
        Add(new Job(action, cancelable) { Interval = interval }, initialDelay);

    private void Add(Job job, TimeSpan delay)
    {
        job.DueAt = Now + delay;
        lock (_gate)
        {
            if (_hasStopped)
                throw new SchedulerException("The scheduler has stopped.");
            _jobs.Enqueue(job, job.DueAt);
            if (_jobs.Peek() == job)
                Monitor.Pulse(_gate);
        }
    }

    private void Run()
    {
        while (WaitForNext() is { } job)
        {
            if (TryRun(job) && job.Interval > TimeSpan.Zero)
                Repeat(job);
        }
    }

    private Job? WaitForNext()
    {
        lock (_gate)
        {
            while (!_hasStopped)
            {
                if (!_jobs.TryPeek(out _, out var time))
                    Monitor.Wait(_gate);
                else if (time - Now is var wait && wait > TimeSpan.Zero)
                    Monitor.Wait(_gate, (int)Math.Min(Math.Ceiling(wait.TotalMilliseconds), int.MaxValue));
                else
                    return _jobs.Dequeue();
            }

            return null;
        }
    }

    /// <summary>Schedules the next run. Runs that were missed during a process pause are skipped.</summary>
    private void Repeat(Job job)
    {
        lock (_gate)
        {
            var now = Now;
            job.DueAt += job.Interval;
            if (job.DueAt < now)
                job.DueAt = now;

            // Align to a tick, so that timers share a wake-up.
            _jobs.Enqueue(job, _tick * Math.Ceiling(job.DueAt / _tick));
        }
    }

    /// <returns>False if the job was cancelled or failed, and must not repeat.</returns>
    private bool TryRun(Job job)
    {
        if (job.Cancellation is { IsCancellationRequested: true })
            return false;

        try
        {
            job.Action.Run();
            return true;
        }
        catch (Exception failure)
        {
            Log.Error(failure, "A timer action failed");
            return false;
        }
    }

    private sealed class Job(IRunnable action, ICancelable? cancellation)
    {
        public IRunnable Action { get; } = action;

        public ICancelable? Cancellation { get; } = cancellation;

        /// <summary>The repeat interval; zero for a one-shot timer.</summary>
        public TimeSpan Interval { get; init; }

        /// <summary>The time of the next run, before alignment.</summary>
        public TimeSpan DueAt { get; set; }
    }

    private sealed class TellAction(ICanTell receiver, object message, IActorRef sender) : IRunnable
    {
        public void Run() => receiver.Tell(message, sender);

        public void Execute() => Run();
    }
}
