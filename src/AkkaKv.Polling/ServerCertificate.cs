using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Polling;

/// <summary>
/// A server's certificate, private key and trusted CAs, loaded from PEM files. Changed files are reloaded and apply to new connections, so
/// certificates can be renewed without a restart. Thread-safe.
/// </summary>
internal sealed class ServerCertificate
{
    /// <summary>The minimum interval between checks for changed files.</summary>
    private const int ReloadMilliseconds = 1000;

    private readonly Lock _lock = new();
    private readonly string _certificateFile;
    private readonly string _keyFile;
    private readonly string _authorityFile;
    private Pem _pem;
    private ParsedPem _parsed;
    private string? _lastError;
    private long _nextReloadAt;

    /// <param name="certificateFile">The server's certificate, followed by any intermediate certificates.</param>
    /// <param name="keyFile">The private key.</param>
    /// <param name="authorityFile">The CAs that peers' certificates must chain to; empty for the system's trust store.</param>
    /// <exception cref="IOException">A file is unreadable or invalid. The message names the file if it is known.</exception>
    public ServerCertificate(string certificateFile, string keyFile, string authorityFile)
    {
        (_certificateFile, _keyFile, _authorityFile) = (certificateFile, keyFile, authorityFile);
        try
        {
            _pem = Read();
            _parsed = new ParsedPem(_pem, certificateFile, authorityFile);
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new IOException($"{certificateFile} and {keyFile} cannot be used: {failure.Message}", failure);
        }
    }

    /// <summary>Called with the reason when changed files cannot be loaded. The previous certificates stay in use.</summary>
    public Action<string> OnReloadFailed { get; set; } = static _ => { };

    /// <summary>The certificate with its private key.</summary>
    public X509Certificate2 Certificate => Current.Certificate;

    /// <summary>The CAs that peers' certificates must chain to; empty for the system's trust store.</summary>
    public X509Certificate2Collection Authority => Current.Authority;

    private ParsedPem Current
    {
        get
        {
            lock (_lock)
            {
                if (Environment.TickCount64 >= _nextReloadAt)
                {
                    Reload();
                    _nextReloadAt = Environment.TickCount64 + ReloadMilliseconds;
                }

                return _parsed;
            }
        }
    }

    /// <summary>
    /// Returns when the certificates in the files expire. A CA that has expired is left out unless the server's certificate needs it,
    /// because bundles keep such CAs for years.
    /// </summary>
    public IReadOnlyList<CertificateExpiry> ExpiriesAt(DateTimeOffset now) =>
        Current.Expiries.FindAll(expiry => expiry.Kind != CertificateExpiry.OtherAuthority || expiry.NotAfter > now);

    /// <summary>Creates the TLS options for an incoming connection.</summary>
    /// <param name="requiresCertificate">Rejects clients without a certificate from a trusted CA.</param>
    public SslServerAuthenticationOptions CreateServerOptions(bool requiresCertificate)
    {
        var parsed = Current;
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = parsed.Context,
            ClientCertificateRequired = requiresCertificate,
            CertificateChainPolicy = parsed.CreatePolicy(),
            AllowRenegotiation = false,
        };
    }

    /// <summary>
    /// Creates the TLS options for a connection to another server, whose certificate must match the host and come from a trusted CA.
    /// </summary>
    /// <param name="host">The other server's host name or address.</param>
    public SslClientAuthenticationOptions CreateClientOptions(string host)
    {
        var parsed = Current;
        return new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificateContext = parsed.Context,
            CertificateChainPolicy = parsed.CreatePolicy(),
            AllowRenegotiation = false,
        };
    }

    /// <summary>
    /// Reloads the files if their content changed. Modification times are unreliable for symbolic links, as used by Kubernetes. While only
    /// one of the certificate and the key has been replaced, they do not match and the previous pair stays in use.
    /// </summary>
    private void Reload()
    {
        try
        {
            var pem = Read();
            if (pem != _pem)
                (_parsed, _pem) = (new ParsedPem(pem, _certificateFile, _authorityFile), pem);
            _lastError = null;
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            if (_lastError != failure.Message)
                OnReloadFailed(failure.Message);
            _lastError = failure.Message;
        }
    }

    private Pem Read() => new(
        File.ReadAllText(_certificateFile), File.ReadAllText(_keyFile), _authorityFile.Length == 0 ? "" : File.ReadAllText(_authorityFile));

    /// <summary>The text of the three PEM files.</summary>
    private readonly record struct Pem(string Certificate, string Key, string Authority);

    /// <summary>The certificates parsed from a <see cref="Pem"/>.</summary>
    private sealed class ParsedPem
    {
        public ParsedPem(Pem pem, string certificateFile, string authorityFile)
        {
            Authority = authorityFile.Length == 0 ? [] : ParseAuthority(pem.Authority, authorityFile);
            Certificate = X509Certificate2.CreateFromPem(pem.Certificate, pem.Key);
            if (OperatingSystem.IsWindows()) // Windows cannot use an ephemeral key.
                Certificate = X509CertificateLoader.LoadPkcs12(Certificate.Export(X509ContentType.Pkcs12), null);
            var intermediates = new X509Certificate2Collection();
            intermediates.ImportFromPem(pem.Certificate);
            Context = SslStreamCertificateContext.Create(Certificate, intermediates, offline: true);
            Expiries = CertificateExpiry.Of(intermediates, certificateFile, Authority, authorityFile);
        }

        public List<CertificateExpiry> Expiries { get; }

        public X509Certificate2 Certificate { get; }

        public X509Certificate2Collection Authority { get; }

        public SslStreamCertificateContext Context { get; }

        /// <summary>Creates a chain policy with downloads disabled, because an untrusted certificate can name any URL to fetch.</summary>
        public X509ChainPolicy CreatePolicy()
        {
            var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
            if (Authority.Count == 0)
                return policy;
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(Authority);
            return policy;
        }

        /// <summary>Rejects a file without certificates, because an empty collection selects the system's trust store.</summary>
        private static X509Certificate2Collection ParseAuthority(string pem, string file)
        {
            var authority = new X509Certificate2Collection();
            try
            {
                authority.ImportFromPem(pem);
            }
            catch (CryptographicException failure)
            {
                throw new IOException($"ca-file {file} contains a malformed certificate: {failure.Message}", failure);
            }

            return authority.Count > 0 ? authority
                : throw new IOException($"ca-file {file} contains no PEM certificate (expected -----BEGIN CERTIFICATE-----)");
        }
    }
}
