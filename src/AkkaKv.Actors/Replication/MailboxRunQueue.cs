using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Dispatch;
using Akka.Event;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// Runs actor mailboxes on an event loop's thread. After each mailbox run it flushes the streams that the run wrote to, so that all
/// messages for one server are sent together.
/// </summary>
internal sealed class MailboxRunQueue(EventLoop loop, ILoggingAdapter log) : LoopMember(loop)
{
    private const int WorkPosted = 1;

    /// <summary>The time slice (2 ms) after which the loop polls its sockets again.</summary>
    private static readonly long TimeSliceTicks = Stopwatch.Frequency / 500;

    private readonly ConcurrentQueue<IRunnable> _posted = new();
    private readonly Queue<IRunnable> _next = new();
    private readonly List<OutgoingStream> _written = [];
    private readonly Queue<Action> _afterRun = new();
    private bool _isScheduled;

    /// <summary>Queues a mailbox run. Thread-safe.</summary>
    public void Add(IRunnable run)
    {
        if (!Loop.IsCurrent)
        {
            _posted.Enqueue(run);
            Post(WorkPosted);
            return;
        }

        _next.Enqueue(run);
        Schedule();
    }

    /// <summary>Calls an action when the current mailbox run ends, before the streams are flushed. Only for the running actor.</summary>
    public void CallAfterRun(Action action) => _afterRun.Enqueue(action);

    /// <summary>Marks a stream to be flushed after the current mailbox run. Must be called on the loop's thread.</summary>
    public void FlushAfterRun(OutgoingStream stream)
    {
        if (!_written.Contains(stream))
            _written.Add(stream);
    }

    /// <inheritdoc/>
    public override void OnSignals(int signals) => Schedule();

    /// <inheritdoc/>
    public override void OnTimeSlice()
    {
        var start = Stopwatch.GetTimestamp();
        do
        {
            while (_posted.TryDequeue(out var posted))
                _next.Enqueue(posted);
            if (!_next.TryDequeue(out var run))
            {
                _isScheduled = false;
                return;
            }

            run.Run();
            while (_afterRun.TryDequeue(out var action))
                action();
            foreach (var stream in _written)
                stream.Flush();
            _written.Clear();
        }
        while (Stopwatch.GetTimestamp() - start < TimeSliceTicks);

        Loop.ScheduleSlice(this);
    }

    /// <inheritdoc/>
    public override void OnFailure(Exception failure)
    {
        log.Error(failure, "A mailbox run on the replication thread failed");
        _isScheduled = false;
        Schedule();
    }

    private void Schedule()
    {
        if (_isScheduled)
            return;
        _isScheduled = true;
        Loop.ScheduleSlice(this);
    }
}
