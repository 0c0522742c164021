using System.Net;

namespace AkkaKv.Hosting;

/// <summary>
/// Combines a member's address in the roster with its entry in <c>akkakv.servers</c>. The roster wins wherever it has a value. The entry
/// supplies the HTTP, Sentinel and announce settings that the roster lacks. Pure.
/// </summary>
/// <param name="Listed">The address in the roster.</param>
/// <param name="Entry">The configured server with the same id.</param>
/// <param name="Members">All servers of the roster.</param>
internal sealed record OwnAddress(ServerEndpoint Listed, ServerEndpoint Entry, IReadOnlyList<ServerEndpoint> Members)
{
    /// <summary>The address with which the server runs.</summary>
    public ServerEndpoint Combined
    {
        get
        {
            // An entry with other ports is that of a former server with this id, which may still hold its ports.
            if (Entry.ClusterPort != Listed.ClusterPort || Entry.ClientPort != Listed.ClientPort) return Listed;
            var server = Listed;
            if (server.SentinelPort == 0 && IsFree(Entry.SentinelPort, server)) server = server with { SentinelPort = Entry.SentinelPort };

            // The hosts in the entry of a server that has moved are those of its previous machine.
            var (hasMoved, hasHttpHost) = (Wanted.Host != Listed.Host, Entry.OwnHttpHost is not null);
            if (!hasMoved || !hasHttpHost || IsOnEveryMachine(Entry.HttpHost))
            {
                if (server.HttpPort == 0 && IsFree(Entry.HttpPort, server)) server = server with { HttpPort = Entry.HttpPort };
                if (server.OwnHttpHost is null && hasHttpHost) server = server with { HttpHost = Entry.HttpHost };
            }

            var announcesSentinel = server.AnnounceSentinelPort == 0 && server.SentinelPort == Entry.SentinelPort;
            return hasMoved ? server : server with
            {
                AnnounceHost = server.AnnounceHost ?? Entry.AnnounceHost,
                AnnounceClientPort = server.AnnounceClientPort == 0 ? Entry.AnnounceClientPort : server.AnnounceClientPort,
                AnnounceSentinelPort = announcesSentinel ? Entry.AnnounceSentinelPort : server.AnnounceSentinelPort,
            };
        }
    }

    /// <summary>Names the settings of the entry that have no effect, and the command that applies them; null if there are none.</summary>
    public string? Conflict => RosterAddress.Differences(Wanted, Combined) is [_, ..] keys
        ? $"akkakv.servers has {RosterAddress.Describe(Wanted, keys)} for server {Listed.Id}, which is ignored because the cluster has "
            + $"{RosterAddress.Describe(Combined, keys)}. Correct the file, or apply it by running this and restarting the server: "
            + $"{RosterAddress.FormatMoveCommand(Wanted)} --servers {Listed.FormatAddress(Listed.ClientPort)}"
        : null;

    /// <summary>The entry. A wildcard host agrees with any host in the roster, which cannot have one beside other members.</summary>
    private ServerEndpoint Wanted => ServerEndpoint.IsWildcard(Entry.Host) ? Entry with { Host = Listed.Host } : Entry;

    /// <summary>Returns the address of each server that both lists have.</summary>
    public static IEnumerable<OwnAddress> Of(IReadOnlyList<ServerEndpoint> members, IEnumerable<ServerEndpoint> configured) =>
        from member in members
        join entry in configured on member.Id equals entry.Id
        select new OwnAddress(member, entry, members);

    private static bool IsOnEveryMachine(string host) => host == "localhost" || ServerEndpoint.IsWildcard(host)
        || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private bool IsFree(int port, ServerEndpoint server) =>
        !Members.Where(member => member.Host == server.Host).Append(server).Any(member => member.Ports.Contains(port));
}
