using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Client;

/// <summary>
/// Trusts the certificate authorities in a PEM file, and no others. StackExchange.Redis's TrustIssuer reads only the first, and only once,
/// which would not survive a change of authority.
/// </summary>
internal sealed class TrustedAuthorities
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    private readonly string _file;
    private X509Certificate2Collection _authorities;

    /// <exception cref="ArgumentException">The file is unreadable, or has no root certificate.</exception>
    public TrustedAuthorities(string file)
    {
        _file = file;
        _authorities = TryRead(out var problem) ?? throw new ArgumentException($"The caFile '{file}' cannot be used: {problem}");
    }

    /// <summary>Validates a server's certificate. While the file is being replaced, its last content applies.</summary>
    /// <exception cref="AuthenticationException">It is refused. A result of false would not tell the caller why.</exception>
    public bool Accepts(X509Certificate? certificate, X509Chain? received, SslPolicyErrors errors)
    {
        if (certificate is not X509Certificate2 server || (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) != 0)
            throw new AuthenticationException("the server's certificate is not for this host");
        _authorities = TryRead(out _) ?? _authorities;

        // A chain is built with the first authority of the right name, but an authority and its successor may have the same.
        var isRoot = _authorities.ToLookup(IsRoot);
        X509Certificate2[] intermediates = [.. received?.ChainPolicy.ExtraStore ?? [], .. isRoot[false]];
        if (!isRoot[true].Any(root => IsIssuedBy(root, server, intermediates)))
            throw new AuthenticationException($"the server's certificate has expired, or {_file} lacks the root of '{server.Issuer}'");
        return true;
    }

    private static bool IsRoot(X509Certificate2 certificate) => certificate.Subject == certificate.Issuer;

    private static bool IsIssuedBy(X509Certificate2 root, X509Certificate2 server, X509Certificate2[] intermediates)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ServerAuthentication));
        chain.ChainPolicy.CustomTrustStore.Add(root);
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        return chain.Build(server);
    }

    private X509Certificate2Collection? TryRead(out string problem)
    {
        problem = "it has no root certificate in PEM format.";
        try
        {
            var authorities = new X509Certificate2Collection();
            authorities.ImportFromPem(File.ReadAllText(_file).Replace('\uFEFF', '\n')); // Concatenated files keep their byte order marks.
            return authorities.Any(IsRoot) ? authorities : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            problem = e.Message;
            return null;
        }
    }
}
