using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Cluster;

namespace AkkaKv.Gateway.Tests.Routing;

public sealed class PrimaryAnnouncerTests
{
    [Fact]
    public void New_primary_of_another_shard_is_announced_once_this_shard_redirects_to_it()
    {
        using var fixture = new GatewayFixture();
        var subscriber = fixture.Connect();
        var announcer = new PrimaryAnnouncer(fixture.Context.View, fixture.Context.Topology, fixture.Context.Channels);
        subscriber.Do("SUBSCRIBE", "__Booksleeve_MasterChanged");
        new MovingSlot(fixture).SendAway();
        announcer.Check();
        Assert.Equal("[pong, ]", subscriber.Do("PING"));
        var listing = TestShards.Listing(1);
        listing = listing with { Version = 99, Servers = [listing.Primary with { ClientPort = 7009 }] };

        fixture.Submit<ShardLearn>(ShardEncoder.Encode(fixture.Replica.State.Shard!.Directory.With(1, listing)));
        announcer.Check();

        Assert.Equal("[message, __Booksleeve_MasterChanged, *]", $"{subscriber.Read()}");
        Assert.Equal("-MOVED 15495 shard1:7009", fixture.Connect().Do("GET", "a"));
    }
}
