using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Health;
using AkkaKv.Gateway.Members;
using AkkaKv.Hosting;

namespace AkkaKv.Server.Commands.Members;

/// <summary>Describes a <see cref="MemberListing"/> to an operator.</summary>
internal static class MemberText
{
    private static readonly string[] Headers =
        ["id", "role", "host", "client", "cluster", "stream", "http", "sentinel", "condition", "lag", "behind"];

    public static string FormatTable(MemberListing listing) =>
        new TextTable([Headers, .. listing.Members.Select(member => FormatRow(member, listing))]).ToString();

    /// <summary>Returns a sentence that names the voters and the read replicas.</summary>
    public static string Summarize(MemberListing listing)
    {
        var voters = Ids(listing.Members.Where(static member => member.Votes));
        var replicas = Ids(listing.Members.Where(static member => member.Role == RosterRole.ReadReplica));
        return $"Voters: {voters}.{(replicas.Length == 0 ? "" : $" Read replicas: {replicas}.")}";
    }

    /// <summary>Returns what the current change waits for; null if it waits for nothing.</summary>
    /// <param name="listing">The roster.</param>
    /// <param name="added">The server that is being added. A read replica is awaited only if it is this one.</param>
    public static string? DescribeProgress(MemberListing listing, int? added)
    {
        var joining = listing.Members
            .Where(member => member.Role == RosterRole.Learner || (member.Role == RosterRole.ReadReplica && member.Id == added))
            .Select(DescribeJoining).ToList();
        return joining.Count > 0 ? string.Join(' ', joining)
            : listing.IsJoint || listing.Members.Any(static member => member.Votes != member.WillVote) ? "Switching to the new voters."
            : listing.Members.FirstOrDefault(static member => member.IsDismissed) is { } gone ? $"Waiting for server {gone.Id} to stop."
            : null;
    }

    /// <summary>Returns the command that starts a new or moved server. It names a healthy voter that stays, if there is one.</summary>
    public static string FormatJoinCommand(MemberListing listing, int id)
    {
        var contact = listing.Members.Where(static member => member.Votes)
            .MaxBy(member => (member.Id != id, member.Condition == PeerCondition.Healthy, member.WillVote))!.ToEndpoint();
        return $"akkakv serve --join {contact.FormatAddress(contact.ClientPort)} --server {id} --data DIR [--config FILE]";
    }

    /// <summary>Says which of the Sentinel and HTTP ports a member lacks although others had them; null if it lacks none.</summary>
    /// <param name="before">The roster before the change, which includes a server that the member replaces.</param>
    /// <param name="member">The new or moved member.</param>
    public static string? DescribeMissingPorts(MemberListing before, ListedMember member)
    {
        var (server, others) = (member.ToEndpoint(), before.Members.Select(static other => other.ToEndpoint()).ToList());
        (string Name, string Key, Func<ServerEndpoint, int> PortOf)[] kinds =
            [("Sentinel", "sentinel-port", static any => any.SentinelPort), ("HTTP", "http-port", static any => any.HttpPort)];
        var missing = kinds.Where(kind => kind.PortOf(server) == 0 && others.Exists(other => kind.PortOf(other) != 0)).ToList();
        return missing.Count == 0
            ? null
            : $"server {server.Id} has no {string.Join(" and no ", missing.Select(static kind => kind.Name))} port, unlike the servers so "
                + "far. It takes them from its own entry in akkakv.servers when it starts. If it has none, run this and restart it:\n"
                + $"  {RosterAddress.FormatMoveCommand(server)} {string.Join(' ', missing.Select(static kind => $"--{kind.Key} PORT"))}";
    }

    private static string DescribeJoining(ListedMember member) => member.Condition switch
    {
        null or PeerCondition.Unreachable => $"Waiting for server {member.Id} to start.",
        PeerCondition.Healthy => $"Server {member.Id} has caught up.",
        PeerCondition.Uninitialized => $"Server {member.Id} is copying the data.",
        PeerCondition.CatchingUp => $"Server {member.Id} is catching up (lag {FormatLag(member)}).",
        { } condition => $"Waiting for server {member.Id}, whose condition is {condition.ToName()} (see `doctor`).",
    };

    private static string[] FormatRow(ListedMember member, MemberListing listing)
    {
        var server = member.ToEndpoint();
        var role = member.Role.ToName().Replace('_', ' ') + (member.Id == listing.Leader ? ", leader" : "");
        int[] ports = [server.ClientPort, server.ClusterPort, server.StreamPort, server.HttpPort, server.SentinelPort];
        return
        [
            $"{member.Id}", role, server.Host, .. ports.Select(static port => port == 0 ? "-" : $"{port}"),
            member.Condition?.ToName().Replace('_', ' ') ?? "unknown", FormatLag(member),
            member.LagTime is { } time ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s") : "-",
        ];
    }

    private static string FormatLag(ListedMember member) => member.Lag.ToString("N0", CultureInfo.InvariantCulture);

    private static string Ids(IEnumerable<ListedMember> members) => string.Join(", ", members.Select(static member => member.Id));
}
