using System.Security.Cryptography.X509Certificates;
using AkkaKv.TestSupport;

namespace AkkaKv.Polling.Tests;

public sealed class ServerCertificateTests : IDisposable
{
    private readonly CertificateFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>Whoever renews them replaces one file after the other.</summary>
    [Fact]
    public void New_files_are_used_as_soon_as_they_suit_each_other_and_the_former_ones_until_then()
    {
        var (certificateFile, keyFile) = _folder.Write("server");
        var problems = new List<string>();
        var certificate = new ServerCertificate(certificateFile, keyFile, _folder.AuthorityFile) { OnReloadFailed = problems.Add };
        var (newCertificate, newKey) = _folder.Write("other");

        File.Copy(newCertificate, certificateFile, overwrite: true);
        Assert.True(SpinWait.SpinUntil(() => certificate.Certificate.Subject == "CN=server" && problems.Count == 1, Patience));
        File.Copy(newKey, keyFile, overwrite: true);
        Assert.True(SpinWait.SpinUntil(() => certificate.Certificate.Subject == "CN=other", Patience));
        Assert.True(certificate.Certificate.HasPrivateKey);
        Assert.Single(problems);
    }

    [Fact]
    public void Files_that_cannot_be_used_are_refused()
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
        var problems = new List<string>();
        var running = new ServerCertificate(certificateFile, keyFile, _folder.AuthorityFile) { OnReloadFailed = problems.Add };
        var trusted = Assert.Single(running.Authority);

        File.WriteAllBytes(_folder.AuthorityFile, kind switch
        {
            "DER" => trusted.RawData,
            "key" => File.ReadAllBytes(keyFile),
            "malformed" => "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"u8.ToArray(),
            _ => [],
        });

        var refusal = Assert.Throws<IOException>(() => new ServerCertificate(certificateFile, keyFile, _folder.AuthorityFile));
        Assert.StartsWith($"authority-file {_folder.AuthorityFile} contains", refusal.Message, StringComparison.Ordinal);
        Assert.True(SpinWait.SpinUntil(() => running.Authority.Count == 0 || problems.Count > 0, Patience));
        Assert.Equal([refusal.Message], problems);
        var policy = running.CreateServerOptions(requiresCertificate: true).CertificateChainPolicy!;
        Assert.Equal(X509ChainTrustMode.CustomRootTrust, policy.TrustMode);
        Assert.Equal(trusted, Assert.Single(policy.CustomTrustStore));
    }

    private static TimeSpan Patience => TimeSpan.FromSeconds(30);
}
