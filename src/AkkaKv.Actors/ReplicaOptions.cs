using System.Collections.Immutable;
using System.Net;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Actors;

/// <summary>The configuration and dependencies of one server's replica and leader actors.</summary>
internal sealed record ReplicaOptions
{
    /// <summary>The protocol settings, including this server's slot.</summary>
    public required ReplicationSettings Replication { get; init; }

    /// <summary>The Akka.NET addresses of all servers, in slot order.</summary>
    public required ImmutableArray<Address> Servers { get; init; }

    /// <summary>The configured ids of all servers, in slot order, for log lines.</summary>
    public required ImmutableArray<int> ServerIds { get; init; }

    /// <summary>The stream endpoints of all servers, in slot order.</summary>
    public required ImmutableArray<DnsEndPoint> Streams { get; init; }

    /// <summary>The certificate for mutual TLS between servers; null for unauthenticated plain TCP.</summary>
    public PeerCertificate? Certificate { get; init; }

    /// <summary>This server's durable store. The caller owns it, and disposes it after the actors have stopped.</summary>
    public required StoreLoader Store { get; init; }

    /// <summary>The bytes of entries after which a snapshot is due, unless the last snapshot was larger.</summary>
    public required long SnapshotAfter { get; init; }

    public required IClock Clock { get; init; }

    /// <summary>Called on the replication thread while no entry is being applied, so it may reallocate items.</summary>
    public Action<KeyValueState>? BetweenEntries { get; init; }

    /// <summary>The view through which client sessions and the status page read the replica. It outlives the actors.</summary>
    public required ReplicaView View { get; init; }

    /// <summary>
    /// Called when the server cannot continue: its data is damaged, its disk has failed or an invariant is violated (rule R13). The
    /// callback must end the process or the actor system; the actors only stop themselves.
    /// </summary>
    public required Action<Exception> OnFatal { get; init; }
}
