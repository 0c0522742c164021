using System.Globalization;
using System.Security.Cryptography;
using AkkaKv.Cli;
using AkkaKv.Core;
using AkkaKv.Hosting;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Commands.Recovery;
using AkkaKv.Storage;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Recovering a cluster from one server's data.</summary>
[Collection(nameof(RealProcesses))]
public sealed class RecoverTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly StringWriter _output = new();

    public void Dispose()
    {
        _folder.Dispose();
        _output.Dispose();
    }

    [Fact]
    public async Task Survivor_keeps_its_data_and_grows_again_while_the_old_majority_returns()
    {
        var (config, ports) = _folder.Configure(3);
        var (first, survivor) = (ports[1], ports[7]);
        string? script;
        await using (var one = Serve(config, 1))
        await using (var two = Serve(config, 2))
        {
            await using (var three = Serve(config, 3))
            {
                // An import has been committed and holds expiry, and a second one is being staged.
                await ExpectAsync(three, survivor, "STAGE END 1", "+OK");
                string[] commands =
                [
                    "STAGE BEGIN 1", "STAGE COMMIT 1 0 0 HOLD", "STAGE BEGIN 2 REPLACE", "SET held 1 PX 1", "SET key 1 PXAT 4102444800000",
                    "XGROUP CREATE stream group 0 MKSTREAM", "CONFIG SET maxmemory-policy allkeys-lru", "ACL SETUSER reader on >secret",
                ];
                foreach (var command in commands)
                    Assert.Matches("^[+:*]", await RedisClient.SendAsync(survivor, command));
                script = await RedisClient.SendAsync(survivor, "SCRIPT LOAD \"return 7\"");
                Assert.Equal("1", await RedisClient.SendAsync(survivor, "GET held"));
                Assert.Contains("in use", Assert.Throws<StoreRefusedException>(() => Recover("3", "yes")).Message);
            }

            await ExpectAsync(one, first, "SET lost 1", "+OK");
        }

        await using (var recover = new ServerProgram("recover", "--data", _folder.At("3"), "--config", config, "--yes"))
        {
            Assert.Equal(ExitCode.Success, await recover.ExitCodeAsync());
            Assert.Contains($"may have more: 1 (127.0.0.1:{first}), 2 (127.0.0.1:{ports[4]})", recover.Output);
            Assert.Contains("import was in progress", recover.Output);
        }

        await using var recovered = Serve(config, 3);
        await using var oldOne = Serve(config, 1);
        await using var oldTwo = Serve(config, 2);
        await ExpectAsync(oldOne, first, "SET key old", "+OK");
        await ExpectAsync(recovered, survivor, "SET new 1", "+OK");
        await oldOne.EventuallyAsync(
            () => Task.FromResult((oldOne.Output + oldTwo.Output).Contains("not to this server's cluster", StringComparison.Ordinal)),
            "an old server logs that the recovered one belongs to another cluster");
        (string Command, string Reply)[] expected =
        [
            ("GET key", "1"), ("PEXPIRETIME key", ":4102444800000"), ("EXISTS lost held", ":0"), ($"EVALSHA {script} 0", ":7"),
            ("XGROUP DESTROY stream group", ":1"), ("AUTH reader secret", "+OK"),
        ];
        foreach (var (command, reply) in expected)
            Assert.Equal(reply, await RedisClient.SendAsync(survivor, command));
        Assert.Equal(":0", await RedisClient.SendAsync(first, "EXISTS new"));
        Assert.StartsWith("-GONE", await RedisClient.SendAsync(survivor, "XREAD STREAMS akkakv:changes 3-0"));
        Assert.StartsWith("-", await RedisClient.SendAsync(survivor, "STAGE COMMIT 2 0 0"));
        using var client = Terminal.Connect([new ServerAddress("127.0.0.1", survivor)]);
        Assert.Equal("allkeys-lru", client.Execute("CONFIG", "GET", "maxmemory-policy").Items[1].Text);
        var change = client.Execute("XRANGE", "akkakv:changes", "-", "+").Items[0].Items[0].Text;
        Assert.True(long.Parse(change.Split('-')[0], CultureInfo.InvariantCulture) > Limits.RecoveryIndexGap, change);

        // The new server has the id of an old one that is still running.
        var (free, address) = (FreePorts.Take(3), $"127.0.0.1:{survivor}");
        await using var joiner =
            new ServerProgram("serve", "--join", address, "--config", config, "--server", "1", "--data", _folder.At("new"));
        await using var add = new ServerProgram(
            "member", "add", "1", "--host", "127.0.0.1", "--cluster-port", $"{free[0]}", "--client-port", $"{free[1]}",
            "--stream-port", $"{free[2]}", "--servers", address);
        Assert.True(await add.ExitCodeAsync() == ExitCode.Success, add.Output);
        await ExpectAsync(joiner, free[1], "EXISTS key new lost", ":2");
    }

    [Fact]
    public async Task Nothing_changes_without_an_address_a_confirmation_and_intact_data()
    {
        var (config, ports) = _folder.Configure(1);
        await using (var server = Serve(config, 1))
        {
            for (var count = 0; count < 20; count++)
                await ExpectAsync(server, ports[1], "SET key 1", "+OK");
        }

        var before = Fingerprint("1");
        Assert.Contains("--config", Assert.Throws<ConfigurationProblemException>(() => Recover("1", "yes", id: null)).Message);
        Assert.Throws<ConfigurationProblemException>(() => Recover("1", "yes", clientPort: "70000"));
        Assert.Equal(ExitCode.BadConfiguration, Recover("1", answer: null));
        Assert.Equal(ExitCode.RuntimeFailure, Recover("1", "no"));
        Assert.Equal(ExitCode.RuntimeFailure, Recover("1", ""));
        Assert.Contains("Up to 15 of the last entries", _output.ToString());
        Assert.Equal(before, Fingerprint("1"));
        Assert.Throws<StoreRefusedException>(() => Recover("missing", "yes"));
        Assert.False(Directory.Exists(_folder.At("missing")));

        Assert.Equal(ExitCode.Success, Recover("1", "yes"));
        Assert.Equal(before, Fingerprint(Directory.GetDirectories(_folder.At("1")).Single()));

        // The data has a roster now.
        Assert.Contains("belongs to server 1", Assert.Throws<ConfigurationProblemException>(() => Recover("1", "yes", id: 2)).Message);
        var snapshot = Directory.GetFiles(_folder.At("1"), "snapshot-*").Single();
        var bytes = await File.ReadAllBytesAsync(snapshot);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(snapshot, bytes);
        before = Fingerprint("1");
        Assert.Throws<DamagedDataException>(() => Recover("1", "yes"));
        Assert.Equal(before, Fingerprint("1"));
    }

    private static Task ExpectAsync(ServerProgram server, int port, string command, string reply) =>
        server.EventuallyAsync(async () => await RedisClient.SendAsync(port, command) == reply, $"{command} returns {reply}");

    private ServerProgram Serve(string config, int id) => new("--config", config, "--server", $"{id}", "--data", _folder.At($"{id}"));

    private int Recover(string directory, string? answer, int? id = 1, string clientPort = "2")
    {
        using var answers = answer is null ? null : new StringReader(answer);
        var address = new Dictionary<string, string> { ["host"] = "localhost", ["cluster-port"] = "1", ["client-port"] = clientPort };
        return new RecoverCommand(_folder.At(directory), _output, answers)
            .Run(static () => null, new SurvivorAddress(id, address), isConfirmed: false);
    }

    /// <summary>Returns the name and hash of each file that holds data.</summary>
    private string[] Fingerprint(string directory) =>
    [
        .. new DirectoryInfo(_folder.At(directory)).GetFiles()
            .Where(static file => file is { Name: not ("lock" or "reserve"), Extension: not ".tmp" })
            .Select(static file => $"{file.Name} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file.FullName)))}").Order(),
    ];
}
