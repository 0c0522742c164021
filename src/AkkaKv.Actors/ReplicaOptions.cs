using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Actors;

/// <summary>The configuration and dependencies of one server's replica and leader actors.</summary>
internal sealed record ReplicaOptions
{
    /// <summary>The protocol settings, including this server's ordinal.</summary>
    public required ReplicationSettings Replication { get; init; }

    /// <summary>The addresses of all servers, which the replica keeps up to date.</summary>
    public required PeerAddresses Peers { get; init; }

    /// <summary>The host that the stream port binds; null for this server's host in <see cref="Peers"/>.</summary>
    public string? BindHost { get; init; }

    /// <summary>The address with which this server runs, in the roster's form. It may have more than the roster does yet.</summary>
    public string? OwnAddress { get; init; }

    /// <summary>Called on the replication thread with each newly committed roster.</summary>
    public Action<Roster>? OnRosterCommitted { get; init; }

    /// <summary>Called on the thread pool when this server has been removed (rule M10). The callback must shut the server down.</summary>
    public Action? OnRemoved { get; init; }

    /// <summary>The certificate for mutual TLS between servers; null for unauthenticated plain TCP.</summary>
    public PeerCertificate? Certificate { get; init; }

    /// <summary>Takes over the connections from other shards; null for a server that cannot be part of a deployment.</summary>
    public IncomingLinks? Links { get; init; }

    /// <summary>This server's durable storage. The caller owns it, and disposes it after the actors have stopped.</summary>
    public required StorageLoader Storage { get; init; }

    /// <summary>The bytes of entries after which a snapshot is due, unless it would write much more.</summary>
    public required long SnapshotAfter { get; init; }

    /// <summary>The time from a start or a scrub until the next scrub.</summary>
    public TimeSpan ScrubInterval { get; init; } = TimeSpan.FromDays(1);

    public required IClock Clock { get; init; }

    /// <summary>Called on the replication thread while no entry is being applied, so it may reallocate items.</summary>
    public Action<KeyValueState>? BetweenEntries { get; init; }

    /// <summary>The view through which client sessions and the status page read the replica. It outlives the actors.</summary>
    public required ReplicaView View { get; init; }

    /// <summary>
    /// Called when the server cannot continue: its data is damaged, its disk has failed, its heap has run out or an invariant is violated
    /// (rule R13). The callback may run on any thread. It must end the process or the actor system; the actors only stop themselves.
    /// </summary>
    public required Action<Exception> OnFatal { get; init; }
}
