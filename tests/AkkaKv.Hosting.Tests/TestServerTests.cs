using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Hosting.Tests;

/// <summary>The server for an application's tests, and port 0.</summary>
public sealed class TestServerTests
{
    [Fact]
    public async Task Servers_are_independent_small_and_leave_nothing_behind()
    {
        var servers = await Task.WhenAll(KeyValueTestServer.StartAsync(), KeyValueTestServer.StartAsync());
        await using var other = servers[1];
        var directory = new DirectoryInfo(servers[0].Store.Options.DataDirectory);
        await using (var server = servers[0])
        {
            await server.Store.PutStringAsync("color", "blue");

            Assert.Equal("blue", await server.Store.GetStringAsync("color"));
            Assert.Null(await other.Store.GetStringAsync("color"));
            Assert.Equal($"127.0.0.1:{server.Port}", server.ConnectionString);
            Assert.InRange(directory.EnumerateFiles().Sum(static file => file.Length), 1, 6 << 20);
        }

        await servers[0].DisposeAsync();
        Assert.False(Directory.Exists(directory.FullName));
        await Assert.ThrowsAsync<KeyValueStoreException>(() => servers[0].Store.GetAsync("color"));
    }

    [Fact]
    public async Task Server_takes_values_and_commands_that_are_longer_than_its_log_segments()
    {
        await using var server = await EmbeddedServers.StartTestServerAsync(options => options with { SnapshotAfter = 1 << 20 });
        var value = new byte[12 << 20];
        new Random(1).NextBytes(value);

        await server.Store.PutAsync("large", value);
        await Task.WhenAll(Enumerable.Range(1, 8).Select(i => server.Store.PutAsync($"{i}", value.AsMemory(0, i * 300_000))));
        await server.Store.ExecuteAsync("RPUSH", ["list", .. value.Chunk(100_000)]);

        Assert.Equal(value, await server.Store.GetAsync("large"));
        Assert.Equal(10, (await server.Store.ExecuteAsync("DBSIZE", [])).AsInt64());
        await Wait.UntilAsync(() => Directory.EnumerateFiles(server.Store.Options.DataDirectory, "snapshot*").Any());
    }

    [Fact]
    public async Task Redis_client_is_served_at_once_with_the_given_options()
    {
        await using var server = await KeyValueTestServer.StartAsync(options => options with { Requirepass = "secret" });
        using var client = new TcpClient("127.0.0.1", server.Port);
        using var replies = new StreamReader(client.GetStream());

        client.Client.Send("GET a\r\nAUTH secret\r\nHSETEX h FIELDS 1 a b\r\n"u8);

        Assert.StartsWith("-NOAUTH", await replies.ReadLineAsync(), StringComparison.Ordinal);
        Assert.Equal("+OK", await replies.ReadLineAsync());
        Assert.Equal(":1", await replies.ReadLineAsync());
    }

    [Fact]
    public async Task Failed_start_names_its_cause_and_leaves_nothing_behind()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        List<string> directories = [];
        Task StartAsync(params ServerEndpoint[] servers) => KeyValueTestServer.StartAsync(options =>
        {
            directories.Add(options.DataDirectory);
            return options with { Servers = [.. servers], AkkaConfig = "akka.loglevel = OFF" };
        });

        var client = await Assert.ThrowsAsync<IOException>(() => StartAsync(new ServerEndpoint(1, "127.0.0.1", 0, port)));
        var stream = await Assert.ThrowsAsync<IOException>(
            () => StartAsync(new ServerEndpoint(1, "127.0.0.1", 0, 0) { StreamPort = port }));
        await Assert.ThrowsAsync<ConfigurationProblemException>(() => StartAsync());

        Assert.All([client, stream], failure => Assert.Contains($":{port}", failure.Message, StringComparison.Ordinal));
        Assert.DoesNotContain(directories, Directory.Exists);
    }

    [Fact]
    public async Task Embedded_server_with_port_0_keeps_its_data_across_a_restart()
    {
        await using var servers = new EmbeddedServers();
        var options = EmbeddedServers.OptionsFor(servers.Folder.Root) with { Servers = [new(1, "127.0.0.1", 0, 0)] };
        await servers.StartAsync(options);
        await servers[1].PutStringAsync("color", "blue");
        await servers.StopAsync(1);

        await servers.StartAsync(options);

        Assert.Equal("blue", await servers[1].GetStringAsync("color"));
        Assert.Equal(3, servers[1].Options.Self.Ports.Count(static port => port > 0));
    }

    [Fact]
    public void Port_0_is_refused_for_several_servers()
    {
        var options = new KeyValueStoreOptions { Servers = [.. Enumerable.Range(1, 3).Select(id => new ServerEndpoint(id, "::1", 0, 0))] };

        var problem = Assert.Throws<ConfigurationProblemException>(() => new KeyValueStore(options with { ServerId = 1 }));

        Assert.Contains("servers[0].cluster-port", problem.Message, StringComparison.Ordinal);
    }
}
