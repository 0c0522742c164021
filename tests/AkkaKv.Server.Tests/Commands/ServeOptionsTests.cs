using AkkaKv.Core;
using AkkaKv.Gateway.Memory;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Tests.Commands;

public sealed class ServeOptionsTests
{
    [Fact]
    public void Without_arguments_one_server_runs_where_the_console_looks_first()
    {
        var options = Resolve(null, "AKKAKV_MAX_CLIENTS=7");

        var server = Assert.Single(options.Servers);
        Assert.Equal(ServerAddress.Local[0], new ServerAddress(server.Host, server.ClientPort));
        Assert.Equal((1, Path.GetFullPath("data/local/1"), 7), (options.ServerId, options.DataDirectory, options.MaxClients));
    }

    [Theory]
    [InlineData(null, 1, "AKKAKV_SERVERS=a")]
    [InlineData(null, 2, "AKKAKV_SERVERS=a,b,c", "AKKAKV_SERVER=2")]
    [InlineData(3, 3, "AKKAKV_SERVERS=a,b,c", "AKKAKV_SERVER=not an id")]
    public void Server_is_selected_by_the_option_then_the_variable(int? option, int id, params string[] variables) =>
        Assert.Equal(id, Resolve(option, variables).ServerId);

    [Theory]
    [InlineData(1, "A server id requires a list of servers")]
    [InlineData(null, "A server id requires a list of servers", "AKKAKV_SERVER=1")]
    [InlineData(null, "Select a server with --server or AKKAKV_SERVER", "AKKAKV_SERVERS=a,b,c")]
    [InlineData(null, "AKKAKV_SERVER: invalid server id 'a'", "AKKAKV_SERVERS=a", "AKKAKV_SERVER=a")]
    [InlineData(null, "environment: akkakv.servers: must list", "AKKAKV_SERVERS=")]
    public void Incomplete_configuration_is_an_error(int? option, string problem, params string[] variables) => Assert.StartsWith(
        problem, Assert.Throws<ConfigurationProblemException>(() => Resolve(option, variables)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("", 0, 0)]
    [InlineData("", 3000, 2000)]
    [InlineData("", 120, 40)]
    [InlineData("max-memory = 2500MiB", 3000, 2500)]
    [InlineData("max-memory = 0", 3000, 0)]
    public void Heap_limit_provides_the_default_of_max_memory(string setting, long heapMiB, long maxMiB)
    {
        var limits = new ProcessLimits(heapMiB << 20, ContainerBytes: 0, HasServerGc: true);

        var options = limits.ApplyTo(SettingsReader.Parse(Sample.With(setting), "test"));

        Assert.Equal(maxMiB << 20, options.MaxMemory);
    }

    [Theory]
    [InlineData(256, 192, 192, 96)]
    [InlineData(384, 308, 288, 192)]
    [InlineData(512, 432, 400, 304)]
    [InlineData(1024, 928, 896, 614)]
    [InlineData(8192, 7872, 7840, 4915)]
    public void Data_may_fill_most_of_a_container(long containerMiB, long heapMiB, long dividedMiB, long maxMiB)
    {
        var limits = new ProcessLimits(ProcessLimits.HeapBytesIn(containerMiB << 20), containerMiB << 20, HasServerGc: true);

        var options = limits.ApplyTo(SettingsReader.Parse(Sample.With(""), "test"));

        Assert.Equal((heapMiB, maxMiB), (limits.HeapBytes >> 20, options.MaxMemory >> 20));
        Assert.Equal(dividedMiB, new HeapTable(limits.HeapBytes, options.MaxMemory).HeapBytes >> 20);
    }

    [Theory]
    [InlineData(512)]
    [InlineData(1024)]
    [InlineData(8192)]
    public void Container_has_room_for_the_allowance_of_sockets(long containerMiB)
    {
        var heapBytes = ProcessLimits.HeapBytesIn(containerMiB << 20);

        var allowance = SocketMemory.AllowanceBeside(new HeapTable(heapBytes, maxMemory: 0));

        Assert.InRange(heapBytes + allowance, 0, (containerMiB - 64) << 20);
    }

    private static KeyValueStoreOptions Resolve(int? server, params string[] variables) => ServeCommand.SelectServer(
        null, server, null, variables.Select(variable => variable.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts[1]));
}
