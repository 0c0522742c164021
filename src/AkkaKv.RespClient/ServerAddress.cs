using System.Collections.Immutable;
using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.RespClient;

/// <summary>The client address of a server, with the settings needed to connect to it.</summary>
internal sealed record ServerAddress(string Host, int Port)
{
    /// <summary>The <see cref="ConnectTimeout"/> of the console, and the default of the subcommands.</summary>
    public const int UsualConnectSeconds = 10;

    /// <summary>The TLS settings; null for plain TCP.</summary>
    public Tls? Tls { get; init; }

    /// <summary>The credentials for each new connection; null for no authentication.</summary>
    public Credentials? Credentials { get; init; }

    /// <summary>How long to wait for a busy server to accept a connection, and again for the login; null not to wait.</summary>
    public TimeSpan? ConnectTimeout { get; init; }

    /// <summary>
    /// The servers that <c>cluster</c> starts with the shipped <c>hocon/cluster.conf</c>. They are listed here so that client subcommands
    /// need no configuration file.
    /// </summary>
    public static ImmutableArray<ServerAddress> Local { get; } = [new("127.0.0.1", 7001), new("127.0.0.1", 7002), new("127.0.0.1", 7003)];

    /// <summary>Returns true if these are the addresses of <see cref="Local"/>, whatever their TLS settings and credentials.</summary>
    public static bool IsLocal(IEnumerable<ServerAddress> servers) =>
        servers.Select(static server => new ServerAddress(server.Host, server.Port)).SequenceEqual(Local);

    /// <summary>Parses a list such as <c>127.0.0.1:7001,[::1]:7002</c>.</summary>
    public static bool TryParseList(string list, out ImmutableArray<ServerAddress> servers)
    {
        var found = ImmutableArray.CreateBuilder<ServerAddress>();
        servers = [];
        foreach (var part in list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var colon = part.LastIndexOf(':');
            if (colon <= 0
                || !int.TryParse(part.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
                || port is 0 or > 65_535)
            {
                return false;
            }

            found.Add(new ServerAddress(part[..colon].Trim('[', ']'), port));
        }

        servers = found.ToImmutable();
        return servers.Length > 0;
    }

    /// <summary>
    /// Parses <c>redis://[[user]:password@]host[:port]</c>. A missing user or password is null, and the port defaults to 6379.
    /// </summary>
    public static (ServerAddress Server, string? User, string? Password) ParseUri(Uri uri)
    {
        var login = uri.UserInfo.Split(':', 2);
        var server = new ServerAddress(uri.Host.Trim('[', ']'), uri.Port > 0 ? uri.Port : 6379);
        return (server, login.Length == 2 ? Unescape(login[0]) : null, Unescape(login[^1]));

        static string? Unescape(string part) => part.Length == 0 ? null : Uri.UnescapeDataString(part);
    }

    /// <summary>Returns the server at <c>host:port</c>, with the settings of this one; null if the text is no address.</summary>
    public ServerAddress? At(string address) =>
        TryParseList(address, out var parsed) ? this with { Host = parsed[0].Host, Port = parsed[0].Port } : null;

    /// <summary>Returns the server to which this one has redirected; null if its address is invalid. An empty host is this one's.</summary>
    public ServerAddress? TargetOf(Redirection redirection) =>
        At(redirection.Address.LastIndexOf(':') == 0 ? Host + redirection.Address : redirection.Address);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");
}
