using System.Collections.Immutable;
using System.Net;
using Akka.Actor;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>Where the other servers reach a server.</summary>
internal sealed record PeerAddress(ReplicaId Ordinal, int Id, string Host, int ClusterPort, int StreamPort)
{
    /// <summary>The port at which a server that has lost its data can join this one.</summary>
    public int ClientPort { get; init; }

    public DnsEndPoint Stream => new(Host, StreamPort);

    /// <summary>Returns the Akka.NET address. The actor system has the same name on every server.</summary>
    public Address In(string system) => new("akka.tcp", system, UriHost, ClusterPort);

    /// <summary>The host as Akka.NET has it in the addresses that it parses.</summary>
    private string UriHost => new UriBuilder("tcp", Host).Uri.Host;
}

/// <summary>The addresses in the newest roster. The replica updates them, and any thread may read them.</summary>
/// <param name="roster">The roster with which the server starts.</param>
/// <param name="parse">Returns a member's address; null if it is invalid, which makes that server unreachable.</param>
internal sealed class PeerAddresses(Roster roster, Func<RosterMember, PeerAddress?> parse)
{
    private volatile Parsed _current = new(roster, parse);

    /// <summary>The newest roster, which may be uncommitted.</summary>
    public Roster Roster => _current.Roster;

    /// <summary>The members that have a valid address, sorted by ordinal.</summary>
    public ImmutableArray<PeerAddress> Members => _current.Members;

    /// <summary>Returns the address of the member or former member with an ordinal, or null. Any ordinal may be passed.</summary>
    public PeerAddress? this[ReplicaId ordinal] => _current.ByOrdinal.GetValueOrDefault(ordinal);

    public void Update(Roster newest) => _current = new Parsed(newest, parse);

    private sealed class Parsed
    {
        public Parsed(Roster roster, Func<RosterMember, PeerAddress?> parse)
        {
            Roster = roster;
            Members = [.. roster.Members.Select(parse).OfType<PeerAddress>()];
            ByOrdinal = Members.Concat(roster.Former.Select(parse).OfType<PeerAddress>()).ToDictionary(static peer => peer.Ordinal);
        }

        public Roster Roster { get; }

        public ImmutableArray<PeerAddress> Members { get; }

        public Dictionary<ReplicaId, PeerAddress> ByOrdinal { get; }
    }
}
