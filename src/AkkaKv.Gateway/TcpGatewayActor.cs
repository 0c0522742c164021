using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Connections;
using AkkaKv.Gateway.Health;
using AkkaKv.Gateway.InProcess;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>
/// Owns the listening sockets and tracks every connection. The actor accepts clients up to the limit, checks their deadlines, announces
/// leader changes to subscribers, and drains the connections when the server stops. The connections themselves run on event loop threads.
/// </summary>
internal sealed class TcpGatewayActor : ReceiveActor, IWithTimers
{
    private const int ListenBacklog = 1024;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The default number of event loops. Half of the CPUs are left for the replica, the disk and replication traffic.</summary>
    private static readonly int ThreadsForThisMachine = Math.Clamp(Environment.ProcessorCount / 2, 1, 8);

    /// <summary>A drain fails the pending requests after this long without a leader, which is longer than a failover takes.</summary>
    private const long LeaderlessMilliseconds = 1000;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly GatewayContext _gateway;
    private readonly AdmissionControl _admission;
    private readonly Action<ClientConnection, Exception?> _onConnectionEnded;
    private readonly Dictionary<long, ClientConnection> _connections = [];
    private readonly PendingHandshakes _handshakes;
    private readonly List<Socket> _listeners = [];
    private readonly InProcessClients _inProcess;
    private readonly PrimaryAnnouncer _primaries;
    private readonly PublisherAddress _publisher = new();
    private readonly MemorySweeper _memory;
    private readonly AccessSweeper _access;
    private readonly ConditionLog _conditions;
    private ClientLoopGroup? _loops;
    private GatewayMessage _bound = new GatewayMessage.NotBound("not started yet");
    private IActorRef? _drainRequester;
    private bool _isDrained;
    private IChangeListener[] _changeListeners = [];
    private long _leaderSeenAt;

    /// <summary>
    /// Creates the actor. Use <see cref="Props(GatewaySettings, IReplicaView, IActorRef)"/> instead of calling this directly.
    /// </summary>
    public TcpGatewayActor(GatewaySettings settings, IReplicaView view, IActorRef keyValue)
    {
        _gateway = new GatewayContext(settings, view, keyValue, _publisher, _log);
        _memory = new MemorySweeper(_gateway.View, _gateway.ClientMemory, _gateway.SlowLog, _gateway.TrackedKeys, _gateway.Search);
        _access = new AccessSweeper(_gateway.Settings, _gateway.View, _gateway.UsersMonitor);
        _conditions = new ConditionLog(view, status => ClusterCondition.SeenBy(status, _gateway), _log);
        settings.Heap.EvictClients = _memory.Sweep;
        _admission = new AdmissionControl(_gateway.Clients, _gateway.ClientMemory, _gateway.Runtime, settings.MaxClientsPerAddress);
        _primaries = new PrimaryAnnouncer(view, _gateway.Topology, _gateway.Channels);
        var self = Self;
        _onConnectionEnded = (connection, failure) => self.Tell(new ConnectionEnded(connection.Client, failure), ActorRefs.NoSender);
        _handshakes = new PendingHandshakes(
            settings, _gateway.ClientMemory,
            (handshake, client) => self.Tell(new HandshakeCompleted(handshake, client), ActorRefs.NoSender));
        _inProcess = new InProcessClients(_gateway.Clients, CreateConnection);
        Receive<Accepted>(OnAccepted);
        Receive<Rejected>(_ => OnRejected());
        Receive<GatewayMessage.Connect>(OnConnect);
        Receive<HandshakeCompleted>(OnHandshakeCompleted);
        Receive<AcceptFailed>(OnAcceptFailed);
        Receive<ConnectionEnded>(OnConnectionEnded);
        Receive<SweepTick>(_ => OnSweep());
        Receive<GatewayMessage.GetBound>(_ => Sender.Tell(_bound));
        Receive<GatewayMessage.Drain>(OnDrain);
        Receive<DrainExpired>(_ => AbortAll());
        Receive<CheckLeader>(_ => OnCheckLeader());
        Receive<RefreshSentinel>(_ => OnRefreshSentinel());
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Returns the props of a gateway actor.</summary>
    /// <param name="settings">The startup settings.</param>
    /// <param name="view">The replica that reads are served from.</param>
    /// <param name="keyValue">The replica's actor, which receives every <see cref="ClientRequest"/> and <see cref="ClientRead"/>.</param>
    public static Props Props(GatewaySettings settings, IReplicaView view, IActorRef keyValue) =>
        Akka.Actor.Props.Create(() => new TcpGatewayActor(settings, view, keyValue));

    /// <inheritdoc/>
    protected override void PreRestart(Exception reason, object message)
    {
        if (reason is OutOfMemoryException)
            _gateway.Settings.OnOutOfMemory?.Invoke(reason);
        base.PreRestart(reason, message);
    }

    /// <inheritdoc/>
    protected override void PreStart()
    {
        IPEndPoint endpoint;
        try
        {
            endpoint = Listen(_gateway.Settings.Endpoint);
            var sentinel = _gateway.Settings.SentinelEndpoint;
            _gateway.Sentinel.Endpoint = sentinel is null ? null : Listen(sentinel);
            var threads = _gateway.Settings.Threads > 0 ? _gateway.Settings.Threads : ThreadsForThisMachine;
            _loops = new ClientLoopGroup(threads, _gateway.Settings.IsPortable, _gateway.Settings.Time);
            foreach (var loop in _loops.All)
                loop.OnOutOfMemory = _gateway.Settings.OnOutOfMemory;
            _gateway.Statistics.Loops = _loops;
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            // The failure is reported through GetBound; the server decides whether to continue without a gateway.
            StopAccepting();
            _bound = new GatewayMessage.NotBound(failure.Message);
            _log.Error("The gateway has not started: {0}", failure.Message);
            return;
        }

        _gateway.Run.Port = endpoint.Port;
        _bound = new GatewayMessage.Bound(endpoint);
        _publisher.Actor = Context.ActorOf(PublicationActor.Props(_gateway), "publications");
        AddChangeListeners();
        foreach (var listener in _listeners)
            _ = AcceptAsync(listener, isSecure: _gateway.Settings.Certificate is not null, Self);
        Timers.StartPeriodicTimer(nameof(SweepTick), new SweepTick(), SweepInterval);
        _gateway.Search.Sweep(_gateway.Settings.Now); // Saved indexes must be found before their builds have got far.
        _log.Info("Clients can connect to {0}", endpoint);
        if (_gateway.Sentinel is { Endpoint: { } sentinelEndpoint })
            _log.Info("Sentinel clients can look up '{0}' at {1}", _gateway.Settings.SentinelName, sentinelEndpoint);
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        foreach (var listener in _changeListeners)
            _gateway.View.Changes.Remove(listener);
        _gateway.View.Changes.Subscribers = null;
        StopAccepting();
        AbortAll();
        _inProcess.AbortAll();
        _gateway.Definitions.Dispose();
        _loops?.Stop();
        _gateway.Search.Stop();
    }

    /// <summary>Registers the change listeners. This runs before the first client is accepted, so no change is missed.</summary>
    private void AddChangeListeners()
    {
        _changeListeners = [_gateway.Notifier, _gateway.TrackedKeys, _gateway.BlockedClients, _gateway.AbsentKeys, _gateway.ShardChannels];
        foreach (var listener in _changeListeners)
            _gateway.View.Changes.Add(listener);
        _gateway.View.Changes.Subscribers = _gateway.ScriptMessages;
    }

    /// <summary>Opens a listening socket, and returns the endpoint that it is bound to.</summary>
    private IPEndPoint Listen(IPEndPoint endpoint)
    {
        try
        {
            var listener = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            _listeners.Add(listener);
            if (_gateway.Settings.IsDualStack)
                listener.DualMode = true;
            listener.Bind(endpoint);
            listener.Listen(ListenBacklog);
            return (IPEndPoint)listener.LocalEndPoint!;
        }
        catch (SocketException failure)
        {
            throw new IOException($"cannot listen on {endpoint}: {failure.Message}", failure);
        }
    }

    /// <summary>Accepts connections until the listener is closed.</summary>
    private static async Task AcceptAsync(Socket listener, bool isSecure, IActorRef self)
    {
        while (true)
        {
            try
            {
                var socket = await listener.AcceptAsync().ConfigureAwait(false);
                if (OpenFileLimit.IsReserved(socket))
                {
                    Reject(socket, isSecure ? "" : AdmissionControl.TooManyClients);
                    self.Tell(new Rejected(), ActorRefs.NoSender);
                    continue;
                }

                self.Tell(new Accepted(socket), ActorRefs.NoSender);
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
            {
                if (listener.SafeHandle.IsClosed)
                    return;

                // The process is out of file descriptors, or a client disconnected before it was accepted. Neither is fatal.
                self.Tell(new AcceptFailed(failure.Message), ActorRefs.NoSender);
                await Task.Delay(SweepInterval).ConfigureAwait(false);
            }
        }
    }

    private void OnAccepted(Accepted accepted)
    {
        _gateway.Statistics.CountConnection();
        if (_isDrained)
        {
            accepted.Socket.Dispose();
            return;
        }

        // A TLS client can only be sent a rejection after its handshake.
        var isSecure = _gateway.Settings.Certificate is not null;
        if (!isSecure && _admission.CheckLimits(RemoteEndPointOf(accepted.Socket)) is { } rejection)
        {
            _gateway.Statistics.CountRejection();
            Reject(accepted.Socket, rejection);
            return;
        }

        try
        {
            Prepare(accepted.Socket);
            if (isSecure)
                _handshakes.Add(_loops!.LeastLoaded(), accepted.Socket, _gateway.Clients.RemoteCount);
            else
                Serve(_loops!.LeastLoaded(), IncomingClient.FromSocket(accepted.Socket));
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            accepted.Socket.Dispose(); // The client has already disconnected.
        }
    }

    private void OnRejected()
    {
        _gateway.Statistics.CountConnection();
        _gateway.Statistics.CountRejection();
    }

    private void OnConnect(GatewayMessage.Connect connect)
    {
        if (_loops is not null)
            _inProcess.Add(_loops.LeastLoaded(), connect.Transport);
        Sender.Tell(_bound);
    }

    private void Prepare(Socket socket)
    {
        socket.NoDelay = true;
        NativeSocket.LimitUnsent(socket);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, _gateway.Runtime.KeepAliveSeconds > 0);
        if (_gateway.Runtime.KeepAliveSeconds > 0)
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, _gateway.Runtime.KeepAliveSeconds);
    }

    private void OnHandshakeCompleted(HandshakeCompleted completed)
    {
        if (!_handshakes.Remove(completed.Handshake) || completed.Client is null)
            return; // The handshake was closed or has failed.
        var rejection = _admission.CheckLimits(completed.Client.Remote);
        if (rejection is null && !_isDrained)
        {
            Serve(completed.Handshake.ClientLoop, completed.Client);
            return;
        }

        _gateway.Statistics.CountRejection();
        completed.Handshake.End(rejection);
    }

    private ClientConnection CreateConnection(ClientLoop loop, IncomingClient client) => new(_gateway, loop, client, _onConnectionEnded);

    private void Serve(ClientLoop loop, IncomingClient client)
    {
        var connection = CreateConnection(loop, client);
        _connections[connection.Client.Id] = connection;
        _gateway.Clients.Add(connection.Client);
        _admission.Add(connection.Client);
        connection.Begin();
        if (_drainRequester is not null)
            connection.Signal(ClientSignals.Drain);
    }

    /// <summary>Returns the remote endpoint; null if the client has already disconnected.</summary>
    private static EndPoint? RemoteEndPointOf(Socket socket)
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

    private static void Reject(Socket socket, string rejection)
    {
        try
        {
            socket.Blocking = false; // Best effort: a new connection's send buffer normally fits one line.
            socket.Send(Encoding.ASCII.GetBytes(rejection));
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The client disconnected before the error was sent.
        }
        finally
        {
            socket.Dispose();
        }
    }

    private void OnAcceptFailed(AcceptFailed failed) => _log.Warning("A connection could not be accepted: {0}", failed.Reason);

    private void OnConnectionEnded(ConnectionEnded ended)
    {
        var client = ended.Client;
        _connections.Remove(client.Id);
        _inProcess.Remove(client.Id);
        _gateway.Clients.Remove(client);
        _admission.Remove(client);
        if (client.DropReason is { } reason)
            _log.Warning("Client {0} at {1} was disconnected: {2}", client.Id, client.Address, reason);
        if (ended.Failure is not null)
            _log.Error(ended.Failure, "The session of client {0} failed; its connection is closed", client.Id);
        ReplyIfDrained();
    }

    private void OnSweep()
    {
        var now = _gateway.Settings.Now;
        _handshakes.EndExpired();
        _inProcess.Sweep(now);
        _gateway.Search.Sweep(now);
        var summary = default(ClientSummary);
        foreach (var connection in _connections.Values)
        {
            connection.Sweep(now);
            summary = summary.With(connection.Client);
        }

        _memory.Sweep();
        _gateway.Statistics.Clients = summary;
        _gateway.Statistics.TakeSample(now);
        _gateway.Backups.Expire(now);
        _gateway.ShardChannels.Check();
        if (_gateway.CrossShardMessages.TakeDroppedCount() is > 0 and var dropped)
            _log.Warning("{0} messages to or from other shards missed some servers, because this shard is overloaded", dropped);
        _access.Sweep(_connections.Values.Select(static connection => connection.Client), now);
        _conditions.Check(now);
        _primaries.Check();
        OnRefreshSentinel();
    }

    /// <summary>Between sweeps, the status is polled only while a client waits for Sentinel events, so an idle server sleeps.</summary>
    private void OnRefreshSentinel()
    {
        if (_gateway.Sentinel is not { IsInUse: true } sentinel)
            return;
        sentinel.Multiplexers.Check(sentinel.Refresh(), _gateway.Settings.Now);
        if (!sentinel.Channels.IsEmpty)
            Timers.StartSingleTimer(nameof(RefreshSentinel), new RefreshSentinel(), LeaderCheckInterval);
    }

    private void OnDrain(GatewayMessage.Drain drain)
    {
        _drainRequester = Sender;
        _isDrained = false;
        StopAccepting();
        SignalAll(ClientSignals.Drain);
        _leaderSeenAt = _gateway.Settings.Now;
        Timers.StartSingleTimer(nameof(DrainExpired), new DrainExpired(), drain.Within);
        Timers.StartPeriodicTimer(nameof(CheckLeader), new CheckLeader(), LeaderCheckInterval);
        ReplyIfDrained();
    }

    /// <summary>Fails the pending requests of a drain if there is no leader, because nothing can commit without one.</summary>
    private void OnCheckLeader()
    {
        var now = _gateway.Settings.Now;
        if (_gateway.View.Status.Leader is not null)
            _leaderSeenAt = now;
        if (now - _leaderSeenAt < LeaderlessMilliseconds)
            return;
        foreach (var connection in _connections.Values)
            connection.GiveUp();
    }

    private void ReplyIfDrained()
    {
        if (_drainRequester is null || _isDrained || _connections.Count > 0)
            return;

        _drainRequester.Tell(new GatewayMessage.Drained());
        _isDrained = true;
    }

    private void AbortAll()
    {
        _handshakes.EndAll();
        SignalAll(ClientSignals.Abort);
    }

    private void SignalAll(ClientSignals signal)
    {
        foreach (var connection in _connections.Values)
            connection.Signal(signal);
    }

    private void StopAccepting()
    {
        foreach (var listener in _listeners)
            listener.Dispose();
        _listeners.Clear();
    }

    private sealed record Accepted(Socket Socket);

    private sealed record Rejected;

    private sealed record HandshakeCompleted(PendingHandshake Handshake, IncomingClient? Client);

    private sealed record AcceptFailed(string Reason);

    private sealed record ConnectionEnded(ClientState Client, Exception? Failure);

    /// <summary>Makes the actor check all deadlines.</summary>
    internal sealed record SweepTick;

    private sealed record CheckLeader;

    private sealed record RefreshSentinel;

    private sealed record DrainExpired;
}
