using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Servers with <c>bootstrap = off</c> and <c>join</c>, as in production.</summary>
[Collection(nameof(RealProcesses))]
public sealed class InitTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int[] _ports = [.. FreePorts.Take(6)];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task One_file_serves_the_first_start_growth_and_a_refill()
    {
        var (first, second) = (_ports[1], _ports[4]);
        string[] servers = ["--servers", $"127.0.0.1:{first}"];
        Configure(servers: 1);
        await using var one = Serve(1);
        await ExpectAsync(one, first, "SET key 1", "run `akkakv init`");
        Assert.Contains("Created cluster", await RunAsync(["init", .. servers]));
        Assert.Equal("+OK", await RedisClient.SendAsync(first, "SET key 1"));

        Configure(servers: 2);
        await using (var two = Serve(2))
        {
            await ExpectAsync(two, second, "GET key", "akkakv member add");
            using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
            Assert.Equal("ok\n", await http.GetStringAsync(new Uri($"http://127.0.0.1:{_ports[5]}/healthz")));
            using var readiness = await http.GetAsync(new Uri($"http://127.0.0.1:{_ports[5]}/readyz"));
            Assert.Matches("^not ready: .*akkakv member add", await readiness.Content.ReadAsStringAsync());
            Assert.Contains("exists already. Nothing was changed", await RunAsync(["init", "--servers", $"127.0.0.1:{second}"]));
            await RunAsync(
            [
                "member", "add", "2", "--read-replica", "--host", "127.0.0.1", "--cluster-port", $"{_ports[3]}",
                "--client-port", $"{second}", "--http-port", $"{_ports[5]}", .. servers,
            ]);
            await ExpectAsync(two, second, "EXISTS key", ":1");
        }

        Directory.Delete(_folder.At("2"), recursive: true);
        await using var refilled = Serve(2);
        await ExpectAsync(refilled, second, "EXISTS key", ":1");

        var config = _folder.At("akkakv.conf");
        await File.WriteAllTextAsync(config, (await File.ReadAllTextAsync(config)).Replace($"http-port = {_ports[5]}", "http-port = 0"));
        await using var doctor = new ServerProgram(["doctor", "--config", config, .. servers]);
        await doctor.ExitCodeAsync();
        Assert.Matches("has no http-port for server 2.*akkakv member replace 2 2 ", doctor.Output);
    }

    private static Task ExpectAsync(ServerProgram server, int port, string command, string reply) => server.EventuallyAsync(
        async () => (await RedisClient.SendAsync(port, command))?.Contains(reply, StringComparison.Ordinal) == true, reply);

    private static async Task<string> RunAsync(string[] arguments)
    {
        await using var program = new ServerProgram(arguments);
        Assert.True(await program.ExitCodeAsync() == ExitCode.Success, program.Output);
        return program.Output;
    }

    private void Configure(int servers)
    {
        var all = _ports.Chunk(3).Take(servers).ToList();
        File.WriteAllText(_folder.At("akkakv.conf"), $$"""
            akkakv {
              servers = [{{string.Join(", ", all.Select((ports, i) => Sample.Server(i + 1, ports[0], ports[1], ports[2])))}}]
              join = [{{string.Join(", ", all.Select(ports => $"\"127.0.0.1:{ports[1]}\""))}}]
              bootstrap = off
              max-value-size = 1MiB
              log-segment-size = 8MiB
            }
            """);
    }

    private ServerProgram Serve(int id) =>
        new("serve", "--config", _folder.At("akkakv.conf"), "--server", $"{id}", "--data", _folder.At($"{id}"));
}
