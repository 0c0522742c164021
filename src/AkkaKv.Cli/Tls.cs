using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Cli;

/// <summary>How a client speaks TLS with a server.</summary>
public sealed record Tls
{
    /// <summary>A file in PEM with who must have signed the server's certificate; null for whom this machine trusts.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary>The client's own certificate in PEM, for servers that want one; null for none.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>Its private key; null if it is in the same file.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Makes sure who the server is, and speaks with it in secret from now on.</summary>
    /// <param name="connection">To the server.</param>
    /// <param name="host">By which name or address it was reached: its certificate must have it.</param>
    /// <param name="cancellation">Ends the attempt.</param>
    /// <exception cref="IOException">It is somebody else, or wants to know more of the client; or a file cannot be used.</exception>
    public async Task<Stream> GreetAsync(Stream connection, string host, CancellationToken cancellation)
    {
        var (secure, wrong) = (new SslStream(connection), SslPolicyErrors.None);
        try
        {
            var options = OptionsFor(host);
            options.RemoteCertificateValidationCallback = (_, _, _, errors) => (wrong = errors) == SslPolicyErrors.None;
            await secure.AuthenticateAsClientAsync(options, cancellation).ConfigureAwait(false);
            return secure;
        }
        catch (AuthenticationException) when (wrong.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            var authority = AuthorityFile ?? "whom this machine trusts (--cacert)";
            throw new IOException($"its certificate has expired, or was not signed by {authority}");
        }
        catch (AuthenticationException) when (wrong.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
        {
            throw new IOException($"its certificate is not for {host}");
        }
        catch (Exception failure) when (failure is AuthenticationException or CryptographicException or UnauthorizedAccessException)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    private SslClientAuthenticationOptions OptionsFor(string host)
    {
        var options = new SslClientAuthenticationOptions { TargetHost = host };
        if (AuthorityFile is not null)
        {
            options.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            options.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(AuthorityFile);
            if (options.CertificateChainPolicy.CustomTrustStore.Count == 0)
                throw new IOException($"--cacert {AuthorityFile} contains no PEM certificate (expected -----BEGIN CERTIFICATE-----)");
        }

        if (CertificateFile is null)
            return options;
        var certificate = X509Certificate2.CreateFromPemFile(CertificateFile, KeyFile);
        if (OperatingSystem.IsWindows()) // It cannot use a key that is nowhere but in memory.
            certificate = X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);

        // A server that trusts only the root needs the intermediates, which follow the certificate in its file.
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile(CertificateFile);
        options.ClientCertificateContext = SslStreamCertificateContext.Create(certificate, chain, offline: true);
        return options;
    }
}
