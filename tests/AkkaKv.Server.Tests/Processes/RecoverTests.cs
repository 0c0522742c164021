using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using AkkaKv.Core;
using AkkaKv.Hosting;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Commands.Recovery;
using AkkaKv.Storage;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Recovering a cluster from one server's data.</summary>
public sealed class RecoverTests : ProcessTestBase
{
    [HeavyFact]
    public async Task Survivor_keeps_its_data_and_grows_again_while_the_old_majority_returns()
    {
        var cluster = NewCluster(3);
        var (first, second, survivor) = (cluster[1], cluster[2], cluster[3]);
        await cluster.StartAllAsync();

        // An import has been committed and holds expiry, and a second one is being staged.
        await survivor.ExpectAsync("STAGE END 1", "+OK");
        string[] commands =
        [
            "STAGE BEGIN 1", "STAGE COMMIT 1 0 0 HOLD", "STAGE BEGIN 2 REPLACE", "SET held 1 PX 1", "SET key 1 PXAT 4102444800000",
            "XGROUP CREATE stream group 0 MKSTREAM", "CONFIG SET maxmemory-policy allkeys-lru", "ACL SETUSER reader on >secret",
        ];
        Assert.All(commands, command => Assert.Matches("^[+:*]", survivor.Ask(command)));
        var script = survivor.Ask("SCRIPT LOAD \"return 7\"");
        Assert.Equal("1", survivor.Ask("GET held"));
        Assert.Contains("in use", Assert.Throws<StorageRefusedException>(() => Recover(survivor.DataDirectory, "yes")).Message);
        survivor.Kill();
        await first.ExpectAsync("SET lost 1", "+OK");
        second.Kill();
        first.Kill();

        await RunAsync(
            ["recover", "--data", survivor.DataDirectory, "--config", cluster.ConfigFile, "--yes"], ExitCode.Success,
            $"may have more: 1 ({first.Address}), 2 ({second.Address})", "import was in progress");

        await cluster.StartAllAsync();
        await first.ExpectAsync("SET key old", "+OK");
        await survivor.ExpectAsync("SET new 1", "+OK");
        await first.Process.EventuallyAsync(
            () => (first.Process.Output + second.Process.Output).Contains("not to this server's cluster", StringComparison.Ordinal),
            "an old server logs that the recovered one belongs to another cluster");
        (string Command, string Reply)[] expected =
        [
            ("GET key", "1"), ("PEXPIRETIME key", ":4102444800000"), ("EXISTS lost held", ":0"), ($"EVALSHA {script} 0", ":7"),
            ("XGROUP DESTROY stream group", ":1"), ("AUTH reader secret", "+OK"),
        ];
        foreach (var (command, reply) in expected)
            Assert.Equal(reply, survivor.Ask(command));
        Assert.Equal(":0", first.Ask("EXISTS new"));
        Assert.StartsWith("-GONE", survivor.Ask("XREAD STREAMS akkakv:changes 3-0"));
        Assert.StartsWith("-", survivor.Ask("STAGE COMMIT 2 0 0"));
        using var client = survivor.ConnectConsole();
        Assert.Equal("allkeys-lru", client.Execute("CONFIG", "GET", "maxmemory-policy").Items[1].Text);
        var change = client.Execute("XRANGE", "akkakv:changes", "-", "+").Items[0].Items[0].Text;
        Assert.True(long.Parse(change.Split('-')[0], CultureInfo.InvariantCulture) > Limits.RecoveryIndexGap, change);

        // The new server has the id of an old one that is still running.
        var free = FreePorts.Take(3);
        var joiner =
            Start(["serve", "--join", survivor.Address, "--config", cluster.ConfigFile, "--server", "1", "--data", Folder.At("new")]);
        await RunAsync(
        [
            "member", "add", "1", "--host", "127.0.0.1", "--cluster-port", $"{free[0]}", "--client-port", $"{free[1]}",
            "--stream-port", $"{free[2]}", "--servers", survivor.Address,
        ]);
        await joiner.EventuallyAsync(() => RawClient.TryAsk(new(IPAddress.Loopback, free[1]), "EXISTS key new lost") == ":2", "it serves");
    }

    [Fact]
    public async Task Nothing_changes_without_an_address_a_confirmation_and_intact_data()
    {
        var server = await StartServerAsync();
        for (var count = 0; count < 20; count++)
            await server.ExpectAsync("SET key 1", "+OK");
        server.Kill();

        var data = server.DataDirectory;
        var before = Fingerprint(data);
        Assert.Contains("--config", Assert.Throws<ConfigurationProblemException>(() => Recover(data, "yes", id: null)).Message);
        Assert.Throws<ConfigurationProblemException>(() => Recover(data, "yes", clientPort: "70000"));
        Assert.Equal(ExitCode.BadConfiguration, Recover(data, answer: null));
        Assert.Equal(ExitCode.RuntimeFailure, Recover(data, "no"));
        Assert.Equal(ExitCode.RuntimeFailure, Recover(data, ""));
        Assert.Contains("Up to 15 of the last entries", Output.ToString());
        Assert.Equal(before, Fingerprint(data));
        Assert.Throws<StorageRefusedException>(() => Recover(Folder.At("missing"), "yes"));
        Assert.False(Directory.Exists(Folder.At("missing")));

        Assert.Equal(ExitCode.Success, Recover(data, "yes"));
        Assert.Equal(before, Fingerprint(Directory.GetDirectories(data).Single()));

        // The data has a roster now.
        Assert.Contains("belongs to server 1", Assert.Throws<ConfigurationProblemException>(() => Recover(data, "yes", id: 2)).Message);
        var snapshot = Directory.GetFiles(data, "snapshot-*").Single();
        var bytes = await File.ReadAllBytesAsync(snapshot);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(snapshot, bytes);
        before = Fingerprint(data);
        Assert.Throws<DamagedDataException>(() => Recover(data, "yes"));
        Assert.Equal(before, Fingerprint(data));
    }

    private int Recover(string directory, string? answer, int? id = 1, string clientPort = "2")
    {
        using var answers = answer is null ? null : new StringReader(answer);
        var address = new Dictionary<string, string> { ["host"] = "localhost", ["cluster-port"] = "1", ["client-port"] = clientPort };
        return new RecoverCommand(directory, Output, answers)
            .Run(static () => null, new SurvivorAddress(id, address), isConfirmed: false);
    }

    /// <summary>Returns the name and hash of each file that holds data.</summary>
    private static string[] Fingerprint(string directory) =>
    [
        .. new DirectoryInfo(directory).GetFiles()
            .Where(static file => file is { Name: not ("lock" or "reserve"), Extension: not ".tmp" })
            .Select(static file => $"{file.Name} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file.FullName)))}").Order(),
    ];
}
