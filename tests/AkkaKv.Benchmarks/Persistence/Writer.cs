using System.Diagnostics;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Persistence;

namespace AkkaKv.Benchmarks.Persistence;

/// <summary>A persistent actor that writes events one request after another.</summary>
internal sealed class Writer : ReceivePersistentActor
{
    private static readonly byte[] Event = RandomNumberGenerator.GetBytes(100);

    private IActorRef _requester = ActorRefs.Nobody;
    private long _start;
    private long _events;

    public Writer(string persistenceId)
    {
        PersistenceId = persistenceId;
        Recover<byte[]>(_ => _events++);
        Command<Run>(run =>
        {
            (_requester, _start) = (Sender, Stopwatch.GetTimestamp());
            Continue(run);
        });
    }

    public override string PersistenceId { get; }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => _requester.Tell(new Status.Failure(cause));

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) =>
        OnPersistFailure(cause, @event, sequenceNr);

    private void Continue(Run run)
    {
        if (Stopwatch.GetElapsedTime(_start) >= run.Duration)
        {
            _requester.Tell(_events);
            return;
        }

        var target = _events + run.EventsPerWrite;
        PersistAll(Enumerable.Repeat(Event, run.EventsPerWrite), _ =>
        {
            if (++_events == target)
                Continue(run);
        });
    }

    /// <summary>Asks the actor to write for a time, and to reply with the number of all events that it has written or recovered.</summary>
    public sealed record Run(int EventsPerWrite, TimeSpan Duration);
}
