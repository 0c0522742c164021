using System.CommandLine;
using System.Net;
using AkkaKv.Cli;
using AkkaKv.Hosting;

namespace AkkaKv.Server.Commands;

/// <summary>The option <c>--join</c> of <c>serve</c>, with the login and TLS options of the other subcommands.</summary>
internal sealed class JoinOption
{
    private readonly ServersOption _servers = new(new("--join")
    {
        Description = "Client addresses of a running cluster, to which this server is or will be added. Optional after the first start.",
    });

    public Command AddTo(Command command) => _servers.AddTo(command);

    /// <summary>Returns null if the server is not to join.</summary>
    public JoinOptions? Read(ParseResult parsed) => _servers.Read(parsed) is [var first, ..] servers
        ? new JoinOptions
        {
            Servers = [.. servers.Select(static server => new DnsEndPoint(server.Host, server.Port))],
            User = first.Credentials?.User ?? Credentials.DefaultUser,
            Password = first.Credentials?.Password,
            Secure = first.Tls is { } tls ? tls.AuthenticateAsync : null,
        }
        : null;
}
