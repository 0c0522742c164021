using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor.Setup;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// Mutual TLS between servers. Each server presents a certificate that the CA issued for its host. Another certificate from the
/// same CA, such as a client's, is not accepted as a server's.
/// </summary>
/// <param name="certificate">This server's certificate.</param>
/// <param name="servers">The addresses of the current servers.</param>
internal sealed class PeerCertificate(ServerCertificate certificate, PeerAddresses servers) : Setup
{
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1";

    /// <summary>
    /// Inbound handshakes are unauthenticated and unbounded, so they are throttled separately from this server's outbound ones.
    /// </summary>
    private readonly HandshakeScheduler _inboundHandshakes = HandshakeScheduler.ForThisMachine();
    private readonly HandshakeScheduler _outboundHandshakes = HandshakeScheduler.ForThisMachine();

    /// <summary>Returns whether a certificate was issued for a host.</summary>
    internal static bool MatchesHost(X509Certificate? certificate, string host) =>
        certificate is X509Certificate2 known && known.MatchesHostname(host);

    /// <summary>Returns whether a certificate was issued for any member of the cluster.</summary>
    internal bool MatchesAnyServer(X509Certificate? certificate) => servers.Members.Any(server => MatchesHost(certificate, server.Host));

    /// <summary>
    /// Returns whether the holder of an accepted certificate is one of the operator's servers. Anyone can obtain a certificate that the
    /// system's trust store accepts.
    /// </summary>
    internal bool IsOfOwnServer(X509Certificate? accepted) => certificate.Authority.Count > 0 || MatchesAnyServer(accepted);

    /// <summary>Starts the handshake on an inbound connection.</summary>
    internal TlsConnection Accept(LoopMember member, Socket socket) =>
        TlsConnection.Accept(member, socket, AcceptOptions, _inboundHandshakes, NativeSocket.In);

    /// <summary>Starts the handshake on a connection to another server.</summary>
    internal TlsConnection Connect(LoopMember member, Socket socket, string host) =>
        TlsConnection.Connect(member, socket, () => ConnectOptions(host), _outboundHandshakes, NativeSocket.Out);

    /// <summary>Returns the TLS options for an inbound connection.</summary>
    internal SslServerAuthenticationOptions AcceptOptions()
    {
        var options = certificate.CreateServerOptions(requiresCertificate: true);
        options.CertificateChainPolicy!.ApplicationPolicy.Add(new(ServerAuthOid)); // The peer must present a server certificate.
        options.AllowTlsResume = false; // Resumption would skip the check of an expired or renewed certificate.
        return options;
    }

    /// <summary>Returns the TLS options for a connection to another server.</summary>
    internal SslClientAuthenticationOptions ConnectOptions(string host)
    {
        var options = certificate.CreateClientOptions(host);
        options.AllowTlsResume = false;
        return options;
    }
}
