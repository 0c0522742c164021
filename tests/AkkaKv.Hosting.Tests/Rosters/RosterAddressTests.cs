namespace AkkaKv.Hosting.Tests.Rosters;

public sealed class RosterAddressTests
{
    [Fact]
    public void Every_setting_survives_the_roster_and_unknown_keys_are_ignored()
    {
        var server = new ServerEndpoint(7, "::1", 4050, 6379)
        {
            StreamPort = 5000,
            HttpHost = "0.0.0.0",
            HttpPort = 8080,
            SentinelPort = 26379,
            AnnounceHost = "kv.example.com",
            AnnounceClientPort = 1,
            AnnounceSentinelPort = 2,
        };

        Assert.Equal(server, RosterAddress.Parse(7, $"{RosterAddress.Format(server)} zone=a=b", out _));
    }

    [Theory]
    [InlineData("", "invalid host")]
    [InlineData("kv1:4050", "not key=value")]
    [InlineData("host=a host=b", "repeats a key")]
    [InlineData("host=a\"b cluster-port=1 client-port=2", "invalid host")]
    [InlineData("host=a cluster-port=-1 client-port=2", "cluster-port")]
    [InlineData("host=a cluster-port=1 client-port=70000", "client-port")]
    public void Invalid_address_is_reported(string address, string expected)
    {
        Assert.Null(RosterAddress.Parse(1, address, out var problem));
        Assert.Contains(expected, problem);
    }
}
