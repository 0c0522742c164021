using System.Text;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Hosting;
using AkkaKv.Server.Http;
using Microsoft.Extensions.Logging;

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

    [Theory]
    [InlineData("admin", true)]
    [InlineData("reader", true)]
    [InlineData("tenant", false)]
    [InlineData("writer", false)]
    public async Task Log_events_need_read_access_to_all_keys(string user, bool areShown)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllLines(
            folder.At("users"),
            ["user default off", "user admin on >p ~* +@all", "user reader on >p (%R~*)", "user tenant on >p ~app:* +@all",
                "user writer on >p %W~* +@all"]);
        var options = SettingsReader.Parse($"akkakv.servers = [{Sample.Server(1, 1, 2, 3)}]", "test").For(1);
        using var store = new KeyValueStore(options with { UsersFile = folder.At("users") });
        using var events = new RecentEvents();
        using var cluster = new ClusterStatus(store, events);
        events.Log(LogLevel.Error, default, "The value of the key 'secret:1' is damaged", null, static (text, _) => text);
        var authorization = "Basic " + Convert.ToBase64String(Encoding.ASCII.GetBytes($"{user}:p"));

        string[] routes = [ServerStatus.Create(store, events, authorization).ToJsonString(), await cluster.GetAsync(authorization)];

        Assert.All(routes, json => Assert.Equal(areShown, json.Contains("secret:1", StringComparison.Ordinal)));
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
