using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Hosting;
using AkkaKv.Server.Http;

namespace AkkaKv.Server.Tests.Http;

public sealed class ClusterStatusTests
{
    [Fact]
    public async Task Status_and_metrics_report_not_ready_before_the_replica_starts()
    {
        using var store = CreateStore(Sample.Server(1, 1, 2, 3));
        using var events = new RecentEvents();
        using var cluster = new ClusterStatus(store, events);

        var status = await cluster.GetAsync("");

        Assert.Contains("\"ready\":false,\"state\":\"searching\",\"leader\":null", status, StringComparison.Ordinal);
        Assert.Contains("akkakv_ready 0\n", PrometheusWriter.Write(store), StringComparison.Ordinal);
    }

    [Fact]
    public void Metrics_and_doctor_show_an_expired_certificate_and_its_expiring_CA()
    {
        using var folder = new CertificateFolder();
        var (certificate, key) = folder.Write("kv1", isExpired: true);
        var tls = new TlsOptions { CertificateFile = certificate, KeyFile = key, CaFile = folder.AuthorityFile };
        var options = SettingsReader.Parse($"akkakv.servers = [{Sample.Server(1, 1, 2, 3)}]", "test").For(1);
        using var store = new KeyValueStore(options with { Tls = tls });

        var metrics = PrometheusWriter.Write(store);

        Assert.Matches(@"akkakv_certificate_remaining_seconds\{kind=""server""} -\d+\n", metrics);
        Assert.Matches(@"akkakv_certificate_remaining_seconds\{kind=""ca""} \d+\n", metrics);
        Assert.Equal(
            [Severity.Problem, Severity.Warning],
            DoctorCommand.CheckCertificates(tls, DateTimeOffset.UtcNow).Select(static finding => finding.Severity));
    }

    private static KeyValueStore CreateStore(string server) => new(SettingsReader.Parse($"akkakv.servers = [{server}]", "test").For(1));
}
