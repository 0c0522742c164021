using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Cli;
using AkkaKv.Core.Sharding;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Commands.Shards;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests <c>cluster --shards</c> and the <c>shard</c> subcommands on shards of one server each.</summary>
[Collection(nameof(RealProcesses))]
public sealed class ShardCommandTests : IDisposable
{
    private const int Keys = 1000;
    private const string Password = "secret";

    private readonly TemporaryFolder _folder = new();
    private readonly StringWriter _output = new();
    private readonly CancellationTokenSource _timeout = new(3 * ServerProgram.WaitTimeout);

    public void Dispose()
    {
        _timeout.Dispose();
        _output.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Local_store_grows_to_two_shards_and_shrinks_again()
    {
        var (config, layout) = Configure();
        var servers = layout.Stores.Select(store => store.Servers[0]).ToArray();
        var (first, second) = (Address(servers[0].ClientPort), Address(servers[1].ClientPort));
        string[] arguments = ["cluster", "--config", config, "--data", _folder.At("data")];
        await using (var plain = new ServerProgram(arguments))
        {
            await plain.WaitForOutputAsync("All servers are ready");
            Assert.Equal("OK", Send(first, ["MSET", .. Enumerable.Range(0, Keys).SelectMany(key => new[] { $"key{key}", "value" })]));
            var map = DeploymentDiscovery.Discover([first]);
            Assert.True(map is { IsClusterMode: false, Shards: [{ Servers: [var only] }] } && only == first);
            plain.Terminate();
            Assert.Equal(ExitCode.Success, await plain.ExitCodeAsync());
        }

        await using var cluster = new ServerProgram([.. arguments, "--shards", "2"]);
        await cluster.WaitForOutputAsync("All servers are ready");
        var sizes = new[] { first, second }.Select(server => int.Parse(Send(server, "DBSIZE"), null)).ToList();
        Assert.Equal(Keys, sizes.Sum());
        Assert.DoesNotContain(0, sizes);

        AssertDiscovery(first, second);
        Assert.Equal(sizes, (await ReadPageAsync(servers[1].HttpPort))["shards"]!.AsArray().Select(shard => (int)shard!["keys"]!));
        Assert.True(await StatusCommand.RunAsync([second], _output) == ExitCode.Success, $"{_output}");
        Assert.Contains($"{first} (leader)", $"{_output}", StringComparison.Ordinal);

        var restart = new RestartCommand([first, second], ["false"], ServerProgram.WaitTimeout, _output);
        await Assert.ThrowsAsync<ConfigurationProblemException>(restart.RunAsync);

        var shards = new ShardCommand([second], _output, _timeout.Token);
        Assert.Equal(1, await shards.AddAsync(second));
        await shards.MoveAsync(SlotSet.All, 1);
        Assert.Equal(("0", $"{Keys}"), (Send(first, "DBSIZE"), Send(second, "DBSIZE")));

        await using var remove = new ServerProgram("-a", Password, "-p", $"{second.Port}", "shard", "remove", "1", "--rate", "64mb");
        Assert.True(await remove.ExitCodeAsync() == ExitCode.Success, remove.Output);
        Assert.Contains("Shard 1 has been removed. Its servers can be stopped", remove.Output, StringComparison.Ordinal);
        Assert.Equal($"{Keys}", Send(first, "DBSIZE"));
        Assert.Equal([first], DeploymentDiscovery.Discover([second]).Shards.SelectMany(shard => shard.Servers));
    }

    private static ServerAddress Address(int port) => new("127.0.0.1", port) { Credentials = Credentials.From(null, Password) };

    private static string Send(ServerAddress server, params string[] command)
    {
        using var connection = new FailoverConnection([server]);
        return connection.Execute(command).ToString();
    }

    /// <summary>A user without admin permission finds the same shards through CLUSTER SHARDS.</summary>
    private static void AssertDiscovery(ServerAddress first, ServerAddress second)
    {
        Assert.Equal("OK", Send(first, "ACL", "SETUSER", "app", "on", ">app", "~*", "+@all", "-@admin"));
        var admin = DeploymentDiscovery.Discover([second]);
        var restricted = DeploymentDiscovery.Discover([first with { Credentials = new("app", "app") }]);

        Assert.Equal((true, false), (admin.Directory is not null, restricted.Directory is not null));
        Assert.All([admin, restricted], map => Assert.Equal(
            [(0, "0-8191", first.Port), (1, "8192-16383", second.Port)],
            map.Shards.Select(shard => (shard.Id, $"{shard.Slots}", shard.Servers.Single().Port))));
    }

    private static async Task<JsonNode> ReadPageAsync(int port)
    {
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($":{Password}")));
        return JsonNode.Parse(await http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/shards")))!;
    }

    /// <summary>Writes a configuration for which the derived ports are free too.</summary>
    private (string File, LocalLayout Layout) Configure()
    {
        while (true)
        {
            var (file, _) = _folder.Configure(1);
            var layout = LocalLayout.Of(SettingsReader.Read(file).Servers, _folder.At("data"), shards: 2);
            if (!FreePorts.TryTake(layout.Stores.Skip(1).SelectMany(store => store.Servers[0].Ports)))
                continue;
            File.AppendAllText(file, $"akkakv.requirepass = {Password}\n");
            return (file, layout);
        }
    }
}
