using Akka.Event;
using AkkaKv.Polling;

namespace AkkaKv.Hosting.Tests;

public sealed class CertificateWarningsTests
{
    private static readonly DateTimeOffset End = new(2030, 1, 31, 14, 30, 0, TimeSpan.Zero);
    private static readonly CertificateExpiry Expiry = new(CertificateExpiry.Server, "kv1.pem", "CN=kv1", End);

    private readonly CertificateWarnings _warnings = new();

    [Fact]
    public void Warnings_come_daily_for_twenty_days_and_errors_hourly_from_the_expiry()
    {
        var lines = Enumerable.Range(-30 * 24 * 60, (30 * 24 * 60) + 150)
            .SelectMany(minute => _warnings.Check([Expiry], End.AddMinutes(minute)).Select(line => (Minute: minute, line.Level, line.Text)))
            .ToLookup(static line => line.Level);

        Assert.Equal(20, lines[LogLevel.WarningLevel].Count());
        Assert.Equal([0, 60, 120], lines[LogLevel.ErrorLevel].Select(static line => line.Minute));
        Assert.StartsWith(
            "The certificate CN=kv1 in kv1.pem expired at 2030-01-31 14:30 UTC, so new TLS connections fail. Replace",
            lines[LogLevel.ErrorLevel].First().Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Renewal_is_logged_once_and_ends_the_errors()
    {
        CertificateExpiry[] renewed = [Expiry with { NotAfter = End.AddYears(1) }];
        _warnings.Check([Expiry], End);

        Assert.Equal(LogLevel.InfoLevel, Assert.Single(_warnings.Check(renewed, End)).Level);
        Assert.Empty(_warnings.Check(renewed, End.AddDays(1)));
    }

    /// <summary>Both CAs have the same name, as those of <c>certificates.sh</c> do.</summary>
    [Fact]
    public void Chain_and_CAs_are_listed_and_an_unneeded_CA_only_until_it_expires()
    {
        using CertificateFolder folder = new(), other = new();
        var (chain, key) = folder.WriteChain("kv1");
        File.WriteAllLines(folder.At("bundle.pem"), [File.ReadAllText(other.AuthorityFile), File.ReadAllText(folder.AuthorityFile)]);
        File.AppendAllText(chain, File.ReadAllText(other.Write("unneeded").Certificate));
        var certificate = new ServerCertificate(chain, key, folder.At("bundle.pem"));

        IEnumerable<string> KindsAfter(int days) =>
            certificate.ExpiriesAt(DateTimeOffset.UtcNow.AddDays(days)).Select(static expiry => expiry.Kind).Order(StringComparer.Ordinal);

        Assert.Equal(["ca", "intermediate", "other_ca", "other_ca", "server"], KindsAfter(0));
        Assert.Equal(["ca", "intermediate", "server"], KindsAfter(30));
    }
}
