namespace AkkaKv.Gateway.Tests.Monitoring;

/// <summary>Clients and exporters find the sections of INFO by the headings that Redis gives them.</summary>
public sealed class InfoSectionTests
{
    [Fact]
    public void Sections_have_the_names_headings_and_order_of_redis()
    {
        string[] headings =
        [
            "Server", "Clients", "Memory", "Persistence", "Stats", "Replication", "CPU", "Modules", "Commandstats", "Errorstats",
            "Latencystats", "Cluster", "Keyspace", "Search", "Akkakv",
        ];
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        Assert.Equal(headings, HeadingsOf(client, "all"));
        Assert.Equal(headings.Except(["Commandstats", "Latencystats", "Search"]), HeadingsOf(client, "default"));
        Assert.All(headings, heading => Assert.Equal([heading], HeadingsOf(client, heading.ToLowerInvariant())));
    }

    private static IEnumerable<string> HeadingsOf(RawClient client, string section) =>
        client.Request("INFO", section).Text.Split("\r\n").Where(static line => line.StartsWith('#')).Select(static line => line[2..]);
}
