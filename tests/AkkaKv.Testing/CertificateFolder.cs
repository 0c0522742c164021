using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Testing;

/// <summary>A temporary folder with a test CA and PEM files for the certificates it issues.</summary>
internal sealed class CertificateFolder : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly X509Certificate2 _authority;

    public CertificateFolder()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-10), DateTimeOffset.UtcNow.AddDays(10));
        File.WriteAllText(AuthorityFile, _authority.ExportCertificatePem());
    }

    /// <summary>The path of the CA's certificate.</summary>
    public string AuthorityFile => At("authority.pem");

    public string At(string file) => _folder.At(file);

    /// <summary>Writes <c>NAME.pem</c> and <c>NAME.key</c>, valid for localhost and one IP address.</summary>
    /// <param name="name">The file name and the default subject.</param>
    /// <param name="subject">A different subject.</param>
    /// <param name="isExpired">Makes the certificate expire yesterday.</param>
    /// <param name="address">The IP address; null for 127.0.0.1.</param>
    public (string Certificate, string Key) Write(string name, string? subject = null, bool isExpired = false, IPAddress? address = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={subject ?? name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(address ?? IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var (from, until) = (DateTimeOffset.UtcNow.AddDays(-9), DateTimeOffset.UtcNow.AddDays(isExpired ? -1 : 9));
        using var certificate = request.Create(_authority, from, until, RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(At($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(At($"{name}.pem"), certificate.ExportCertificatePem());
        return (At($"{name}.pem"), At($"{name}.key"));
    }

    /// <summary>Writes a certificate chain (the leaf, then the intermediate CA that signed it) and the leaf's key.</summary>
    public (string Certificate, string Key) WriteChain(string name)
    {
        var (from, until) = (DateTimeOffset.UtcNow.AddDays(-8), DateTimeOffset.UtcNow.AddDays(8));
        using var issuerKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=intermediate", issuerKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var intermediate = request.Create(_authority, from, until, [1]);
        using var issuer = intermediate.CopyWithPrivateKey(issuerKey);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var leaf = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256).Create(issuer, from, until, [2]);
        File.WriteAllText(At($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllLines(At($"{name}.pem"), [leaf.ExportCertificatePem(), intermediate.ExportCertificatePem()]);
        return (At($"{name}.pem"), At($"{name}.key"));
    }

    /// <summary>Creates client options that trust this CA.</summary>
    /// <param name="name">The client certificate's name; null for none.</param>
    public SslClientAuthenticationOptions ClientOptions(string? name = null)
    {
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
        options.CertificateChainPolicy.CustomTrustStore.Add(_authority);
        if (name is not null)
            options.ClientCertificates = [X509Certificate2.CreateFromPemFile(At($"{name}.pem"), At($"{name}.key"))];
        return options;
    }

    public void Dispose()
    {
        _authority.Dispose();
        _folder.Dispose();
    }
}
