using System.Collections.Immutable;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Commands.Shards;

namespace AkkaKv.Server.Tests.Commands.Shards;

public sealed class LocalLayoutTests : IDisposable
{
    private static readonly ImmutableArray<ServerEndpoint> Default = SettingsReader.Read(ClusterCommand.DefaultConfigFile).Servers;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Shard_0_is_the_plain_cluster_and_the_others_are_ten_ports_apart()
    {
        var (plain, layout) = (Layout(null), Layout(3));

        Assert.Empty(plain.EnvironmentOf(plain.Stores.Single()));
        Assert.Equal<ServerEndpoint>(Default, layout.Stores[0].Servers);
        Assert.Equal([7001, 7011, 7021], layout.Stores.Select(store => store.Servers[0].ClientPort));
        Assert.Equal(
            [_folder.At("data"), _folder.At("data/shard-1"), _folder.At("data/shard-2")], layout.Stores.Select(store => store.Directory));
    }

    [Fact]
    public void Child_process_reads_the_ports_of_its_shard_from_the_environment()
    {
        var layout = Layout(2);

        var options = ProgramSettings.Read(ClusterCommand.DefaultConfigFile, layout.EnvironmentOf(layout.Stores[1]))!;

        Assert.Equal<ServerEndpoint>(layout.Stores[1].Servers, options.Servers);
        Assert.True(options.RedisCluster);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(30)]
    public void Ports_never_collide_and_stay_the_same_when_shards_are_added(int distance)
    {
        ImmutableArray<ServerEndpoint> servers =
            [.. Enumerable.Range(1, 3).Select(id => new ServerEndpoint(id, "localhost", 4050 + (id * distance), 7000 + (id * distance)))];

        var (few, most) = (PortsOf(Layout(2, servers)), PortsOf(Layout(LocalLayout.ShardsMax, servers)));

        Assert.Equal(most.Distinct(), most);
        Assert.Equal(most.Take(few.Count), few);

        static List<int> PortsOf(LocalLayout layout) => [.. layout.Stores.SelectMany(store => store.Servers).SelectMany(one => one.Ports)];
    }

    [Fact]
    public void Port_beyond_the_range_is_refused() => Assert.Contains(
        "would need port 65540", Assert.Throws<ConfigurationProblemException>(() => Layout(2, [new(1, "localhost", 4051, 65_530)])).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Later_start_resumes_the_mode_and_the_shards(int shards)
    {
        Layout(shards).Save();

        Assert.Equal((true, shards), (Layout(null).IsClusterMode, Layout(null).Stores.Length));
        Assert.Equal(shards + 1, Layout(shards + 1).Stores.Length);
    }

    [Fact]
    public void Fewer_shards_than_the_data_has_are_refused()
    {
        Layout(3).Save();

        Assert.Contains("shard-2", Assert.Throws<ConfigurationProblemException>(() => Layout(2)).Message, StringComparison.Ordinal);
    }

    private LocalLayout Layout(int? shards, ImmutableArray<ServerEndpoint>? servers = null) =>
        LocalLayout.Of(servers ?? Default, _folder.At("data"), shards);
}
