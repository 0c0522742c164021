using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using Akka.Dispatch;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Polling;
using AkkaKv.TestSupport;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>A server reduced to its streams: what it is told to say it says, and what it hears it keeps.</summary>
internal sealed class StreamServer : IDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly BlockingCollection<int> _heard = [];
    private readonly StreamLoop _loop;
    private readonly ActorTurns _turns;
    private readonly OutgoingStream[] _outgoing;
    private int _calls;
    private volatile int _worked;
    private volatile int _called;

    /// <param name="slot">Which of the places is its own; it listens there from the beginning.</param>
    /// <param name="places">See <see cref="Places"/>.</param>
    /// <param name="certificate">For servers that speak TLS.</param>
    public StreamServer(int slot, ImmutableArray<DnsEndPoint> places, PeerCertificate? certificate = null)
    {
        Id = new ReplicaId((byte)slot);
        _loop = new StreamLoop(this);
        _turns = new ActorTurns(_loop, Log);
        _outgoing = [.. places.Select((place, to) => new OutgoingStream(_loop, Id, new ReplicaId((byte)to), place, certificate, Log))];
        Incoming = new IncomingStreams(
            _loop, Id, places, (from, _, message) => OnHeard(Mail.NumberOf(PeerMessageCodec.Decode(message, from)!)), certificate, Log);
        Do(Incoming.Listen);
    }

    public ReplicaId Id { get; }

    /// <summary>What an operator reads.</summary>
    public LinesLog Log { get; } = new();

    /// <summary>How often it has worked since it was told to.</summary>
    public int Turns => _worked;

    /// <summary>Messages that wait for <see cref="Hear"/>.</summary>
    public int Heard => _heard.Count;

    private IncomingStreams Incoming { get; }

    /// <summary>So many places on loopback where nobody listens yet.</summary>
    public static ImmutableArray<DnsEndPoint> Places(int count) =>
        [.. FreePorts.Take(count).Select(port => new DnsEndPoint("127.0.0.1", port))];

    /// <summary>Says something to another server, in one turn.</summary>
    public void Say(int to, params PeerMessage[] messages) => Post(() =>
    {
        foreach (var message in messages)
            _outgoing[to].Add(Part.Replica, message);
        _turns.FlushAfterwards(_outgoing[to]);
    });

    /// <summary>The number of the next message that it hears, besides calls.</summary>
    public int Hear()
    {
        Assert.True(_heard.TryTake(out var number, Patience), "Nothing was heard.");
        return number;
    }

    /// <summary>Calls another server until that hears it: mail is lost while a stream comes about.</summary>
    public void Reach(StreamServer other)
    {
        _calls++;
        CallUntil(other.Id.Slot, () => other._called == -_calls);
    }

    /// <summary>Calls another server again and again, as servers do.</summary>
    public void CallUntil(int to, Func<bool> condition)
    {
        var end = Environment.TickCount64 + (long)Patience.TotalMilliseconds;
        while (!condition())
        {
            Assert.True(Environment.TickCount64 < end, "It did not come about.");
            Say(to, Mail.Small(Id, -_calls));
            Thread.Sleep(1);
        }
    }

    /// <summary>From now on it works all the time, and looks at its streams in between: so it reads some 50 MB/s.</summary>
    public void Work(TimeSpan turn) => Post(() =>
    {
        Thread.Sleep(turn);
        _worked++;
        Work(turn);
    });

    /// <summary>Does something on its thread, and waits until it is done.</summary>
    public void Do(Action action)
    {
        var done = new TaskCompletionSource();
        Post(() =>
        {
            try
            {
                action();
                done.SetResult();
            }
            catch (Exception failure)
            {
                done.SetException(failure);
            }
        });
        Assert.True(done.Task.Wait(Patience), "The server is busy.");
    }

    /// <summary>Does something on its thread. Until it is done, the server is frozen.</summary>
    public void Post(Action action) => _turns.Add(new ActionRunnable(action));

    public void Dispose() => Assert.True(_loop.Stop(Patience));

    private void OnHeard(int number)
    {
        if (number > 0)
            _heard.Add(number);
        else
            _called = number;
    }

    private sealed class StreamLoop(StreamServer server) : EventLoop("streams")
    {
        protected override void OnStopped()
        {
            server.Incoming.Dispose();
            foreach (var stream in server._outgoing)
                stream.Dispose();
        }
    }
}
