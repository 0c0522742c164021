using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Health;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Finds out how much of this server's <see cref="Publications"/> the other servers have received. They are asked only when a client needs
/// to know. A server that is unreachable, or has left a request unanswered for <see cref="GatewaySettings.PeerMessageWait"/>, is not
/// waited for until it answers again. Thread-safe.
/// <code>request: id of the gateway's run i64 | position i64</code>
/// </summary>
internal sealed class Receipts(IReplicaView view, Publications publications, TimeSpan peerMessageWait, HeapTable heap)
{
    /// <summary>The interval at which a waiting client checks again, and at which a request that may have been lost is repeated.</summary>
    public const int RetryMilliseconds = 100;

    private const int RequestBytes = 2 * sizeof(long);

    /// <summary>A read replica that takes longer to acknowledge an entry is distant, such as a standby in another region.</summary>
    private static readonly TimeSpan NearbyMax = TimeSpan.FromMilliseconds(20);

    /// <summary>Receipts are broadcast, so this distinguishes them from those for other servers and for earlier runs.</summary>
    private readonly long _run = Random.Shared.NextInt64();
    private readonly Lock _lock = new();
    private readonly WaitingConnections _waiting = new();

    /// <summary>By ordinal: the position of the last receipt, and the time of the first request since then.</summary>
    private readonly (long Position, long? AskedAt)[] _peers = new (long, long?)[Limits.ReplicasMax];
    private (long Position, long At) _request;
    private long _arrived;

    /// <summary>
    /// Publishers wait while more bytes than this are unacknowledged, so that they send no faster than the other servers receive.
    /// </summary>
    private long PacedBytesMax => Broadcast.QueuedBytesMaxIn(heap) / 8;

    /// <summary>
    /// Messages are refused while more bytes than this are unacknowledged. The rest of the send queue is for concurrent calls of
    /// <see cref="TryBroadcast"/>, and for the publications that are never refused.
    /// </summary>
    private long InFlightBytesMax => Broadcast.QueuedBytesMaxIn(heap) - (2 * PacedBytesMax);

    /// <summary>Returns true if the other servers have received everything up to a <see cref="Publications.Position"/>.</summary>
    /// <param name="connection">Is woken by the next receipt if the result is false; may be null.</param>
    public bool HasArrived(long position, IClientConnection? connection, long now)
    {
        if (position <= Volatile.Read(ref _arrived))
            return true;
        lock (_lock)
        {
            Volatile.Write(ref _arrived, Math.Max(_arrived, Survey(position, now)));
            if (position > _arrived && connection is not null)
                _waiting.Add(connection);
            return position <= _arrived;
        }
    }

    /// <summary>Like <see cref="HasArrived"/>, but does not wait for distant read replicas, which must not delay writes.</summary>
    public bool HasArrivedNearby(long position, IClientConnection? connection, long now)
    {
        if (HasArrived(position, connection, now))
            return true;
        var status = view.Status;
        lock (_lock)
        {
            return status.Peers.All(peer => !peer.Reachable || peer.Id == status.Id || _peers[peer.Id.Ordinal].Position >= position
                || (peer.AckTime > NearbyMax && status.RoleOf(peer.Id) == RosterRole.ReadReplica));
        }
    }

    /// <summary>Returns true if a publisher need not wait. Many may find that at once, so <see cref="TryBroadcast"/> can fail.</summary>
    /// <param name="connection">Is woken by the next receipt if it waits for one; may be null.</param>
    public bool HasRoom(IClientConnection? connection, long now) =>
        HasArrived(publications.Position - PacedBytesMax, connection, now) && !publications.IsFull;

    /// <summary>Queues a message for the other servers. Returns false if they would not get it.</summary>
    public bool TryBroadcast(PublicationKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content, long now)
    {
        // Other threads may add messages between the two steps, so the second checks again, with some slack.
        return HasArrived(publications.Position - InFlightBytesMax, null, now)
            && publications.TryAdd(kind, channel, content, Volatile.Read(ref _arrived) + InFlightBytesMax + PacedBytesMax);
    }

    /// <summary>Answers another server's request.</summary>
    public void OnRequest(ReadOnlySpan<byte> request)
    {
        if (request.Length == RequestBytes)
            publications.TryAdd(PublicationKind.Receipt, [view.Status.Id.Ordinal], request);
    }

    public void OnReceipt(ReadOnlySpan<byte> sender, ReadOnlySpan<byte> request)
    {
        if (sender is not [< Limits.ReplicasMax and var ordinal] || request.Length != RequestBytes
            || BinaryPrimitives.ReadInt64LittleEndian(request) != _run)
        {
            return;
        }

        lock (_lock)
            _peers[ordinal] = (BinaryPrimitives.ReadInt64LittleEndian(request[sizeof(long)..]), null);
        _waiting.WakeAll();
    }

    /// <summary>
    /// Returns the position that all responsive servers have acknowledged, and requests a receipt if any server is behind the wanted
    /// position.
    /// </summary>
    private long Survey(long wanted, long now)
    {
        var status = view.Status;
        var end = publications.Position;
        var isAnyBehind = false;
        if (!view.State.Features.OrdersAllMessages)
            return end; // Earlier releases send no receipts.

        var arrived = end;
        foreach (var peer in status.Peers)
        {
            ref var known = ref _peers[peer.Id.Ordinal];
            if (!peer.Reachable || peer.Id == status.Id)
            {
                known.AskedAt = null;
                continue;
            }

            if (known.Position < wanted)
            {
                known.AskedAt = known.AskedAt ?? now;
                isAnyBehind = true;
            }

            if (known.AskedAt is not { } askedAt || now < Deadline.After(askedAt, peerMessageWait))
                arrived = Math.Min(arrived, known.Position);
        }

        if (isAnyBehind && (wanted > _request.Position || now - _request.At >= RetryMilliseconds))
            Request(end, now);
        return arrived;
    }

    private void Request(long position, long now)
    {
        _request = (position, now);
        Span<byte> request = stackalloc byte[RequestBytes];
        BinaryPrimitives.WriteInt64LittleEndian(request, _run);
        BinaryPrimitives.WriteInt64LittleEndian(request[sizeof(long)..], position);
        publications.TryAdd(PublicationKind.RequestReceipt, default, request);
    }
}
