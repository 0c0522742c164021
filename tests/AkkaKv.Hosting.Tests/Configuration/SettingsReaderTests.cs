using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting.Tests.Configuration;

public sealed class SettingsReaderTests
{
    [Fact]
    public void File_with_only_servers_uses_the_defaults()
    {
        var settings = SettingsReader.Parse(Sample.With(""), "test");

        Assert.Equal([1, 2, 3], settings.Servers.Select(server => server.Id));
        Assert.Equal([0, 1, 2], settings.Servers.Select(server => (int)server.Ordinal.Ordinal));
        Assert.Equal(TimeSpan.FromMilliseconds(400), settings.Lease);
        Assert.Equal(TimeSpan.FromMilliseconds(50), settings.HeartbeatInterval);
        Assert.Equal(TimeSpan.FromSeconds(5), settings.RequestTimeout);
        Assert.Equal(ReadMode.Lease, settings.Reads);
        Assert.False(settings.CountReceived);
        Assert.Equal(64 * 1024, settings.MaxKeySize);
        Assert.Equal(512 * 1024 * 1024, settings.MaxValueSize);
        Assert.Equal(TimeSpan.FromHours(24), settings.ScrubInterval);
    }

    [Fact]
    public void Ordinals_are_ordered_by_id()
    {
        var text = $"akkakv.servers = [{Sample.Server(9, 1, 2, 3)}, {Sample.Server(2, 4, 5, 6)}, {Sample.Server(5, 7, 8, 9)}]";

        var settings = SettingsReader.Parse(text, "test");

        Assert.Equal(new ReplicaId(0), settings.Server(2).Ordinal);
        Assert.Equal(new ReplicaId(1), settings.Server(5).Ordinal);
        Assert.Equal(new ReplicaId(2), settings.Server(9).Ordinal);
    }

    [Fact]
    public void File_overrides_the_defaults()
    {
        var settings = SettingsReader.Parse(
            Sample.With("""
                lease = 2s
                reads = read-index
                count-received = on
                max-clients = 7
                data-directory = elsewhere
                client-idle-timeout = 5m
                scrub-interval = 7d
                """), "test");

        Assert.Equal(TimeSpan.FromSeconds(2), settings.Lease);
        Assert.Equal(ReadMode.ReadIndex, settings.Reads);
        Assert.True(settings.CountReceived);
        Assert.Equal(7, settings.MaxClients);
        Assert.Equal("elsewhere", settings.DataDirectory);
        Assert.Equal(TimeSpan.FromMinutes(5), settings.ClientIdleTimeout);
        Assert.Equal(TimeSpan.FromDays(7), settings.ScrubInterval);
    }

    [Theory]
    [InlineData("lease = 2s", true)]
    [InlineData("count-received = on", true)]
    [InlineData("max-clients = 7", false)]
    public void Configuration_hash_covers_only_settings_that_must_match(string line, bool differs)
    {
        Assert.Equal(differs, ConfigurationOf("") != ConfigurationOf(line));

        static ulong ConfigurationOf(string text)
        {
            var settings = SettingsReader.Parse(Sample.With(text), "test");
            return settings.For(1).Replication.Configuration;
        }
    }

    [Theory]
    [InlineData("leese = 1s", "akkakv.leese")]
    [InlineData("max-clients = many", "akkakv.max-clients")]
    [InlineData("max-clients = 0", "akkakv.max-clients")]
    [InlineData("client-threads = 65", "akkakv.client-threads")]
    [InlineData("client-output-buffer-limit = \"pubsub 1mb\"", "akkakv.client-output-buffer-limit")]
    [InlineData("notify-keyspace-events = KEy", "akkakv.notify-keyspace-events")]
    [InlineData("lease = soon", "akkakv.lease")]
    [InlineData("lease = 400 parsecs", "akkakv.lease")]
    [InlineData("lease = infinite", "akkakv.lease")]
    [InlineData("lease = -1s", "akkakv.lease")]
    [InlineData("lease = 299ms", "akkakv.lease")]
    [InlineData("heartbeat-interval = 100ms", "akkakv.lease")]
    [InlineData("heartbeat-interval = 1ms", "akkakv.heartbeat-interval")]
    [InlineData("reads = dirty", "akkakv.reads")]
    [InlineData("count-received = perhaps", "akkakv.count-received")]
    [InlineData("request-timeout = 1ms", "akkakv.request-timeout")]
    [InlineData("max-value-size = 513MiB", "akkakv.max-value-size")]
    [InlineData("max-value-size = big", "akkakv.max-value-size")]
    [InlineData("max-key-size = 65KiB", "akkakv.max-key-size")]
    [InlineData("log-segment-size = 4MiB", "akkakv.log-segment-size")]
    [InlineData("max-value-size = 64MiB", "akkakv.log-segment-size")]
    [InlineData("log-segment-size = 32000001", "akkakv.log-segment-size")]
    [InlineData("data-directory = \"\"", "akkakv.data-directory")]
    [InlineData("snapshot-after = 1", "akkakv.snapshot-after")]
    [InlineData("scrub-interval = 999ms", "akkakv.scrub-interval")]
    [InlineData("scrub-interval = 366d", "akkakv.scrub-interval")]
    [InlineData("tls = on", "akkakv.tls")]
    [InlineData("tls { certificate = a }", "akkakv.tls.certificate")]
    [InlineData("tls.clients = on", "akkakv.tls.certificate-file")]
    [InlineData("tls.certificate-file = a", "akkakv.tls.key-file")]
    [InlineData("tls { certificate-file = a, key-file = b, clients = on, client-certificates = on }", "akkakv.tls.client-certificates")]
    [InlineData("tls { certificate-file = no-such.pem, key-file = no-such.key }", "no-such.pem")]
    public void Error_names_the_invalid_setting(string setting, string key)
    {
        var problem = ErrorOf(Sample.With(setting));

        Assert.Contains(key, problem, StringComparison.Ordinal);
        Assert.StartsWith("test", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[]", "0")]
    [InlineData("[1]", "servers[0]")]
    [InlineData("12", "akkakv.servers")]
    [InlineData("[{ id = 1 }]", "servers[0]")]
    [InlineData("[{ id = one, host = a, cluster-port = 1, client-port = 2, http-port = 3 }]", "servers[0].id")]
    [InlineData("[{ id = 0, host = a, cluster-port = 1, client-port = 2, http-port = 3 }]", "servers[0].id")]
    [InlineData("[{ id = 256, host = a, cluster-port = 1, client-port = 2, http-port = 3 }]", "servers[0].id")]
    [InlineData("[{ id = 1, host = a, cluster-port = 0, client-port = 2, http-port = 3 }]", "servers[0].cluster-port")]
    [InlineData("[{ id = 1, host = a, cluster-port = 1, client-port = 65536, http-port = 3 }]", "servers[0].client-port")]
    [InlineData("[{ id = 1, host = \"\", cluster-port = 1, client-port = 2, http-port = 3 }]", "servers[0].host")]
    [InlineData("[{ id = 1, host = a, cluster-port = 1, client-port = 2, http-port = 2 }]", "a:2")]
    [InlineData("[{ id = 1, host = a, cluster-port = 1, client-port = 2, http-port = 3, rack = 4 }]", "servers[0].rack")]
    public void Error_names_the_invalid_server_entry(string servers, string culprit) =>
        Assert.Contains(culprit, ErrorOf($"akkakv.servers = {servers}"), StringComparison.Ordinal);

    [Fact]
    public void Duplicate_server_id_is_rejected()
    {
        var text = $"akkakv.servers = [{Sample.Server(1, 1, 2, 3)}, {Sample.Server(1, 4, 5, 6)}, {Sample.Server(3, 7, 8, 9)}]";

        Assert.Contains("id 1", ErrorOf(text), StringComparison.Ordinal);
    }

    [Fact]
    public void Duplicate_port_on_one_host_is_rejected()
    {
        var text = $"akkakv.servers = [{Sample.Server(1, 1, 2, 3)}, {Sample.Server(2, 4, 5, 2)}, {Sample.Server(3, 7, 8, 9)}]";

        Assert.Contains("127.0.0.1:2", ErrorOf(text), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(6)]
    [InlineData(8)]
    [InlineData(9)]
    public void Unsupported_server_count_is_rejected(int count)
    {
        var servers = Enumerable.Range(1, count).Select(id => Sample.Server(id, (10 * id) + 1, (10 * id) + 2, (10 * id) + 3));

        Assert.Contains($"not {count}", ErrorOf($"akkakv.servers = [{string.Join(", ", servers)}]"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, "akkakv {\n  lease = 1s\n  servers = [ { id = 1 ]\n}\n")]
    [InlineData(2, "# it's } fine\nakkakv {\n  lease = 1s\n")]
    [InlineData(4, "akkakv {\n  lease = 1s\n}\n}\n")]
    [InlineData(2, "akkakv {\n  data-directory = \"a }\n}\n")]
    [InlineData(5, "x = \"\"\"\n{\n\"\"\"\n# {\ny = \"\"\"\n")]
    [InlineData(2, "akkakv {\n  servers = [ id = 1 ]\n}\n")]
    [InlineData(3, "akkakv {\n  // [\n  servers = [ @ ]\n}\n")]
    [InlineData(2, "akkakv {\n  data-directory = C:\\data\n}\n")]
    [InlineData(3, "akkakv {\n  lease = 1s\n  data-directory = a=b\n  reads = lease\n}\n")]
    [InlineData(2, "akkakv {\n  data-directory = ${NO_SUCH_VARIABLE}\n  reads = lease\n}\n")]
    public void Syntax_error_names_the_line(int line, string text) =>
        Assert.StartsWith($"test: line {line}: ", ErrorOf(text), StringComparison.Ordinal);

    [Theory]
    [InlineData("akkakw { }", "akkakw")]
    [InlineData("akkakv = 7", "akkakv")]
    public void Invalid_top_level_section_is_rejected(string text, string name) =>
        Assert.Contains(name, ErrorOf(text), StringComparison.Ordinal);

    [Fact]
    public void Error_names_the_missing_file() => Assert.Contains(
        "no-such.conf",
        Assert.Throws<ConfigurationProblemException>(() => SettingsReader.Read("no-such.conf")).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Error_for_an_unknown_server_id_lists_the_configured_ids()
    {
        var settings = SettingsReader.Parse(Sample.With(""), "test");

        var problem = Assert.Throws<ConfigurationProblemException>(() => settings.Server(4));

        Assert.Contains("4", problem.Message, StringComparison.Ordinal);
        Assert.Contains("1, 2, 3", problem.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("lease = soon", "akkakv.lease: invalid duration 'soon' (example: 400ms)")]
    [InlineData("max-memory = lots", "akkakv.max-memory: invalid size 'lots' (example: 64KiB)")]
    [InlineData("max-data = 1GiB", "akkakv.max-data: requires tiering = on. Without tiering, set max-memory")]
    [InlineData("client-threads = 65", "akkakv.client-threads: must be between 0 and 64, but is 65")]
    public void Error_names_the_key_the_value_and_what_is_valid(string setting, string error) =>
        Assert.Equal($"test: {error}", ErrorOf(Sample.With(setting)));

    [Theory]
    [InlineData("", false, 0)]
    [InlineData("tiering = on", true, 0)]
    [InlineData("tiering = on, max-data = \"20GiB\"", true, 20L << 30)]
    public void Tiering_is_off_and_unlimited_by_default(string settings, bool tiering, long maxData)
    {
        var options = SettingsReader.Parse(Sample.With(settings), "test").For(1);
        Assert.Equal((tiering, maxData), (options.Tiering, options.MaxData));
    }

    private static string ErrorOf(string text) =>
        Assert.Throws<ConfigurationProblemException>(() => SettingsReader.Parse(text, "test")).Message;
}
