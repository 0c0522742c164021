using System.Collections.Immutable;
using Akka.Actor;

namespace AkkaKv.Actors;

/// <summary>The settings of <see cref="DowningActor"/>.</summary>
/// <param name="Servers">The Akka.NET addresses of all configured servers, including this one.</param>
/// <param name="DownAfter">How long a server may be unreachable before it is downed.</param>
internal sealed record DowningSettings(ImmutableArray<Address> Servers, TimeSpan DownAfter)
{
    /// <summary>The size of a majority of the configured servers.</summary>
    public int Majority => (Servers.Length / 2) + 1;

    /// <summary>The configured ids in the order of <see cref="Servers"/>, for log lines; empty if they are unknown.</summary>
    public ImmutableArray<int> ServerIds { get; init; } = [];

    /// <summary>Returns a member's name for the start of a log line, such as "Server 2 (10.0.0.2:4051)".</summary>
    public string Describe(Address member)
    {
        var slot = Servers.IndexOf(member);
        var name = slot >= 0 && slot < ServerIds.Length ? $"Server {ServerIds[slot]}" : "A member";
        return $"{name} ({member.Host}:{member.Port})";
    }

    /// <summary>
    /// Returns whether a server that sees all configured servers except the given ones may down others. A minority must not, because the
    /// other side of the partition may still be serving.
    /// </summary>
    public bool MayDown(IReadOnlySet<Address> notSeen) => Servers.Count(server => !notSeen.Contains(server)) >= Majority;
}
