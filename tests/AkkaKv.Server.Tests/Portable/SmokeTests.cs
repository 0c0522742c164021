using AkkaKv.Hosting;
using AkkaKv.Polling;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Server.Tests.Portable;

/// <summary>
/// One pass through the product with the file system and the poller of macOS and Windows. It needs nothing that only Linux has. The choice
/// of that code applies to the whole process, so no other test runs meanwhile.
/// </summary>
[Collection(nameof(Alone))]
public sealed class SmokeTests : IDisposable
{
    private const int Keys = 600;
    private const string Settings =
        $"{Patience.Requests}, bootstrap-delay = 0s, tiering = on, max-memory = 2MiB, max-data = 64MiB, log-retention = 0";

    private readonly (bool Files, bool Loops) _wasPortable = (LocalFiles.IsPortable, EventLoop.IsPortable);
    private readonly ProcessCluster _cluster = new(3, Settings);

    public SmokeTests()
    {
        (LocalFiles.IsPortable, EventLoop.IsPortable) = (true, true);
        foreach (var server in _cluster.Servers)
            server.Environment["AKKAKV_TEST_PORTABLE"] = "1";
    }

    public void Dispose()
    {
        (LocalFiles.IsPortable, EventLoop.IsPortable) = _wasPortable;
        _cluster.Dispose();
    }

    [Fact]
    public async Task Data_survives_checkpoints_a_kill_and_restores_into_the_cluster_and_into_an_embedded_server()
    {
        var inheritedEvents = CountInheritedEvents();
        await _cluster.StartAllAsync();
        await Wait.UntilAsync(() => _cluster.Servers.All(static server => Info(server, "memory", "tiering_active") == 1));
        Write(_cluster[1], version: 1);
        await CheckpointAsync(_cluster.Servers);
        foreach (var server in _cluster.Servers)
        {
            await AssertColdDataAsync(server, version: 1);
            AssertPortable(server.DataDirectory, server.Process.Id, allowedEvents: inheritedEvents);
        }

        var killed = await _cluster.LeaderAsync();
        killed.Kill();
        var survivor = await _cluster.LeaderAsync();
        Write(survivor, version: 2);
        await _cluster.StartAllAsync();
        await CheckpointAsync([killed]);
        await AssertColdDataAsync(killed, version: 2);

        // These writes fill the first log segment, and the checkpoint deletes it. A lost disk then needs the files of a checkpoint.
        Write(survivor, version: 3);
        await CheckpointAsync(_cluster.Servers);
        KillAll();
        Directory.Delete(killed.DataDirectory, recursive: true);
        await _cluster.StartAllAsync();
        foreach (var server in _cluster.Servers)
            await AssertColdDataAsync(server, version: 3);
        Assert.NotEmpty(_cluster.Servers.SelectMany(server => server.LogLinesWith($"Server {killed.Id} needs a snapshot")));

        var backup = _cluster.At("smoke.backup");
        await Subcommand.RunAsync(["backup", backup, "--servers", killed.Address]);
        Write(survivor, version: 4);
        await Subcommand.RunAsync(["restore", backup, "--force", "--servers", survivor.Address]);
        foreach (var server in _cluster.Servers)
        {
            using var client = server.Connect();
            AssertData(client, version: 3);
        }

        KillAll();
        await RestoreIntoEmbeddedServerAsync(backup, version: 3);
    }

    private void KillAll()
    {
        // Wine 8 may leak the listener of a process that is killed while it is busy with select, as one is that has just lost a peer.
        if (OperatingSystem.IsWindows())
        {
            foreach (var server in _cluster.Servers)
                server.Process.SuspendOnWindows();
        }

        foreach (var server in _cluster.Servers)
            server.Kill();
    }

    private static async Task RestoreIntoEmbeddedServerAsync(string backup, int version)
    {
        var events = CountEvents(Environment.ProcessId);
        await using var embedded = await KeyValueTestServer.StartAsync();
        await Subcommand.RunAsync(["restore", backup, "--servers", embedded.ConnectionString]);
        using var client = new RawClient(embedded.Port);
        AssertData(client, version);
        await embedded.Store.PutAsync("color", "blue"u8.ToArray());
        Assert.Equal("blue", client.Require("GET", "color").Text);
        AssertPortable(embedded.Store.Options.DataDirectory, Environment.ProcessId, events);

        // The subcommands and the embedded server, which has no reserve in any case, get their files here.
        Assert.IsType<PortableFileSystem>(LocalFiles.In(embedded.Store.Options.DataDirectory));
    }

    /// <summary>Only the code for Linux preallocates a reserve, and gives the log writer and each event loop an eventfd.</summary>
    private static void AssertPortable(string directory, int process, int allowedEvents)
    {
        Assert.False(File.Exists(Path.Combine(directory, FileNames.Reserve)));
        Assert.InRange(CountEvents(process), 0, allowedEvents);
    }

    private static int CountEvents(int process) => !OperatingSystem.IsLinux()
        ? 0
        : Directory.GetFiles($"/proc/{process}/fd").Count(static link => new FileInfo(link).LinkTarget == "anon_inode:[eventfd]");

    /// <summary>A tool that runs the tests, such as a profiler, may pass an eventfd on to all processes.</summary>
    private static int CountInheritedEvents() =>
        OperatingSystem.IsLinux() ? ChildProcess.TryRun("ls", "-l", "/proc/self/fd").Output.AsSpan().Count("[eventfd]") : 0;

    private static async Task CheckpointAsync(IEnumerable<ServerUnderTest> servers)
    {
        await Task.WhenAll(servers.Select(static async server =>
        {
            const string Written = "The requested snapshot is written";
            var before = server.LogLinesWith(Written).Length;
            using var client = server.Connect();
            client.RequireAll([["DBSIZE"], ["BGREWRITEAOF"]]); // The read waits until this server has applied all writes.
            await server.Process.EventuallyAsync(() => server.LogLinesWith(Written).Length > before, Written);
        }));
    }

    private static async Task AssertColdDataAsync(ServerUnderTest server, int version)
    {
        await server.Process.EventuallyAsync(() => Info(server, "memory", "tiering_cold_values") > 0, "values are cold");
        using var client = server.Connect();
        var misses = client.Info("memory", "tiering_misses");
        AssertData(client, version);
        Assert.True(client.Info("memory", "tiering_misses") > misses, $"Server {server.Id} has read no value from its disk.");
    }

    private static void AssertData(RawClient client, int version)
    {
        var keys = Enumerable.Range(0, Keys).ToList();
        var values = client.RequireAll([.. keys.Select(static key => new[] { "GET", $"key{key}" })]);
        Assert.Equal(keys.Select(key => ValueOf(key, version)), values.Select(static value => value.Text));
        Assert.Equal([$":{Keys + 1}", $":{version}"], client.Ask("DBSIZE", "SCARD versions"));
    }

    private static void Write(ServerUnderTest server, int version)
    {
        using var client = server.Connect();
        client.RequireAll([.. Enumerable.Range(0, Keys).Select(key => new[] { "SET", $"key{key}", ValueOf(key, version) })]);
        client.Require("SADD", "versions", $"{version}");
    }

    private static string ValueOf(int key, int version) => $"{key}/{version}".PadRight(5_000, '.');

    private static long Info(ServerUnderTest server, string section, string field)
    {
        using var client = server.Connect();
        return client.Info(section, field);
    }
}
