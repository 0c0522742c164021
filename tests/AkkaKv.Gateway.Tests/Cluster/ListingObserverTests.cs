using System.Globalization;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Tests.Sentinel;

namespace AkkaKv.Gateway.Tests.Cluster;

/// <summary>
/// Each step is <c>time servers =&gt; listing</c>, with servers as in <see cref="SentinelPolicyTests"/>. A listing is the ids of its
/// servers in order; <c>!</c> follows one that is down, and <c>?</c> stands for no listing.
/// </summary>
public sealed class ListingObserverTests
{
    private readonly ListingObserver _observer = new();

    [Theory]
    [InlineData("0 fLf => 213", "500 ffL => 312")]
    [InlineData("0 fDf => 12!3")]
    [InlineData("0 unready => ?", "500 Lff => 123")]
    public void Leader_is_listed_first_unless_it_cannot_serve(params string[] steps) => Run(steps);

    [Theory]
    [InlineData("0 fLf => 213", "500 fL- => 213", "1000 fLf => 213")]
    [InlineData("0 fLf => 213", "500 unready => 213", "1000 --L => 312", "1050 f-L => 312", "1150 f-L => 312!", "1200 ffL => 312")]
    [InlineData("0 fLf => 213", "500 fL- => 213", "1000 fL- => 213!", "1500 fL- => 213!")]
    public void Server_is_down_only_after_repeated_reports(params string[] steps) => Run(steps);

    [Theory]
    [InlineData("0 fL- => 213!")]
    [InlineData("0 fLf => 213", "9000 f-L => 312!")]
    [InlineData("0 fLf => 213", "9000 unready => ?")]
    public void Rare_caller_gets_the_current_state(params string[] steps) => Run(steps);

    [Fact]
    public void Server_that_is_cut_off_has_no_listing() =>
        Run(["0 fLf => 213", "500 unready => 213", "2000 unready => 213", "2500 unready => ?", "3000 fLf => 213"]);

    [Fact]
    public void Listing_has_the_announced_and_the_peer_address()
    {
        var status = SentinelPolicyTests.StatusOf("L");
        var server = GatewayFixture.Listings(1)[0] with { PeerHost = "10.0.0.1", StreamPort = 4150 };

        var listing = _observer.Observe(status, [server], 0)!;

        Assert.Equal(status.ClusterId, listing.Cluster);
        Assert.Equal(new ShardServer(1, "kv1", 6379, "10.0.0.1", 4150), Assert.Single(listing.Servers));
        Assert.Same(listing, _observer.Observe(status, [server], 500));
    }

    private void Run(string[] steps)
    {
        foreach (var step in steps)
        {
            var (time, servers) = (long.Parse(step.Split(' ')[0], CultureInfo.InvariantCulture), step.Split(' ')[1]);
            var listing = _observer.Observe(SentinelPolicyTests.StatusOf(servers), GatewayFixture.Listings(3), time);
            var ids = listing?.Servers.Select(server => $"{server.Id}{(server.IsDown ? "!" : "")}") ?? ["?"];
            Assert.Equal(step, $"{time} {servers} => {string.Concat(ids)}");
        }
    }
}
