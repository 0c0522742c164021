using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.RespClient;

/// <summary>The TLS settings of a client.</summary>
internal sealed record Tls
{
    /// <summary>The PEM file with the CA certificates to trust; null to use the system's trust store.</summary>
    public string? CaFile { get; init; }

    /// <summary>The PEM file with the client certificate, for servers that require one; null for none.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>The PEM file with the client's private key; null if the key is in <see cref="CertificateFile"/>.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Performs the TLS handshake, verifies the server's certificate, and returns the encrypted stream.</summary>
    /// <param name="connection">The TCP stream to the server.</param>
    /// <param name="host">The host name or address that the certificate must contain.</param>
    /// <param name="cancellation">Cancels the handshake.</param>
    /// <exception cref="IOException">
    /// The server's certificate is invalid, the server rejected the client, or a file cannot be loaded.
    /// </exception>
    public async Task<Stream> AuthenticateAsync(Stream connection, string host, CancellationToken cancellation)
    {
        var secure = new SslStream(connection);
        var policyErrors = SslPolicyErrors.None;
        try
        {
            var options = OptionsFor(host);
            options.RemoteCertificateValidationCallback = (_, _, _, errors) => (policyErrors = errors) == SslPolicyErrors.None;
            await secure.AuthenticateAsClientAsync(options, cancellation).ConfigureAwait(false);
            return secure;
        }
        catch (AuthenticationException) when (policyErrors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            var authority = CaFile ?? "a CA that this machine trusts (use --cacert)";
            throw new IOException($"the server's certificate has expired, or was not signed by {authority}");
        }
        catch (AuthenticationException) when (policyErrors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
        {
            throw new IOException($"the server's certificate is not valid for {host}");
        }
        catch (Exception failure) when (failure is AuthenticationException or CryptographicException or UnauthorizedAccessException)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    private SslClientAuthenticationOptions OptionsFor(string host)
    {
        var options = new SslClientAuthenticationOptions { TargetHost = host };
        if (CaFile is not null)
        {
            options.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            options.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(CaFile);
            if (options.CertificateChainPolicy.CustomTrustStore.Count == 0)
                throw new IOException($"--cacert {CaFile} contains no PEM certificate (expected -----BEGIN CERTIFICATE-----)");
        }

        if (CertificateFile is null)
            return options;
        var certificate = X509Certificate2.CreateFromPemFile(CertificateFile, KeyFile);
        if (OperatingSystem.IsWindows()) // Schannel cannot use an ephemeral, in-memory key.
            certificate = X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);

        // A server that trusts only the root needs the intermediates, which follow the certificate in its file.
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile(CertificateFile);
        options.ClientCertificateContext = SslStreamCertificateContext.Create(certificate, chain, offline: true);
        return options;
    }
}
