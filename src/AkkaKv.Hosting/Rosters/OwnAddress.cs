using System.Collections.Immutable;
using System.Net;

namespace AkkaKv.Hosting;

/// <summary>
/// Combines a member's address in the roster with its entry in <c>akkakv.servers</c>. The roster wins wherever it has a value. The entry
/// supplies the HTTP and Sentinel ports that the roster lacks. Its other settings may have been dropped on purpose, and would redirect
/// working clients, so they apply only to a joining server or to a port that is added. Pure.
/// </summary>
/// <param name="Listed">The address in the roster.</param>
/// <param name="Entry">The configured server with the same id.</param>
/// <param name="Members">All servers of the roster.</param>
internal sealed record OwnAddress(ServerEndpoint Listed, ServerEndpoint Entry, IReadOnlyList<ServerEndpoint> Members)
{
    /// <summary>Whether the server is being added to the cluster, so that no client depends on its listed address.</summary>
    public bool IsJoining { get; init; }

    /// <summary>The ports of the entry that cannot be bound, each with the cause.</summary>
    public ImmutableDictionary<int, string> UnusablePorts { get; init; } = ImmutableDictionary<int, string>.Empty;

    /// <summary>The address with which the server runs.</summary>
    public ServerEndpoint Combined
    {
        get
        {
            // An entry with other ports is that of a former server with this id, which may still hold its ports.
            if (HasOtherPorts) return Listed;
            var server = Listed;
            if (server.SentinelPort == 0 && IsFree(Entry.SentinelPort, server)) server = server with { SentinelPort = Entry.SentinelPort };

            // The hosts in the entry of a server that has moved are those of its previous machine.
            if (!HasOtherHost || Entry.OwnHttpHost is null || IsOnEveryMachine(Entry.OwnHttpHost))
            {
                if (server.HttpPort == 0 && IsFree(Entry.HttpPort, server)) server = server with { HttpPort = Entry.HttpPort };
                var takesHost = IsJoining || server.HttpPort != Listed.HttpPort || Entry.OwnHttpHost == Listed.Host;
                if (takesHost && !UnusablePorts.ContainsKey(Entry.HttpPort))
                    server = server with { OwnHttpHost = server.OwnHttpHost ?? Entry.OwnHttpHost };
            }

            var announcesSentinel = server.AnnounceSentinelPort == 0 && server.SentinelPort == Entry.SentinelPort;
            return HasOtherHost || !(IsJoining || server.SentinelPort != Listed.SentinelPort) ? server : server with
            {
                AnnounceHost = server.AnnounceHost ?? Entry.AnnounceHost,
                AnnounceClientPort = server.AnnounceClientPort == 0 ? Entry.AnnounceClientPort : server.AnnounceClientPort,
                AnnounceSentinelPort = announcesSentinel ? Entry.AnnounceSentinelPort : server.AnnounceSentinelPort,
            };
        }
    }

    /// <summary>Names the settings of the entry that have no effect, and what to do; null if there are none.</summary>
    public string? Conflict => RosterAddress.Differences(Wanted, Combined) is [_, ..] keys
        ? $"akkakv.servers has {RosterAddress.Describe(Wanted, keys)} for server {Listed.Id}, which is ignored because the cluster has "
            + $"{RosterAddress.Describe(Combined, keys)}. {Remedy}"
        : null;

    /// <summary>The entry. A wildcard host agrees with any host in the roster, which cannot have one beside other members.</summary>
    private ServerEndpoint Wanted => ServerEndpoint.IsWildcard(Entry.Host) ? Entry with { Host = Listed.Host } : Entry;

    private bool HasOtherHost => Wanted.Host != Listed.Host;

    private bool HasOtherPorts => Entry.ClusterPort != Listed.ClusterPort || Entry.ClientPort != Listed.ClientPort;

    /// <summary>The command for an entry from before a move would undo that move, and one for an unusable port stop the server.</summary>
    private string Remedy =>
        HasOtherHost || HasOtherPorts || Entry.StreamPort != Listed.StreamPort
            ? "If the server has moved, update the file. To move it, use `akkakv member replace`"
        : !UnusablePorts.IsEmpty
            ? $"{string.Join(". ", UnusablePorts.Values)}. Correct the file, or make the port available and restart the server"
        : "Correct the file, or apply it by running this and restarting the server: "
            + $"{RosterAddress.FormatMoveCommand(Wanted)} --servers {Listed.FormatAddress(Listed.ClientPort)}";

    /// <summary>Returns the address of each server that both lists have.</summary>
    public static IEnumerable<OwnAddress> Of(IReadOnlyList<ServerEndpoint> members, IEnumerable<ServerEndpoint> configured) =>
        from member in members
        join entry in configured on member.Id equals entry.Id
        select new OwnAddress(member, entry, members);

    private static bool IsOnEveryMachine(string host) => host == "localhost" || ServerEndpoint.IsWildcard(host)
        || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private bool IsFree(int port, ServerEndpoint server) => !UnusablePorts.ContainsKey(port)
        && !Members.Where(member => member.Host == server.Host).Append(server).Any(member => member.Ports.Contains(port));
}
