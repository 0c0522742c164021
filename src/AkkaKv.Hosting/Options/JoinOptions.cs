using System.Collections.Immutable;
using System.Net;

namespace AkkaKv.Hosting;

/// <summary>
/// How a new server reaches a running cluster (<see cref="KeyValueStoreOptions.JoinAsync"/>). It connects as a client, with TLS if its own
/// <see cref="TlsOptions.Clients"/> is on.
/// </summary>
public sealed record JoinOptions
{
    /// <summary>The client ports of one or more servers of the cluster.</summary>
    public required ImmutableArray<DnsEndPoint> Servers { get; init; }

    /// <summary>An ACL user that may run <c>MEMBER ROSTER</c>.</summary>
    public string User { get; init; } = "default";

    /// <summary>The user's password; null for the joining server's own <see cref="KeyValueStoreOptions.Requirepass"/>, if any.</summary>
    public string? Password { get; init; }

    /// <summary>Receives a line whenever there is news, such as the reason for waiting.</summary>
    public Action<string>? OnProgress { get; init; }

    /// <summary>Performs the TLS handshake with a host, in place of the server's own TLS settings.</summary>
    internal Func<Stream, string, CancellationToken, Task<Stream>>? Secure { get; init; }

    /// <summary>Returns a copy that uses a server's own password and TLS settings, unless it has others.</summary>
    internal JoinOptions WithDefaultsOf(KeyValueStoreOptions server) => this with
    {
        Password = Password ?? server.Requirepass,
        Secure = Secure ?? (server.Tls.Clients && server.Tls.Open() is { } certificate ? ServerClient.SecureWith(certificate) : null),
    };

    /// <summary>Omits the password.</summary>
    public override string ToString() => string.Join(',', Servers.Select(static server => $"{server.Host}:{server.Port}"));
}
