using System.Collections.Immutable;
using Akka.Actor;
using Akka.Actor.Setup;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>The settings of the membership actors, passed through the setup of their actor system.</summary>
internal sealed class MembershipSetup : Setup
{
    /// <summary>The addresses of the current servers.</summary>
    public required PeerAddresses Peers { get; init; }

    /// <summary>This server's ordinal.</summary>
    public required ReplicaId Self { get; init; }

    /// <summary>How long a member must be silent before it is downed.</summary>
    public required TimeSpan DownAfter { get; init; }

    /// <summary>Returns the status of this server's replica, or null until the replica has been recovered.</summary>
    public required Func<ReplicaStatus?> ReadStatus { get; init; }

    /// <summary>Returns the Akka.NET addresses of the other current servers, sorted by ordinal.</summary>
    public ImmutableArray<Address> OthersIn(ActorSystem system) =>
        [.. Peers.Members.Where(server => server.Ordinal != Self).Select(server => server.In(system.Name))];
}
