using System.Net;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Members;

namespace AkkaKv.Hosting;

/// <summary>
/// Checks the addresses of a membership change, which are opaque to the core. Only new addresses are checked, so that a flaw in an existing
/// one never prevents its removal. Host names are not resolved: a name may not exist yet, and a lookup would block the client's thread.
/// </summary>
internal static class MemberAddressRules
{
    /// <summary>Returns why the change must not be requested; null if it may be.</summary>
    public static string? FindProblem(MemberListing listing, MembershipChange change)
    {
        var before = listing.Members.ToDictionary(static member => member.Id, static member => member.ToEndpoint());
        var (after, changed) = (new Dictionary<int, ServerEndpoint>(before), new List<ServerEndpoint>());
        foreach (var desired in change.Members.Where(desired => listing.Find(desired.Id)?.Address != desired.Address))
        {
            if (RosterAddress.Parse(desired.Id, desired.Address, out var invalid) is not { } server)
                return $"the address of server {desired.Id} is invalid: {invalid}";
            changed.Add(after[desired.Id] = server);
        }

        var moved = changed.Where(server => before.TryGetValue(server.Id, out var old) && old.ClusterAddress != server.ClusterAddress);
        return changed.Select(server => FindConflict(server, before.GetValueOrDefault(server.Id), after.Values))
            .Append(FindLostMajority(listing, [.. moved.Select(static server => server.Id)]))
            .FirstOrDefault(static found => found is not null);
    }

    /// <summary>Tells an operator how to give a real host to a member that has a wildcard.</summary>
    private static string WildcardRemedy(ServerEndpoint server) =>
        $"Run `{RosterAddress.FormatMoveCommand(server with { Host = "HOST" })}` with an address of that server that the others can "
        + "connect to, "
        + $"and restart it with bind-host = \"{server.Host}\"";

    private static string? FindConflict(ServerEndpoint server, ServerEndpoint? before, IEnumerable<ServerEndpoint> all)
    {
        var isNew = before is null;
        if (ServerEndpoint.IsWildcard(server.Host) && server.Host != before?.Host)
            return $"the host of server {server.Id} must be an address that the other servers can connect to, not {server.Host}";
        if (server.Ports.CountBy(static port => port).FirstOrDefault(static uses => uses.Value > 1) is { Value: > 1 } repeated)
            return $"server {server.Id} uses port {repeated.Key} twice";
        foreach (var other in all.Where(other => other.Id != server.Id))
        {
            if (isNew && ServerEndpoint.IsWildcard(other.Host))
                return $"server {server.Id} could not reach server {other.Id} at {other.Host}. {WildcardRemedy(other)}";
            if (IsSameHost(server, other) && server.Ports.Intersect(other.Ports).FirstOrDefault() is > 0 and var shared)
                return $"{server.FormatAddress(shared)} is already used by server {other.Id}";

            // The members of a local cluster can move to a public address only one after the other.
            if (IsLoopback(server) != IsLoopback(other) && (isNew || IsLoopback(server)))
            {
                var (local, remote) = IsLoopback(server) ? (server, other) : (other, server);
                return $"server {remote.Id} on {remote.Host} could not reach server {local.Id} on the loopback address {local.Host}; "
                    + $"give server {local.Id} another address";
            }
        }

        return null;
    }

    /// <summary>A server that moves is unreachable until it restarts, and the change cannot commit meanwhile without a majority.</summary>
    private static string? FindLostMajority(MemberListing listing, int[] moved)
    {
        var voters = listing.Members.Where(static member => member.Votes).ToList();
        var working = voters.Count(voter => !moved.Contains(voter.Id)
            && voter.Condition is not (PeerCondition.Unreachable or PeerCondition.CutOff or PeerCondition.DiskStalled));
        return voters.Count > 1 && working < Quorum.Size(voters.Count) && voters.Find(voter => moved.Contains(voter.Id)) is { } moving
            ? $"the change would leave no working majority while server {moving.Id} moves: {working} of {voters.Count} voters remain"
            : null;
    }

    private static bool IsSameHost(ServerEndpoint first, ServerEndpoint second) =>
        ToAddress(first)?.Equals(ToAddress(second)) ?? first.Host.Equals(second.Host, StringComparison.OrdinalIgnoreCase);

    private static bool IsLoopback(ServerEndpoint server) => ToAddress(server) is { } address && IPAddress.IsLoopback(address);

    private static IPAddress? ToAddress(ServerEndpoint server) =>
        server.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase) ? IPAddress.Loopback
        : IPAddress.TryParse(server.Host, out var address) ? address
        : null;
}
