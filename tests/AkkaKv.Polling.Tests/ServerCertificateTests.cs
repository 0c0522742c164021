using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Polling.Tests;

public sealed class ServerCertificateTests : IDisposable
{
    private readonly CertificateFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>Renewal replaces the certificate and the key one after the other.</summary>
    [Fact]
    public void Renewed_certificate_is_used_only_once_its_key_matches()
    {
        var (certificateFile, keyFile) = _folder.Write("server");
        var errors = new List<string>();
        var certificate = new ServerCertificate(certificateFile, keyFile, _folder.AuthorityFile) { OnReloadFailed = errors.Add };
        var (newCertificate, newKey) = _folder.Write("other");

        File.Copy(newCertificate, certificateFile, overwrite: true);
        Assert.True(SpinWait.SpinUntil(() => certificate.Certificate.Subject == "CN=server" && errors.Count == 1, TestTimeout));
        File.Copy(newKey, keyFile, overwrite: true);
        Assert.True(SpinWait.SpinUntil(() => certificate.Certificate.Subject == "CN=other", TestTimeout));
        Assert.True(certificate.Certificate.HasPrivateKey);
        Assert.Single(errors);
    }

    [Fact]
    public void Missing_or_invalid_files_are_rejected()
    {
        var (certificateFile, keyFile) = _folder.Write("server");
        Assert.Throws<FileNotFoundException>(() => new ServerCertificate(_folder.At("none.pem"), keyFile, ""));
        Assert.Throws<IOException>(() => new ServerCertificate(certificateFile, _folder.Write("other").Key, ""));
        Assert.Throws<IOException>(() => new ServerCertificate(keyFile, keyFile, ""));
    }

    [Theory]
    [InlineData("empty")]
    [InlineData("DER")]
    [InlineData("key")]
    [InlineData("malformed")]
    public void Authority_file_without_a_certificate_is_refused_at_start_and_on_renewal(string kind)
    {
        var (certificateFile, keyFile) = _folder.Write("server");
        var errors = new List<string>();
        var running = new ServerCertificate(certificateFile, keyFile, _folder.AuthorityFile) { OnReloadFailed = errors.Add };
        var trusted = Assert.Single(running.Authority);

        File.WriteAllBytes(_folder.AuthorityFile, kind switch
        {
            "DER" => trusted.RawData,
            "key" => File.ReadAllBytes(keyFile),
            "malformed" => "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"u8.ToArray(),
            _ => [],
        });

        var refusal = Assert.Throws<IOException>(() => new ServerCertificate(certificateFile, keyFile, _folder.AuthorityFile));
        Assert.StartsWith($"ca-file {_folder.AuthorityFile} contains", refusal.Message, StringComparison.Ordinal);
        Assert.True(SpinWait.SpinUntil(() => running.Authority.Count == 0 || errors.Count > 0, TestTimeout));
        Assert.Equal([refusal.Message], errors);
        var policy = running.CreateServerOptions(requiresCertificate: true).CertificateChainPolicy!;
        Assert.Equal(X509ChainTrustMode.CustomRootTrust, policy.TrustMode);
        Assert.Equal(trusted, Assert.Single(policy.CustomTrustStore));
    }

    private static TimeSpan TestTimeout => TimeSpan.FromSeconds(30);
}
