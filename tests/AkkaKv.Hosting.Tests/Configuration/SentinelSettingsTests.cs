using AkkaKv.Gateway;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting.Tests.Configuration;

public sealed class SentinelSettingsTests
{
    private const string Announced =
        "sentinel-port = 26379, announce-host = kv.example, announce-client-port = 1, announce-sentinel-port = 2";

    [Theory]
    [InlineData("", "::1", 6379, 0)]
    [InlineData("sentinel-port = 26379", "::1", 6379, 26379)]
    [InlineData(Announced, "kv.example", 1, 2)]
    public void Announced_addresses_default_to_the_bound_ones(string server, string host, int clientPort, int sentinelPort) =>
        Assert.Equal(
            new ServerListing(1, "[::1]:6379", host, clientPort, sentinelPort) { PeerHost = "::1", StreamPort = 4150 },
            Parse(server).Self.Listing);

    [Fact]
    public void Sentinel_can_be_switched_on_by_a_rolling_restart() =>
        Assert.Equal(Parse("").Replication.Configuration, Parse(Announced, name: "shop").Replication.Configuration);

    [Theory]
    [InlineData("sentinel-port = 65536", "x", "servers[0].sentinel-port")]
    [InlineData("sentinel-port = 6379", "x", "6379 is used twice")]
    [InlineData("announce-client-port = -1", "x", "servers[0].announce-client-port")]
    [InlineData("announce-sentinel-port = 1", "x", "requires sentinel-port")]
    [InlineData("announce-host = \"\"", "x", "servers[0].announce-host")]
    [InlineData("", "my master", "akkakv.sentinel-name")]
    [InlineData("", "", "akkakv.sentinel-name")]
    public void Error_names_the_invalid_setting(string server, string name, string culprit) =>
        Assert.Contains(culprit, Assert.Throws<ConfigurationProblemException>(() => Parse(server, name)).Message, StringComparison.Ordinal);

    private static KeyValueStoreOptions Parse(string server, string name = "mymaster") => SettingsReader.Parse(
        $$"""
        akkakv.sentinel-name = "{{name}}"
        akkakv.servers = [{
          id = 1, host = "::1", cluster-port = 4050, client-port = 6379, http-port = 0
          {{server}}
        }]
        """, "test").For(1);
}
