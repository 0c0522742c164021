using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Core.Sharding;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests <c>cluster --shards</c> and the <c>shard</c> subcommands on shards of one server each.</summary>
public sealed class ShardCommandTests : ProcessTestBase
{
    private const int Keys = 1000;
    private const string Password = "secret";

    [HeavyFact]
    public async Task Local_store_grows_to_two_shards_and_shrinks_again()
    {
        using var timeout = new CancellationTokenSource(3 * Wait.Timeout);
        var (config, layout) = Configure();
        var servers = layout.Stores.Select(store => store.Servers[0]).ToArray();
        var (first, second) = (Address(servers[0].ClientPort), Address(servers[1].ClientPort));
        string[] arguments = ["cluster", "--config", config, "--data", Folder.At("data")];
        using (var plain = ServerBuild.Current.Start(arguments))
        {
            await plain.WaitForOutputAsync("All servers are ready");
            Assert.Equal("OK", Send(first, ["MSET", .. Enumerable.Range(0, Keys).SelectMany(key => new[] { $"key{key}", "value" })]));
            var map = DeploymentDiscovery.Discover([first]);
            Assert.True(map is { IsClusterMode: false, Shards: [{ Servers: [var only] }] } && only == first);
            plain.Terminate();
            Assert.Equal(ExitCode.Success, await plain.ExitCodeAsync());
        }

        await Start([.. arguments, "--shards", "2"]).WaitForOutputAsync("All servers are ready");
        var sizes = new[] { first, second }.Select(server => int.Parse(Send(server, "DBSIZE"), null)).ToList();
        Assert.Equal(Keys, sizes.Sum());
        Assert.DoesNotContain(0, sizes);

        AssertDiscovery(first, second);
        Assert.Equal(sizes, (await ReadPageAsync(servers[1].HttpPort))["shards"]!.AsArray().Select(shard => (int)shard!["keys"]!));
        Assert.True(await StatusCommand.RunAsync([second], Output) == ExitCode.Success, $"{Output}");
        Assert.Contains($"{first} (leader)", $"{Output}", StringComparison.Ordinal);

        var restart = new RestartCommand([first, second], ["false"], Wait.Timeout, Output);
        await Assert.ThrowsAsync<ConfigurationProblemException>(restart.RunAsync);

        var shards = new ShardCommand([second], Output, timeout.Token);
        Assert.Equal(1, await shards.AddAsync(second));
        await shards.MoveAsync(SlotSet.All, 1);
        Assert.Equal(("0", $"{Keys}"), (Send(first, "DBSIZE"), Send(second, "DBSIZE")));

        string[] remove = ["-a", Password, "-p", $"{second.Port}", "shard", "remove", "1", "--rate", "64mb"];
        await RunAsync(remove, ExitCode.Success, "Shard 1 has been removed. Its servers can be stopped");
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
            var file = NewCluster(1, $"requirepass = {Password}").ConfigFile;
            var layout = LocalLayout.Of(SettingsReader.Read(file).Servers, Folder.At("data"), shards: 2);
            if (FreePorts.TryTake(layout.Stores.Skip(1).SelectMany(store => store.Servers[0].Ports)))
                return (file, layout);
        }
    }
}
