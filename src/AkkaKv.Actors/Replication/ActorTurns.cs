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
internal sealed class ActorTurns(EventLoop loop, ILoggingAdapter log) : LoopMember(loop)
{
    private const int Waiting = 1;

    /// <summary>The time slice (2 ms) after which the loop polls its sockets again.</summary>
    private static readonly long TicksAtOnce = Stopwatch.Frequency / 500;

    private readonly ConcurrentQueue<IRunnable> _posted = new();
    private readonly Queue<IRunnable> _next = new();
    private readonly List<OutgoingStream> _written = [];
    private bool _isExpected;

    /// <summary>Queues a mailbox run. Thread-safe.</summary>
    public void Add(IRunnable turn)
    {
        if (!Loop.IsCurrent)
        {
            _posted.Enqueue(turn);
            Post(Waiting);
            return;
        }

        _next.Enqueue(turn);
        Expect();
    }

    /// <summary>Marks a stream to be flushed after the current mailbox run. Must be called on the loop's thread.</summary>
    public void FlushAfterwards(OutgoingStream stream)
    {
        if (!_written.Contains(stream))
            _written.Add(stream);
    }

    /// <inheritdoc/>
    public override void OnSignals(int signals) => Expect();

    /// <inheritdoc/>
    public override void OnTimeSlice()
    {
        var start = Stopwatch.GetTimestamp();
        do
        {
            while (_posted.TryDequeue(out var posted))
                _next.Enqueue(posted);
            if (!_next.TryDequeue(out var turn))
            {
                _isExpected = false;
                return;
            }

            turn.Run();
            foreach (var stream in _written)
                stream.Flush();
            _written.Clear();
        }
        while (Stopwatch.GetTimestamp() - start < TicksAtOnce);

        Loop.ScheduleSlice(this);
    }

    /// <inheritdoc/>
    public override void OnFailure(Exception failure)
    {
        log.Error(failure, "A mailbox run on the replication thread failed");
        _isExpected = false;
        Expect();
    }

    private void Expect()
    {
        if (_isExpected)
            return;
        _isExpected = true;
        Loop.ScheduleSlice(this);
    }
}
