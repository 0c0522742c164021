using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// Provides actor references to the replica and leader of each server. A remote one is an ordinary <see cref="IActorRef"/> whose messages
/// travel over a dedicated TCP stream. Endpoints come from the roster, so a reference reaches whichever incarnation of the server is
/// running; the protocol discards stale messages.
/// </summary>
/// <remarks>
/// Akka.Remote passes each message through five threads. That is acceptable for gossip, but would dominate the cost of a write.
/// </remarks>
internal sealed class PeerDirectory : IDisposable
{
    private readonly ActorSystem _system;
    private readonly ILoggingAdapter _log;
    private readonly ReplicaId _self;
    private readonly HeapTable _heap;
    private readonly PeerAddresses _addresses;
    private readonly PeerCertificate? _certificate;
    private readonly StreamClaims _claims;
    private readonly IncomingStreams _incoming;
    private readonly MailboxRunQueue _runQueue;

    // Indexed by ordinal.
    private readonly (PeerAddress Address, OutgoingStream Stream)?[] _outgoing = new (PeerAddress, OutgoingStream)?[Limits.ReplicasMax];
    private readonly IActorRef[] _replicas = [.. Enumerable.Repeat(ActorRefs.Nobody, Limits.ReplicasMax)];
    private readonly IActorRef[] _leaders = [.. Enumerable.Repeat(ActorRefs.Nobody, Limits.ReplicasMax)];
    private IActorRef _gateway = ActorRefs.Nobody;

    /// <summary>The bytes of broadcasts that the local gateway has not processed yet.</summary>
    private long _broadcastBytes;

    /// <param name="system">The actor system of the local actors.</param>
    /// <param name="loop">The event loop that owns the streams.</param>
    /// <param name="runQueue">The run queue of the local actors.</param>
    /// <param name="options">The servers' addresses and certificate.</param>
    public PeerDirectory(ActorSystem system, EventLoop loop, MailboxRunQueue runQueue, ReplicaOptions options)
    {
        // The actor system's own logger counts as Akka.NET's, whose warnings the server program filters out.
        (_system, _log, _runQueue) = (system, Logging.GetLogger(system, typeof(PeerDirectory)), runQueue);
        (_self, _addresses, _certificate) = (options.Replication.Self, options.Peers, options.Certificate);
        _heap = options.Replication.Heap;
        _claims =
            new StreamClaims(() => options.View.Status, _addresses, claim => _replicas[_self.Ordinal].Tell(claim, ActorRefs.NoSender));
        _incoming = new IncomingStreams(loop, _self, _addresses, Deliver, _certificate, _log)
        {
            BindHost = options.BindHost,
            Links = options.Links,
            Claims = _claims,
        };
        FollowAddresses();
    }

    /// <summary>
    /// Returns a server's replica or leader. Returns <see cref="ActorRefs.Nobody"/> for a server without a known address, and for a local
    /// actor that is not running.
    /// </summary>
    public IActorRef this[ReplicaId server, Part part] =>
        server.Ordinal < Limits.ReplicasMax ? RefsOf(part)[server.Ordinal] : ActorRefs.Nobody;

    /// <summary>
    /// Replaces the streams of the servers whose address has changed. A stream connects only when it has a message, so a former member is
    /// contacted only to answer it.
    /// </summary>
    public void FollowAddresses()
    {
        for (var ordinal = 0; ordinal < Limits.ReplicasMax; ordinal++)
        {
            var server = new ReplicaId((byte)ordinal);
            var address = _addresses[server];
            if (server == _self || address == _outgoing[ordinal]?.Address)
                continue;

            _incoming.Close(server);
            _outgoing[ordinal]?.Stream.Retire();
            _outgoing[ordinal] = null;
            _replicas[ordinal] = _leaders[ordinal] = ActorRefs.Nobody;
            if (address is not null)
                Add(address);
        }
    }

    /// <summary>Returns what the streams use of <see cref="HeapShare.Log"/>. A broadcast has the same bytes in all of them.</summary>
    /// <param name="applied">The last entry that this server has applied.</param>
    public long QueuedBytesBeside(LogIndex applied)
    {
        var (data, broadcasts) = (0L, 0L);
        foreach (var peer in _outgoing)
        {
            if (peer?.Stream.Outbox is { } outbox)
                (data, broadcasts) = (data + outbox.DataBytesBeside(applied), Math.Max(broadcasts, outbox.BroadcastBytes));
        }

        return data + broadcasts + Volatile.Read(ref _broadcastBytes);
    }

    /// <summary>Registers a local actor, or <see cref="ActorRefs.Nobody"/> when it stops.</summary>
    public void SetLocal(Part part, IActorRef actor) => RefsOf(part)[_self.Ordinal] = actor;

    /// <summary>Handles the messages that relay broadcasts between gateways, which bypass the replication protocol.</summary>
    /// <returns>False for any other message.</returns>
    public bool TryRelayBroadcast(object message, IActorRef sender)
    {
        if (message is SubscribeToBroadcasts)
            _gateway = sender;
        else if (message is Broadcast broadcast)
            SendBroadcast(broadcast);
        else
            return false;
        return true;
    }

    /// <summary>Starts accepting streams from the other servers.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">The port cannot be bound.</exception>
    public void Listen() => _incoming.Listen();

    /// <summary>Closes all streams. Bytes already written to a socket are still delivered.</summary>
    public void Dispose()
    {
        _incoming.Dispose();
        foreach (var peer in _outgoing)
            peer?.Stream.Dispose();
    }

    private void Add(PeerAddress address)
    {
        var (ordinal, provider) = (address.Ordinal.Ordinal, ((ExtendedActorSystem)_system).Provider);
        var stream = new OutgoingStream(_runQueue.Loop, _self, address.Ordinal, address.Stream, _certificate, _log, _heap)
        {
            Claims = _claims,
        };
        var user = new RootActorPath(address.In(_system.Name)) / "user";
        _outgoing[ordinal] = (address, stream);
        _replicas[ordinal] = new RemotePeerRef(user / ActorPaths.ReplicaName, provider, stream, _runQueue, Part.Replica);
        _leaders[ordinal] = new RemotePeerRef(user / ActorPaths.LeaderActorName, provider, stream, _runQueue, Part.Leader);
    }

    private void SendBroadcast(Broadcast broadcast)
    {
        foreach (var member in _addresses.Members)
        {
            if (_outgoing[member.Ordinal.Ordinal]?.Stream is not { } stream)
                continue;
            stream.AddBroadcast(broadcast.Bytes);
            _runQueue.FlushAfterRun(stream);
        }

        broadcast.OnSent();
    }

    private void Deliver(ReplicaId from, Part to, ReadOnlyMemory<byte> message)
    {
        if (to == Part.Gateway)
        {
            DeliverBroadcast(message);
        }
        else if (PeerMessageCodec.Decode(message, from) is { } known)
        {
            known.Message.Retain();
            this[_self, to].Tell(known, ActorRefs.NoSender);
        }
    }

    /// <summary>Drops the broadcast if the gateway is too far behind. A single one is accepted at any size.</summary>
    private void DeliverBroadcast(ReadOnlyMemory<byte> bytes)
    {
        if (_gateway.IsNobody())
            return;
        if (Interlocked.Add(ref _broadcastBytes, bytes.Length) > Broadcast.QueuedBytesMaxIn(_heap) && bytes.Length < _broadcastBytes)
            Interlocked.Add(ref _broadcastBytes, -bytes.Length);
        else
            _gateway.Tell(new Broadcast(bytes, () => Interlocked.Add(ref _broadcastBytes, -bytes.Length)), ActorRefs.NoSender);
    }

    private IActorRef[] RefsOf(Part part) => part == Part.Replica ? _replicas : _leaders;

    /// <summary>A reference to the replica or leader of another server.</summary>
    private sealed class RemotePeerRef(
        ActorPath path, IActorRefProvider provider, OutgoingStream stream, MailboxRunQueue runQueue, Part part)
        : MinimalActorRef
    {
        /// <inheritdoc/>
        public override ActorPath Path => path;

        /// <inheritdoc/>
        public override IActorRefProvider Provider => provider;

        /// <inheritdoc/>
        protected override void TellInternal(object message, IActorRef sender)
        {
            var peerMessage = (PeerMessage)message;
            if (runQueue.Loop.IsCurrent)
                Write(peerMessage);
            else
                runQueue.Add(new PostedWrite(this, peerMessage));
        }

        private void Write(PeerMessage message)
        {
            stream.Add(part, message);
            runQueue.FlushAfterRun(stream);
        }

        /// <summary>Moves a send from another thread to the loop's thread.</summary>
        private sealed class PostedWrite(RemotePeerRef peer, PeerMessage message) : IRunnable
        {
            public void Run() => peer.Write(message);

            public void Execute() => Run();
        }
    }
}

/// <summary>The names of a server's actors.</summary>
internal static class ActorPaths
{
    /// <summary>The name of every server's <see cref="KeyValueActor"/>.</summary>
    public const string ReplicaName = "akkakv-replica";

    /// <summary>The name of every server's <see cref="LeaderActor"/>.</summary>
    public const string LeaderActorName = "akkakv-leader-actor";

    /// <summary>The name of the singleton's manager, and of the <see cref="LeaderSingleton"/> that is its child.</summary>
    public const string LeaderName = "leader";
}
