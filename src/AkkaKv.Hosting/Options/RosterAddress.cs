using System.Globalization;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Gateway.Members;

namespace AkkaKv.Hosting;

/// <summary>
/// Converts between a <see cref="ServerEndpoint"/> and its address in a roster: <c>key=value</c> pairs with the keys of
/// <c>akkakv.servers</c>, separated by spaces. Unknown keys are ignored, so that a later release can add some.
/// </summary>
internal static class RosterAddress
{
    private const int HostLengthMax = 253;

    public static string Format(ServerEndpoint server) =>
        string.Join(' ', PairsOf(server).Select(static pair => $"{pair.Key}={pair.Value}"));

    /// <summary>Returns the keys in which two addresses differ.</summary>
    public static string[] Differences(ServerEndpoint first, ServerEndpoint second) =>
        [.. KeysOnlyIn(first, second).Union(KeysOnlyIn(second, first))];

    /// <summary>Returns whether an address has all values of another one, and perhaps more.</summary>
    public static bool Includes(ServerEndpoint server, ServerEndpoint other) => !KeysOnlyIn(other, server).Any();

    /// <summary>Describes some keys of an address to an operator.</summary>
    public static string Describe(ServerEndpoint server, IEnumerable<string> keys) => string.Join(
        ", ", keys.Select(key => PairsOf(server).ToDictionary().TryGetValue(key, out var value) ? $"{key} = {value}" : $"no {key}"));

    /// <summary>Returns the command that gives a member this address.</summary>
    public static string FormatMoveCommand(ServerEndpoint server) =>
        $"akkakv member replace {server.Id} {server.Id} {string.Join(' ', ToOptions(server))}";

    /// <summary>Returns the options that give an address to a subcommand.</summary>
    public static IEnumerable<string> ToOptions(ServerEndpoint server) =>
        PairsOf(server).SelectMany(static pair => new[] { $"--{pair.Key}", pair.Value });

    /// <summary>Returns a member's endpoint. If its address is invalid, the host is empty and all ports are 0.</summary>
    public static ServerEndpoint ToEndpoint(this RosterMember member) =>
        (Parse(member.Id, member.Address, out _) ?? new ServerEndpoint(member.Id, "", 0, 0) { StreamPort = 0 }) with
        {
            Ordinal = member.Ordinal,
        };

    /// <summary>Returns where the other servers reach a member; null if its address is invalid.</summary>
    public static PeerAddress? ToPeer(RosterMember member) => Parse(member.Id, member.Address, out _) is { } server
        ? new PeerAddress(member.Ordinal, member.Id, server.Host, server.ClusterPort, server.StreamPort) { ClientPort = server.ClientPort }
        : null;

    /// <summary>Returns a listed member's endpoint, which has no ordinal.</summary>
    public static ServerEndpoint ToEndpoint(this ListedMember member) => new RosterMember(default, member.Id, member.Address).ToEndpoint();

    /// <summary>Parses an address. The result has no ordinal.</summary>
    /// <param name="id">The server's id.</param>
    /// <param name="address">The result of <see cref="Format"/>. Optional keys may be absent.</param>
    /// <param name="problem">Why the result is null.</param>
    public static ServerEndpoint? Parse(int id, string address, out string? problem)
    {
        problem = null;
        try
        {
            return Read(id, address);
        }
        catch (ConfigurationProblemException invalid)
        {
            problem = invalid.Message;
            return null;
        }
    }

    private static IEnumerable<(string Key, string Value)> PairsOf(ServerEndpoint server)
    {
        (string Key, object? Value)[] pairs =
        [
            ("host", server.Host), ("cluster-port", server.ClusterPort), ("stream-port", server.StreamPort),
            ("client-port", server.ClientPort), ("http-host", server.OwnHttpHost),
            ("http-port", server.HttpPort), ("sentinel-port", server.SentinelPort), ("announce-host", server.AnnounceHost),
            ("announce-client-port", server.AnnounceClientPort), ("announce-sentinel-port", server.AnnounceSentinelPort),
        ];
        return pairs.Where(static pair => pair.Value is not (null or 0)).Select(static pair => (pair.Key, $"{pair.Value}"));
    }

    private static IEnumerable<string> KeysOnlyIn(ServerEndpoint server, ServerEndpoint other) =>
        PairsOf(server).Except(PairsOf(other)).Select(static pair => pair.Key);

    private static ServerEndpoint Read(int id, string address)
    {
        const string Path = "server";
        var values = new Dictionary<string, string>();
        foreach (var pair in address.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (pair.Split('=', 2) is not [var key, var value] || !values.TryAdd(key, value))
                throw ConfigurationProblemException.ForKey(Path, $"'{pair}' is not key=value, or repeats a key");
        }

        var host = values.GetValueOrDefault("host", "");
        if (Uri.CheckHostName(host) == UriHostNameType.Unknown || host.Length > HostLengthMax)
            throw ConfigurationProblemException.ForKey($"{Path}.host", $"invalid host '{host}'");
        var server = new ServerEndpoint(id, host, Port("cluster-port"), Port("client-port"))
        {
            OwnHttpHost = values.GetValueOrDefault("http-host"),
            HttpPort = Port("http-port"),
            SentinelPort = Port("sentinel-port"),
            AnnounceHost = values.GetValueOrDefault("announce-host"),
            AnnounceClientPort = Port("announce-client-port"),
            AnnounceSentinelPort = Port("announce-sentinel-port"),
        };
        return (values.ContainsKey("stream-port") ? server with { StreamPort = Port("stream-port") } : server).Validate(Path);

        int Port(string key) =>
            int.TryParse(values.GetValueOrDefault(key, "0"), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
                ? port
                : throw ConfigurationProblemException.ForKey($"{Path}.{key}", $"invalid port '{values[key]}'");
    }
}
