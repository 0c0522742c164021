using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Commands;

public sealed class DefaultConfigTests
{
    [Fact]
    public void Default_configuration_has_three_loopback_servers()
    {
        var settings = SettingsReader.Read(ClusterCommand.DefaultConfigFile);

        Assert.Equal([7001, 7002, 7003], settings.Servers.Select(server => server.ClientPort));
        Assert.Equal([8001, 8002, 8003], settings.Servers.Select(server => server.HttpPort));
        Assert.Equal([26379, 26380, 26381], settings.Servers.Select(server => server.SentinelPort));
        Assert.All(settings.Servers, server => Assert.Equal("127.0.0.1", server.Host));
    }
}
