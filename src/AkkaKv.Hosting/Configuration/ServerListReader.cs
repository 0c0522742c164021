using System.Collections.Immutable;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Reads <c>akkakv.servers</c>. The variable <c>AKKAKV_SERVERS</c> replaces the list with one of hosts that use the usual ports.
/// <c>AKKAKV_SERVERS_CLIENT_PORT</c> sets a key of every server, and <c>AKKAKV_SERVERS_2_CLIENT_PORT</c> that of the server with id 2.
/// </summary>
internal static class ServerListReader
{
    private const string Key = "servers";

    private static readonly string[] ServerKeys =
    [
        "id", "host", "cluster-port", "stream-port", "client-port", "http-host", "http-port",
        "sentinel-port", "announce-host", "announce-client-port", "announce-sentinel-port",
    ];

    /// <exception cref="ConfigurationProblemException">The list is invalid.</exception>
    public static ImmutableArray<ServerEndpoint> Read(SettingsSection section)
    {
        var path = $"{section.Path}.{Key}";
        var entries = section.FromVariable(Key) is { } hosts ? FromHosts(hosts, section) : FromFile(section);
        return [.. entries.Select((entry, i) => ReadServer(Open(entry, path, i, section.Origins)).Validate($"{path}[{i}]"))];
    }

    private static ServerEndpoint ReadServer(SettingsSection server)
    {
        var endpoint = new ServerEndpoint(
            server.ReadInteger("id"), server.ReadNonEmptyString("host"), server.ReadInteger("cluster-port"),
            server.ReadInteger("client-port"))
        {
            HttpPort = server.ReadInteger("http-port"),
            SentinelPort = ReadOptionalPort("sentinel-port"),
            AnnounceHost = server.IsSet("announce-host") ? server.ReadString("announce-host") : null,
            AnnounceClientPort = ReadOptionalPort("announce-client-port"),
            AnnounceSentinelPort = ReadOptionalPort("announce-sentinel-port"),
        };
        if (server.IsSet("http-host"))
            endpoint = endpoint with { HttpHost = server.ReadNonEmptyString("http-host") };
        return server.IsSet("stream-port") ? endpoint with { StreamPort = server.ReadInteger("stream-port") } : endpoint;

        int ReadOptionalPort(string key) => server.IsSet(key) ? server.ReadInteger(key) : 0;
    }

    private static SettingsSection Open(HoconValue entry, string listPath, int index, SettingOrigins origins)
    {
        var path = $"{listPath}[{index}]";
        if (!entry.IsObject())
            throw ConfigurationProblemException.ForKey(path, "must be { id, host, cluster-port, client-port, http-port }");

        var server = new SettingsSection(path, entry.GetObject(), null, origins) { VariablePaths = [] };
        if (entry.GetObject().Items.Keys.FirstOrDefault(static name => !ServerKeys.Contains(name)) is { } unknown)
            throw server.Problem(unknown, $"unknown server setting{SettingNames.Suggest(unknown, ServerKeys)}");
        return server with { VariablePaths = [$"{listPath}.{server.ReadInteger("id")}", listPath] };
    }

    private static IEnumerable<HoconValue> FromFile(SettingsSection section) => section.FromFile(Key) switch
    {
        null => [],
        var list when list.Values.Exists(static part => part.IsArray()) => list.GetArray(),
        _ => throw section.Problem(Key, "must be a list of servers"),
    };

    private static IEnumerable<HoconValue> FromHosts(string hosts, SettingsSection section) => hosts
        .Split([',', ' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
        .Select((host, i) => Uri.CheckHostName(host) == UriHostNameType.Unknown || host.StartsWith('[')
            ? throw section.Problem(Key, $"invalid host '{host}' (example: kv1,kv2,kv3; AKKAKV_SERVERS_CLIENT_PORT sets the client port)")
            : $"id = {i + 1}, host = \"{host}\", cluster-port = 4050, client-port = 6379, http-port = 8080")
        .Select(static entry => ConfigurationFactory.ParseString(entry).Root);
}
