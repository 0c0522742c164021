namespace AkkaKv.Core.Replication;

/// <summary>
/// What one term of a leader leaves to the store, because it needs to know commands or memory limits. To consensus, requests are bytes.
/// </summary>
internal interface ILeaderStore
{
    /// <summary>The requests that are not in an entry yet.</summary>
    IRequestQueue Requests { get; }

    /// <summary>See <see cref="Message.Heartbeat.CommandMemoryBytesMax"/>.</summary>
    long CommandMemoryBytesMax { get; }

    void OnHeartbeatAcknowledged(ReplicaId from, Message.HeartbeatAcknowledged acknowledged);

    void OnReport(ReplicaId from, Message.StoreReport report);

    /// <summary>Returns the message that follows the heartbeat to each replica; null for none.</summary>
    /// <param name="responding">The members that have promised the epoch, and respond.</param>
    Message? Announce(Epoch epoch, ReplicaSet responding);
}

/// <summary>Checks forwarded requests, and packs them into the payloads of entries.</summary>
internal interface IRequestQueue
{
    /// <summary>The cluster's feature level. Commands of a higher level are rejected (rule R22).</summary>
    int Level { get; set; }

    bool IsEmpty { get; }

    /// <summary>The bytes of all queued requests.</summary>
    long Bytes { get; }

    /// <summary>Queues the requests that are not duplicates. Returns false if the bytes are not valid requests.</summary>
    bool TryAdd(ReplicaId from, Message.Forward forward);

    /// <summary>Queues the request that raises the feature level, and accepts the commands of that level behind it.</summary>
    void AddLevel(int level);

    /// <summary>Returns the payload of the next entry: as many requests as fit, and at least one. The caller releases it.</summary>
    ReadOnlyMemory<byte> Take();
}
