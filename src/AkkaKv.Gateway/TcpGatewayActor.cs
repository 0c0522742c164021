using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Gateway.Figures;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>
/// Owns the listening socket and knows every connection: accepts clients up to the limit, looks after their deadlines,
/// tells those who want to know that another server leads, and sends all of them away in good order when the server stops. The
/// connections run on the threads of event loops, beside it.
/// </summary>
public sealed class TcpGatewayActor : ReceiveActor, IWithTimers
{
    private const int Backlog = 1024;

    /// <summary>
    /// The channel to which StackExchange.Redis subscribes on every connection, to learn that another server is the primary now: so these
    /// programs look at once, and not a minute later.
    /// </summary>
    private static ReadOnlySpan<byte> LeaderChannel => "__Booksleeve_MasterChanged"u8;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The other half of the processors is for the replica, the disk and the other servers.</summary>
    private static readonly int ThreadsForThisMachine = Math.Clamp(Environment.ProcessorCount / 2, 1, 8);

    /// <summary>A drain that has seen no leader for so long gives up: longer than a failover takes.</summary>
    private const long LeaderlessMilliseconds = 1000;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly GatewayContext _gateway;
    private readonly Admission _admission;
    private readonly Action<ClientSession, Exception?> _ended;
    private readonly Newcomers _newcomers;
    private ClientLoops? _loops;
    private Socket? _listener;
    private UserList? _users;
    private GatewayMessage _bound = new GatewayMessage.NotBound("not started yet");
    private IActorRef? _drainedTo;
    private ChangeRelay[] _relays = [];
    private ReplicaId? _leader;
    private long _leaderSeen;

    /// <summary>Made by <see cref="Props(GatewaySettings, IReplicaView, IActorRef)"/>.</summary>
    public TcpGatewayActor(GatewaySettings settings, IReplicaView view, IActorRef keyValue)
    {
        _gateway = new GatewayContext(settings, view, keyValue);
        _admission = new Admission(_gateway);
        var self = Self;
        _ended = (session, failure) => self.Tell(new SessionEnded(session.Client.Id, failure), ActorRefs.NoSender);
        _newcomers = new Newcomers(_gateway, (newcomer, caller) => self.Tell(new Greeted(newcomer, caller), ActorRefs.NoSender));
        Receive<Accepted>(OnAccepted);
        Receive<Greeted>(OnGreeted);
        Receive<AcceptFailed>(OnAcceptFailed);
        Receive<SessionEnded>(OnSessionEnded);
        Receive<Sweep>(_ => OnSweep());
        Receive<GatewayMessage.GetBound>(_ => Sender.Tell(_bound));
        Receive<GatewayMessage.Drain>(OnDrain);
        Receive<DrainExpired>(_ => CutAll());
        Receive<LookForLeader>(_ => OnLookForLeader());
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>How to make one.</summary>
    /// <param name="settings">What it is told once.</param>
    /// <param name="view">The replica that reads are served from.</param>
    /// <param name="keyValue">The replica's actor: gets every <see cref="ClientRequest"/> and <see cref="ClientRead"/>.</param>
    public static Props Props(GatewaySettings settings, IReplicaView view, IActorRef keyValue) =>
        Akka.Actor.Props.Create(() => new TcpGatewayActor(settings, view, keyValue));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        try
        {
            _listener = Listen(_gateway.Settings.Endpoint);
            var threads = _gateway.Settings.Threads > 0 ? _gateway.Settings.Threads : ThreadsForThisMachine;
            _loops = new ClientLoops(threads, _gateway.Settings.IsPortable);
            _gateway.Figures.Loops = _loops;
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            // Said to whoever asks: the server decides whether to go on without clients.
            StopAccepting();
            _bound = new GatewayMessage.NotBound($"cannot listen on {_gateway.Settings.Endpoint}: {failure.Message}");
            _log.Error("The gateway cannot listen on {0}: {1}", _gateway.Settings.Endpoint, failure.Message);
            return;
        }

        var endpoint = (IPEndPoint)_listener.LocalEndPoint!;
        _gateway.Port = endpoint.Port;
        _bound = new GatewayMessage.Bound(endpoint);
        Relay(Context.ActorOf(PublicationActor.Props(_gateway), "publications"));
        _ = AcceptAsync(_listener, Self);
        _leader = _gateway.View.Status.Leader;
        _gateway.View.Changes.Add(_gateway.Waiting);
        _gateway.View.Changes.Add(_gateway.AbsentKeys);
        Timers.StartPeriodicTimer(nameof(Sweep), Sweep.Instance, SweepInterval);
        _log.Info("Clients can connect to {0}", endpoint);
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        _gateway.View.Changes.Remove(_gateway.Waiting);
        _gateway.View.Changes.Remove(_gateway.AbsentKeys);
        foreach (var relay in _relays)
            _gateway.View.Changes.Remove(relay);
        _gateway.View.Changes.Audience = null;
        StopAccepting();
        CutAll();
        _loops?.Stop();
    }

    /// <summary>From here on, and before the first client comes, no change is missed.</summary>
    private void Relay(IActorRef publisher)
    {
        _gateway.Notifier = new KeyspaceNotifier(_gateway, publisher);
        _gateway.TrackedKeys = new TrackedKeys(_gateway, publisher);
        _relays = [_gateway.Notifier, _gateway.TrackedKeys];
        foreach (var relay in _relays)
            _gateway.View.Changes.Add(relay);
        _gateway.View.Changes.Audience = new ScriptMessages(_gateway.Channels, publisher);
    }

    private static Socket Listen(IPEndPoint endpoint)
    {
        var listener = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            listener.Bind(endpoint);
            listener.Listen(Backlog);
            return listener;
        }
        catch (SocketException)
        {
            listener.Dispose();
            throw;
        }
    }

    /// <summary>Runs until the listener is closed.</summary>
    private static async Task AcceptAsync(Socket listener, IActorRef self)
    {
        while (true)
        {
            try
            {
                var socket = await listener.AcceptAsync().ConfigureAwait(false);
                self.Tell(new Accepted(socket), ActorRefs.NoSender);
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
            {
                if (listener.SafeHandle.IsClosed)
                    return;

                // Out of file descriptors, or a client that left before it was accepted. Neither ends the service.
                self.Tell(new AcceptFailed(failure.Message), ActorRefs.NoSender);
                await Task.Delay(SweepInterval).ConfigureAwait(false);
            }
        }
    }

    private void OnAccepted(Accepted accepted)
    {
        _gateway.Figures.CountConnection();
        if (_drainedTo is { } asker && asker.Equals(ActorRefs.Nobody))
        {
            accepted.Socket.Dispose(); // Too late.
            return;
        }

        // Who speaks TLS would not understand a refusal before he is greeted.
        var isSecure = _gateway.Settings.Certificate is not null;
        if (!isSecure && _admission.Refusal(EndOf(accepted.Socket)) is { } refusal)
        {
            _gateway.Figures.CountRejection();
            Reject(accepted.Socket, refusal);
            return;
        }

        try
        {
            Prepare(accepted.Socket);
            if (isSecure)
                _newcomers.Add(_loops!.Idlest(), accepted.Socket);
            else
                Serve(_loops!.Idlest(), Caller.By(accepted.Socket));
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            accepted.Socket.Dispose(); // Gone again already.
        }
    }

    private void Prepare(Socket socket)
    {
        socket.NoDelay = true;
        LibC.LimitUnsent(socket);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, _gateway.KeepAliveSeconds > 0);
        if (_gateway.KeepAliveSeconds > 0)
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, _gateway.KeepAliveSeconds);
    }

    private void OnGreeted(Greeted greeted)
    {
        if (!_newcomers.Remove(greeted.Newcomer) || greeted.Caller is null)
            return; // It was sent away, or has left.
        var refusal = _admission.Refusal(greeted.Caller.Remote);
        if (refusal is null && !ActorRefs.Nobody.Equals(_drainedTo))
        {
            Serve(greeted.Newcomer.ClientLoop, greeted.Caller);
            return;
        }

        _gateway.Figures.CountRejection();
        greeted.Newcomer.End(refusal);
    }

    private void Serve(ClientLoop loop, Caller caller)
    {
        var session = new ClientSession(_gateway, loop, caller, _gateway.NextClientId(), _ended);
        _gateway.Sessions[session.Client.Id] = session;
        _admission.Add(session);
        session.Begin();
        if (_drainedTo is not null)
            session.Drain();
    }

    /// <summary>Null when it has left already.</summary>
    private static EndPoint? EndOf(Socket socket)
    {
        try
        {
            return socket.RemoteEndPoint;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static void Reject(Socket socket, string refusal)
    {
        try
        {
            socket.Blocking = false; // A new connection's buffer has room for a line; whoever's has not goes without.
            socket.Send(Encoding.ASCII.GetBytes(refusal));
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // It left before it could be told.
        }
        finally
        {
            socket.Dispose();
        }
    }

    private void OnAcceptFailed(AcceptFailed failed) => _log.Warning("A connection could not be accepted: {0}", failed.Reason);

    private void OnSessionEnded(SessionEnded ended)
    {
        if (_gateway.Sessions.TryRemove(ended.ClientId, out var session))
            _admission.Remove(session);
        if (ended.Failure is not null)
            _log.Error(ended.Failure, "The session of client {0} failed; its connection is closed", ended.ClientId);
        AnswerWhenDrained();
    }

    private void OnSweep()
    {
        var now = EventLoop.Clock;
        _newcomers.EndLate();
        var census = default(Census);
        foreach (var (_, session) in _gateway.Sessions)
        {
            session.CheckDeadlines(now);
            census = census.With(session);
        }

        _gateway.Figures.Census = census;
        _gateway.Figures.TakeSample(now);
        _gateway.ForgetBackup(now);
        if (_users != _gateway.Users)
        {
            _users = _gateway.Users;
            foreach (var session in _gateway.Sessions)
                session.Value.LookAtUsers();
        }

        TellOfAnotherLeader();
    }

    /// <summary>A server that has only now found its leader tells nobody: its clients have seen no other.</summary>
    private void TellOfAnotherLeader()
    {
        var leader = _gateway.View.Status.Leader;
        if (leader is null || leader == _leader)
            return;

        var changed = _leader is not null;
        _leader = leader;
        if (!changed)
            return;
        _gateway.Channels.Publish(ChannelKind.Channel, LeaderChannel, "*"u8); // It names no server: those it reaches then ask all of them.
    }

    private void OnDrain(GatewayMessage.Drain drain)
    {
        _drainedTo = Sender;
        StopAccepting();
        foreach (var session in _gateway.Sessions)
            session.Value.Drain();
        _leaderSeen = EventLoop.Clock;
        Timers.StartSingleTimer(nameof(DrainExpired), DrainExpired.Instance, drain.Within);
        Timers.StartPeriodicTimer(nameof(LookForLeader), LookForLeader.Instance, LookInterval);
        AnswerWhenDrained();
    }

    /// <summary>Without a leader nothing is decided any more: who still waits is told so.</summary>
    private void OnLookForLeader()
    {
        var now = EventLoop.Clock;
        if (_gateway.View.Status.Leader is not null)
            _leaderSeen = now;
        if (now - _leaderSeen < LeaderlessMilliseconds)
            return;
        foreach (var session in _gateway.Sessions)
            session.Value.GiveUp();
    }

    private void AnswerWhenDrained()
    {
        if (_drainedTo is null || !_gateway.Sessions.IsEmpty)
            return;

        _drainedTo.Tell(new GatewayMessage.Drained());
        _drainedTo = ActorRefs.Nobody;
    }

    private void CutAll()
    {
        _newcomers.EndAll();
        foreach (var session in _gateway.Sessions)
            session.Value.Abort();
    }

    private void StopAccepting()
    {
        _listener?.Dispose();
        _listener = null;
    }

    private sealed record Accepted(Socket Socket);

    private sealed record Greeted(Newcomer Newcomer, Caller? Caller);

    private sealed record AcceptFailed(string Reason);

    private sealed record SessionEnded(long ClientId, Exception? Failure);

    private sealed record Sweep
    {
        public static readonly Sweep Instance = new();
    }

    private sealed record LookForLeader
    {
        public static readonly LookForLeader Instance = new();
    }

    private sealed record DrainExpired
    {
        public static readonly DrainExpired Instance = new();
    }
}
