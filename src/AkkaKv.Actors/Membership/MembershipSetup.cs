using System.Collections.Immutable;
using Akka.Actor;
using Akka.Actor.Setup;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>The settings of the membership actors, passed through the setup of their actor system.</summary>
internal sealed class MembershipSetup : Setup
{
    /// <summary>The Akka.NET addresses of all servers, in slot order. Their actor system name is a placeholder.</summary>
    public required ImmutableArray<Address> Servers { get; init; }

    /// <summary>The configured ids of all servers, in slot order, for log lines.</summary>
    public required ImmutableArray<int> ServerIds { get; init; }

    /// <summary>This server's slot.</summary>
    public required ReplicaId Self { get; init; }

    /// <summary>How long a member must be silent before it is downed.</summary>
    public required TimeSpan DownAfter { get; init; }

    /// <summary>Returns the status of this server's replica, or null until the replica has been recovered.</summary>
    public required Func<ReplicaStatus?> ReadStatus { get; init; }

    /// <summary>Returns the addresses of all servers, in slot order.</summary>
    public ImmutableArray<Address> AddressesIn(ActorSystem system) => [.. Servers.Select(server => server.WithSystem(system.Name))];
}
