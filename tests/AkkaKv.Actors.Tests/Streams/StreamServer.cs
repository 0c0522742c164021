using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Runtime.CompilerServices;
using Akka.Dispatch;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Polling;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>A server reduced to its streams. It sends what the test requests and records what it receives.</summary>
internal sealed class StreamServer : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly BlockingCollection<int> _received = [];
    private readonly StreamLoop _loop;
    private readonly MailboxRunQueue _turns;
    private readonly OutgoingStream[] _outgoing;
    private int _pings;
    private volatile int _worked;
    private volatile int _lastPing;

    /// <param name="ordinal">The index of its own endpoint, at which it starts listening.</param>
    /// <param name="endpoints">See <see cref="CreateEndpoints"/>.</param>
    /// <param name="certificate">The certificate for mutual TLS, or null.</param>
    /// <param name="links">Takes over the connections from other shards, or null.</param>
    /// <param name="claims">Makes and receives claims, or null.</param>
    public StreamServer(
        int ordinal, ImmutableArray<DnsEndPoint> endpoints, PeerCertificate? certificate = null, IncomingLinks? links = null,
        StreamClaims? claims = null)
    {
        Id = new ReplicaId((byte)ordinal);
        _loop = new StreamLoop(this);
        _turns = new MailboxRunQueue(_loop, Log);
        _outgoing =
        [
            .. endpoints.Select((endpoint, to) =>
                new OutgoingStream(_loop, Id, new ReplicaId((byte)to), endpoint, certificate, Log, new HeapTable()) { Claims = claims }),
        ];
        Incoming = new IncomingStreams(
            _loop, Id, LoopbackPeers.Of(endpoints.Length, streamPort: to => endpoints[to].Port),
            (from, _, message) => OnReceived(from, message), certificate, Log)
        { Links = links, Claims = claims };
        Do(Incoming.Listen);
    }

    public ReplicaId Id { get; }

    public RecordingLog Log { get; } = new();

    /// <summary>The number of steps completed since <see cref="KeepBusy"/> was called.</summary>
    public int WorkSteps => _worked;

    /// <summary>The number of messages waiting for <see cref="Receive"/>.</summary>
    public int ReceivedCount => _received.Count;

    /// <summary>The bytes of the last message, excluding pings. They are not retained.</summary>
    public ReadOnlyMemory<byte> LastReceived { get; private set; }

    private IncomingStreams Incoming { get; }

    /// <summary>Returns unused loopback endpoints.</summary>
    public static ImmutableArray<DnsEndPoint> CreateEndpoints(int count) =>
        [.. FreePorts.Take(count).Select(port => new DnsEndPoint("127.0.0.1", port))];

    /// <summary>Returns how many connections to another server have failed since one was last open.</summary>
    public int FailedAttemptsTo(int to) => Volatile.Read(ref AttemptsOf(_outgoing[to]));

    /// <summary>Sends messages to another server with a single flush.</summary>
    public void Send(int to, params PeerMessage[] messages) => Post(() =>
    {
        foreach (var message in messages)
            _outgoing[to].Add(Part.Replica, message);
        _turns.FlushAfterRun(_outgoing[to]);
    });

    /// <summary>Returns the number of the next received message, excluding pings.</summary>
    public int Receive()
    {
        Assert.True(_received.TryTake(out var number, Timeout), "No message arrived in time.");
        return number;
    }

    /// <summary>Pings another server until it receives a ping. Messages are lost while a stream is connecting.</summary>
    public void AwaitConnection(StreamServer other)
    {
        _pings++;
        PingUntil(other.Id.Ordinal, () => other._lastPing == -_pings);
    }

    /// <summary>Pings another server repeatedly until a condition holds.</summary>
    public void PingUntil(int to, Func<bool> condition)
    {
        var end = Environment.TickCount64 + (long)Timeout.TotalMilliseconds;
        while (!condition())
        {
            Assert.True(Environment.TickCount64 < end, "Timed out waiting for the condition.");
            Send(to, NumberedMessages.Small(Id, -_pings));
            Thread.Sleep(1);
        }
    }

    /// <summary>Keeps the server's thread busy between polls, which limits reading to about 50 MB/s.</summary>
    public void KeepBusy(TimeSpan turn) => Post(() =>
    {
        Thread.Sleep(turn);
        _worked++;
        KeepBusy(turn);
    });

    /// <summary>Runs an action on the server's thread and waits for it.</summary>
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
        Assert.True(done.Task.Wait(Timeout), "The server did not run the action in time.");
    }

    /// <summary>Queues an action on the server's thread. The server is frozen while the action runs.</summary>
    public void Post(Action action) => _turns.Add(new ActionRunnable(action));

    public void Dispose() => Assert.True(_loop.Stop(Timeout));

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_attempts")]
    private static extern ref int AttemptsOf(OutgoingStream stream);

    private void OnReceived(ReplicaId from, ReadOnlyMemory<byte> message)
    {
        var number = NumberedMessages.NumberOf(PeerMessageCodec.Decode(message, from)!);
        if (number <= 0)
        {
            _lastPing = number;
            return;
        }

        LastReceived = message;
        _received.Add(number);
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
