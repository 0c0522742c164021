using System.Collections.Immutable;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor.Setup;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// How servers prove to each other who they are: each has a certificate that their authority signed, for the host by which the
/// configuration names it. So a certificate of the same authority for a client, or for anything else, makes nobody a server.
/// </summary>
/// <param name="certificate">That of this server.</param>
/// <param name="hosts">Of all servers.</param>
public sealed class PeerCertificate(ServerCertificate certificate, ImmutableArray<string> hosts) : Setup
{
    private const string UseForServers = "1.3.6.1.5.5.7.3.1";

    /// <summary>Who comes may be anybody, in any number; they leave this server time for its own connections.</summary>
    private readonly HandshakeScheduler _ofStrangers = HandshakeScheduler.ForThisMachine();
    private readonly HandshakeScheduler _ofServers = HandshakeScheduler.ForThisMachine();

    /// <summary>Whether a certificate is for a host.</summary>
    internal static bool IsOf(X509Certificate? certificate, string host) =>
        certificate is X509Certificate2 known && known.MatchesHostname(host);

    /// <summary>Whether it is for one of the servers.</summary>
    internal bool IsOfServer(X509Certificate? certificate) => hosts.Any(host => IsOf(certificate, host));

    /// <summary>A connection that somebody made.</summary>
    internal TlsConnection Accept(LoopMember member, Socket socket) =>
        TlsConnection.Accept(member, socket, AcceptOptions, _ofStrangers, NativeSocket.In);

    /// <summary>A connection to another server.</summary>
    internal TlsConnection Connect(LoopMember member, Socket socket, string host) =>
        TlsConnection.Connect(member, socket, () => ConnectOptions(host), _ofServers, NativeSocket.Out);

    /// <summary>How to greet who connects.</summary>
    internal SslServerAuthenticationOptions AcceptOptions()
    {
        var options = certificate.CreateServerOptions(requiresCertificate: true);
        options.CertificateChainPolicy!.ApplicationPolicy.Add(new(UseForServers)); // It is a server that connects.
        options.AllowTlsResume = false; // A certificate that has expired, or was renewed, has to be shown.
        return options;
    }

    /// <summary>How to connect to another server.</summary>
    internal SslClientAuthenticationOptions ConnectOptions(string host)
    {
        var options = certificate.CreateClientOptions(host);
        options.AllowTlsResume = false;
        return options;
    }
}
