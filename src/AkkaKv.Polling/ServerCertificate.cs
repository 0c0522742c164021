using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Polling;

/// <summary>
/// How a server proves who it is, and whom it believes, from files in PEM. They are read anew when they have changed, for the connections
/// that begin then: certificates are renewed while the server runs. Thread-safe.
/// </summary>
public sealed class ServerCertificate
{
    /// <summary>Milliseconds between two looks at the files.</summary>
    private const int ReloadMilliseconds = 1000;

    private readonly Lock _lock = new();
    private readonly string _certificateFile;
    private readonly string _keyFile;
    private readonly string _authorityFile;
    private Pem _pem;
    private ParsedPem _parsed;
    private string? _lastError;
    private long _nextReloadAt;

    /// <param name="certificateFile">The certificate, and behind it those of who signed it, if any are needed.</param>
    /// <param name="keyFile">Its private key.</param>
    /// <param name="authorityFile">Who must have signed the certificates of others; empty for whom this machine trusts.</param>
    /// <exception cref="IOException">The files cannot be used; the message names the one at fault where that is known.</exception>
    public ServerCertificate(string certificateFile, string keyFile, string authorityFile)
    {
        (_certificateFile, _keyFile, _authorityFile) = (certificateFile, keyFile, authorityFile);
        try
        {
            _pem = Read();
            _parsed = new ParsedPem(_pem, authorityFile);
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new IOException($"{certificateFile} and {keyFile} cannot be used: {failure.Message}", failure);
        }
    }

    /// <summary>Told why changed files cannot be used: then the former ones stay in use.</summary>
    public Action<string> OnReloadFailed { get; set; } = static _ => { };

    /// <summary>The certificate with its private key.</summary>
    public X509Certificate2 Certificate => Current.Certificate;

    /// <summary>Who must have signed the certificates of others; empty for whom this machine trusts.</summary>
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

    /// <summary>How to greet who connects.</summary>
    /// <param name="requiresCertificate">Who has none that the authority signed is sent away.</param>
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

    /// <summary>How to connect to another server, which must have a certificate for its name that the authority signed.</summary>
    /// <param name="host">Its name or address.</param>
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
    /// Goes by what the files hold: of one that is reached by links, as in Kubernetes, the time does not change. While only one of two is
    /// renewed they do not suit each other, and the former ones stay in use.
    /// </summary>
    private void Reload()
    {
        try
        {
            var pem = Read();
            if (pem != _pem)
                (_parsed, _pem) = (new ParsedPem(pem, _authorityFile), pem);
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

    /// <summary>What the files hold.</summary>
    private readonly record struct Pem(string Certificate, string Key, string Authority);

    /// <summary>What that means.</summary>
    private sealed class ParsedPem
    {
        public ParsedPem(Pem pem, string authorityFile)
        {
            Authority = authorityFile.Length == 0 ? [] : ParseAuthority(pem.Authority, authorityFile);
            Certificate = X509Certificate2.CreateFromPem(pem.Certificate, pem.Key);
            if (OperatingSystem.IsWindows()) // It cannot use a key that is nowhere but in memory.
                Certificate = X509CertificateLoader.LoadPkcs12(Certificate.Export(X509ContentType.Pkcs12), null);
            var intermediates = new X509Certificate2Collection();
            intermediates.ImportFromPem(pem.Certificate);
            Context = SslStreamCertificateContext.Create(Certificate, intermediates, offline: true);
        }

        public X509Certificate2 Certificate { get; }

        public X509Certificate2Collection Authority { get; }

        public SslStreamCertificateContext Context { get; }

        /// <summary>Nothing is fetched: a stranger's certificate may name any address to fetch others from.</summary>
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
                throw new IOException($"authority-file {file} contains a malformed certificate: {failure.Message}", failure);
            }

            return authority.Count > 0 ? authority
                : throw new IOException($"authority-file {file} contains no PEM certificate (expected -----BEGIN CERTIFICATE-----)");
        }
    }
}
