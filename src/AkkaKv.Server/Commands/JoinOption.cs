using System.Collections.Immutable;
using System.CommandLine;
using System.Net;
using AkkaKv.Hosting;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands;

/// <summary>The option <c>--join</c> of <c>serve</c>, with the login and TLS options of the other subcommands.</summary>
internal sealed class JoinOption
{
    private readonly ServersOption _servers = new(new("--join")
    {
        Description = "Client addresses of a running cluster, to which this server is or will be added. Optional after the first start.",
    });

    public Command AddTo(Command command) => _servers.AddTo(command);

    /// <summary>Returns the servers with the login and the TLS settings of the first.</summary>
    public static JoinOptions ToJoinOptions(ImmutableArray<ServerAddress> servers) =>
        ToLogin(servers[0]) with { Servers = [.. servers.Select(static server => new DnsEndPoint(server.Host, server.Port))] };

    /// <summary>Without <c>--join</c> the result has no servers, and its login applies to those of the setting <c>join</c>.</summary>
    public JoinOptions Read(ParseResult parsed) =>
        _servers.Read(parsed) is [_, ..] servers ? ToJoinOptions(servers) : ToLogin(_servers.ReadLogin(parsed));

    /// <summary>Returns other addresses with the same login.</summary>
    public ImmutableArray<ServerAddress> WithLogin(ParseResult parsed, ImmutableArray<ServerAddress> servers) =>
        servers.IsDefault ? [] : _servers.Read(parsed, servers);

    private static JoinOptions ToLogin(ServerAddress server) => new()
    {
        Servers = [],
        User = server.Credentials?.User ?? Credentials.DefaultUser,
        Password = server.Credentials?.Password,
        Secure = server.Tls is { } tls ? tls.AuthenticateAsync : null,
    };
}
