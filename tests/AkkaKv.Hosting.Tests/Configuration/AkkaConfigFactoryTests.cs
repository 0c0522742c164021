using Akka.Configuration;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting.Tests.Configuration;

/// <summary>Addresses from akkakv.servers override the user's settings, which override the shipped defaults.</summary>
public sealed class AkkaConfigFactoryTests
{
    [Fact]
    public void Host_ports_and_members_come_from_the_servers()
    {
        var settings = SettingsReader.Parse(Sample.With("down-after = 1700ms"), "test");

        var config = ConfigOf(settings.For(2));

        Assert.Equal("127.0.0.1", config.GetString("akka.remote.dot-netty.tcp.hostname"));
        Assert.Equal(4052, config.GetInt("akka.remote.dot-netty.tcp.port"));
        using var store = new KeyValueStore(settings.For(2));
        var membership = ClusterActors.MembershipOf(store);
        Assert.Equal(TimeSpan.FromMilliseconds(1700), membership.DownAfter);
        Assert.Equal(
            ["127.0.0.1:4051", "127.0.0.1:4052", "127.0.0.1:4053"],
            membership.Peers.Members.Select(peer => $"{peer.Host}:{peer.ClusterPort}"));
        Assert.Equal<int>([1, 2, 3], membership.Peers.Members.Select(server => server.Id));
    }

    [Fact]
    public void User_settings_override_the_Akka_defaults()
    {
        var settings = SettingsReader.Parse(Sample.With("") + "\nakka.cluster.gossip-interval = 7s\nakka.loglevel = DEBUG", "test");

        var config = ConfigOf(settings.For(1));

        Assert.Equal(TimeSpan.FromSeconds(7), config.GetTimeSpan("akka.cluster.gossip-interval"));
        Assert.Equal("DEBUG", config.GetString("akka.loglevel"));
        Assert.Equal(TimeSpan.FromMilliseconds(500), config.GetTimeSpan("akka.cluster.leader-actions-interval"));
    }

    [Fact]
    public void User_settings_cannot_override_the_remoting_port()
    {
        var settings = SettingsReader.Parse(Sample.With("") + "\nakka.remote.dot-netty.tcp.port = 9", "test");

        Assert.Equal(4053, ConfigOf(settings.For(3)).GetInt("akka.remote.dot-netty.tcp.port"));
    }

    [Fact]
    public void Akka_split_brain_resolver_can_be_selected()
    {
        const string provider = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster";
        var settings = SettingsReader.Parse(Sample.With("") + $"\nakka.cluster.downing-provider-class = \"{provider}\"", "test");

        var config = ConfigOf(settings.For(1));

        Assert.Equal(provider, config.GetString("akka.cluster.downing-provider-class"));
        Assert.Equal("keep-majority", config.GetString("akka.cluster.split-brain-resolver.active-strategy"));
    }

    private static Config ConfigOf(KeyValueStoreOptions options) => AkkaConfigFactory.ForOwnCluster(options, Config.Empty);
}
