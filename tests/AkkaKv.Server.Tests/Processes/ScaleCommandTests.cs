using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Hosting;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Commands.Scaling;
using AkkaKv.Server.Commands.Shards;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests <c>scale</c> with servers that are configured as by the Helm chart. <c>.ci/helm</c> tests the chart itself.</summary>
public sealed class ScaleCommandTests : ProcessTestBase
{
    private static readonly ServerAddress Login = new("127.0.0.1", 1);

    private readonly ServerPorts _ports = ServerPorts.Free();

    [HeavyFact]
    public async Task Members_and_shards_come_and_go_and_their_directories_are_used_again()
    {
        using var timeout = new CancellationTokenSource(6 * Wait.Timeout);
        var token = timeout.Token;
        Serve(0, 1);
        var second = Serve(0, 2);
        var refusal = await Assert.ThrowsAsync<ConfigurationProblemException>(() => Scale(1, 2).ApplyAsync(mayInit: false, token));
        Assert.Contains("--init", refusal.Message, StringComparison.Ordinal);

        // A server that does not answer may have the data.
        await Assert.ThrowsAsync<IOException>(() => Scale(1, 3, TimeSpan.Zero).ApplyAsync(mayInit: true, token));
        Assert.DoesNotContain("Created", $"{Output}", StringComparison.Ordinal);

        await Scale(1, 2).ApplyAsync(mayInit: true, token);
        Assert.Equal("OK", Send(0, 2, "SET", "key", "value"));
        await Scale(1, 1).ShrinkAsync(token);
        Assert.Equal(ExitCode.Success, await second.ExitCodeAsync());
        second = Serve(0, 2);
        await Scale(1, 2).ApplyAsync(mayInit: true, token);
        Assert.Contains("because server 2 was removed", second.Output, StringComparison.Ordinal);
        Assert.Equal("value", Send(0, 2, "GET", "key"));
        Assert.DoesNotContain("akkakv.servers differs", second.Output, StringComparison.Ordinal);

        // The key's slot is in the upper half.
        var shard = Serve(1, 1);
        await Scale(2, 1).ApplyAsync(mayInit: false, token);
        Assert.Equal(("0", "1"), (Send(0, 1, "DBSIZE"), Send(1, 1, "DBSIZE")));

        // At the lowest rate, the removal is still copying when it is reversed.
        string[] ballast = [.. Enumerable.Range(0, 8).Select(static number => $"{{key}}{number}")];
        Assert.All(ballast, key => Assert.Equal("OK", Send(1, 1, "SET", key, new string('x', 900_000))));
        var slow = new ShardCommand([AddressOf(0, 1)], Output, token) { Waits = false, BytesPerSecond = MovePlan.BytesPerSecondMin };
        await slow.RemoveAsync(1);
        await Scale(2, 1).ApplyAsync(mayInit: false, token);
        Assert.Equal(("0", $"{ballast.Length}"), (Send(0, 1, "DBSIZE"), Send(1, 1, ["DEL", .. ballast])));

        await Scale(1, 1).ShrinkAsync(token);
        Assert.Equal("1", Send(0, 1, "DBSIZE"));

        var removed = await Assert.ThrowsAsync<IOException>(() => Scale(2, 1, TimeSpan.Zero).ApplyAsync(mayInit: false, token));
        Assert.Contains("has been removed. Restart", removed.Message, StringComparison.Ordinal);
        shard.Kill();
        shard = Serve(1, 1);
        await Scale(2, 1).ApplyAsync(mayInit: false, token);
        Assert.Contains("has joined as shard 2", $"{Output}", StringComparison.Ordinal);
        Assert.Equal("value", Send(1, 1, "GET", "key"));

        shard.Kill();
        var down = await Assert.ThrowsAsync<IOException>(() => Scale(1, 1, TimeSpan.Zero).ShrinkAsync(token));
        Assert.Contains("only while its servers run", down.Message, StringComparison.Ordinal);
        Directory.Delete(Folder.At("1-1"), recursive: true);
        Directory.CreateDirectory(Folder.At("1-1"));
        File.Create(Path.Combine(Folder.At("1-1"), "emptied")).Dispose();
        shard = Serve(1, 1);
        await Wait.UntilAsync(async () =>
            (await Assert.ThrowsAsync<IOException>(() => Scale(2, 1, TimeSpan.Zero).ApplyAsync(mayInit: true, token)))
                .Message.Contains("recover --salvage", StringComparison.Ordinal));
        shard.Kill();
        Directory.Delete(Folder.At("1-1"), recursive: true);
        Serve(1, 1);
        var lost = await Assert.ThrowsAsync<ConfigurationProblemException>(() => Scale(2, 1).ApplyAsync(mayInit: true, token));
        Assert.Contains("Shard 2 has lost its data", lost.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_that_an_outdated_peer_has_briefly_listed_opens_its_ports_again()
    {
        var (server, voters) = (NewCluster(1)[1], ReplicaSet.Empty.With(default));
        var roster = Convert.ToBase64String(RosterCodec.Encode(new Roster
        {
            Version = 1,
            Members = [new(default, 1, $"host={server.Host} cluster-port={server.Ports.Cluster} client-port={server.ClientPort}")],
            Quorum = new(voters, voters),
            TargetVoters = voters,
            LastOrdinal = default,
        }));
        using var peer = new ScriptedServer("", $"*4\r\n+cluster\r\n+{Guid.NewGuid()}\r\n+roster\r\n+{roster}\r\n");

        server.Start("--join", peer.Address);

        await server.Process.WaitForOutputAsync("waits to be added again"); // The ports of the first start are closed by then.
        await server.ExpectAsync("SELECT 0", "+OK");
        Assert.Empty(server.LogLinesWith("restarts as a member"));
    }

    [HeavyFact]
    public async Task Servers_of_a_removed_shard_can_be_restarted_one_at_a_time()
    {
        using var timeout = new CancellationTokenSource(6 * Wait.Timeout);
        ChildProcess[] servers = [Serve(1, 1), Serve(1, 2), Serve(0, 1), Serve(0, 2)];
        await Scale(2, 2).ApplyAsync(mayInit: true, timeout.Token);
        await Scale(1, 2).ShrinkAsync(timeout.Token);

        servers[0].Kill();
        await Serve(1, 1).WaitForOutputAsync($"Stop or restart them too: {AddressOf(1, 2)}");
        servers[1].Kill();
        Serve(1, 2);

        await Scale(2, 2).ApplyAsync(mayInit: false, timeout.Token);
        Assert.Contains("has joined as shard 2", $"{Output}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--replicas 3 --from-replicas 1 --host 127.0.0.{id}", ExitCode.Success, "Nothing is to be removed")]
    [InlineData("--replicas 3 --host 127.0.0.1", ExitCode.BadConfiguration, "must contain {id}")]
    public Task Arguments_are_checked_before_any_server_is_asked(string options, int exitCode, string message) => RunAsync(
        ["scale", "--shards", "1", "--cluster-port", $"{_ports.Cluster}", "--client-port", $"{_ports.Client}", .. options.Split(' ')],
        exitCode, message);

    private static string HostOf(int shard, int id)
    {
        Prerequisite.RequireLoopbackRange();
        return $"127.0.{shard}.{id}";
    }

    private ServerAddress AddressOf(int shard, int id) => new(HostOf(shard, id), _ports.Client);

    private ScaleCommand Scale(int shards, int replicas, TimeSpan? timeout = null) => new(
        new($"host=127.0.{{shard}}.{{id}} cluster-port={_ports.Cluster} client-port={_ports.Client}", shards, replicas), Login,
        timeout ?? Wait.Timeout, Output);

    private string Send(int shard, int id, params string[] command)
    {
        using var connection = new FailoverConnection([AddressOf(shard, id)]);
        return connection.Execute(command).ToString();
    }

    private ChildProcess Serve(int shard, int id)
    {
        var config = Folder.Write($"{shard}-{id}.conf", $$"""
            akkakv {
              servers = [{
                id = {{id}}, host = "{{HostOf(shard, id)}}"
                cluster-port = {{_ports.Cluster}}, client-port = {{_ports.Client}}, http-port = 0
              }]
              join = ["{{HostOf(shard, 1)}}:{{_ports.Client}}", "{{HostOf(shard, 2)}}:{{_ports.Client}}"]
              redis-cluster = {{(shard == 0 ? "on" : "shard")}}
              {{ProcessClusterOptions.SmallLog}}, {{Patience.Requests}}
            }
            """);
        string[] deployment = shard == 0 ? [] : ["--deployment", $"{HostOf(0, 1)}:{_ports.Client}"];
        return Start(["serve", "--config", config, "--data", Folder.At($"{shard}-{id}"), "--discard-removed", .. deployment]);
    }
}
