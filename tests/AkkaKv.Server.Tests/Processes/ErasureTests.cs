using System.Text;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Deletes a value from real servers, has them erase it, and searches all their files for it.</summary>
public sealed class ErasureTests : ProcessTestBase
{
    private const string Secret = "xyzzyplughq";
    private const int Keys = 3_000;

    [HeavyTheory]
    [InlineData("")]
    [InlineData("tiering = on, max-memory = 8MiB")]
    public async Task Value_leaves_every_file_of_every_server_while_clients_write(string settings)
    {
        var cluster = NewCluster(3, $"snapshot-after = 4MiB, log-retention = 8MiB\n{settings}");
        await cluster.StartAllAsync();
        Fill(cluster[1], rounds: 4);

        // The reply is recorded in the session of a run that has ended.
        Assert.Contains(Secret, cluster[2].Ask("GETDEL key0"), StringComparison.Ordinal);
        cluster[2].Kill();
        await cluster.StartAllAsync();
        DeleteSecrets(cluster[3]);
        Assert.All(cluster.Servers, static server => Assert.NotEmpty(FilesWithSecret(server)));
        using var stop = new CancellationTokenSource();
        var writes = Task.Run(() =>
        {
            using var client = cluster[1].Connect();
            for (var key = 1; !stop.IsCancellationRequested; key = (key + 50) % Keys) client.Do("SET", $"key{key}", ValueOf(key));
        });

        foreach (var server in cluster.Servers)
        {
            await EraseAsync(server);
            Assert.Empty(FilesWithSecret(server));
        }

        await stop.CancelAsync();
        await writes;
        foreach (var server in cluster.Servers) server.Kill();
        await cluster.StartAllAsync();
        foreach (var server in cluster.Servers) await server.ExpectAsync("DBSIZE", $":{Keys - (Keys / 50)}");
    }

    [HeavyFact]
    public async Task Erasure_waits_for_a_server_that_is_down_and_has_a_recorded_reply()
    {
        var cluster = NewCluster(3);
        await cluster.StartAllAsync();
        await cluster[3].ExpectAsync($"SET key {Secret}", "+OK");
        Assert.Contains(Secret, cluster[3].Ask("GETDEL key"), StringComparison.Ordinal);
        cluster[3].Kill();

        var erasure = EraseAsync(cluster[1]);
        await cluster[1].ExpectAsync("SET other 1", "+OK");
        await Task.Delay(TimeSpan.FromSeconds(1));
        Assert.Contains("erase_waits_for:servers", cluster[1].Ask("INFO persistence"), StringComparison.Ordinal);
        cluster[3].Start();
        await erasure;

        Assert.Empty(FilesWithSecret(cluster[1]));
    }

    [HeavyFact]
    public async Task Snapshot_from_another_server_resets_the_time_of_the_erasure()
    {
        Prerequisite.RequireLinux("pausing a process");
        var cluster = NewCluster(3, "snapshot-after = 4MiB, log-retention = 0");
        await cluster.StartAllAsync();
        var leader = await cluster.SettledLeaderAsync();
        var behind = cluster.Others(leader).First();
        await EraseAsync(behind);

        behind.Freeze();
        Fill(leader, rounds: 4);
        foreach (var server in cluster.Others(behind)) await EraseAsync(server);
        behind.Thaw();

        await behind.ExpectAsync("DBSIZE", $":{Keys}");
        await Wait.UntilAsync(() => behind.Ask("INFO persistence")?.Contains("erase_last_time:0", StringComparison.Ordinal) == true);
    }

    [HeavyFact]
    public async Task Value_leaves_the_saved_search_index()
    {
        var server = await StartServerAsync();
        using var client = server.Connect();
        client.Require("FT.CREATE", "index", "SCHEMA", "text", "TEXT", "SORTABLE");
        client.Require("HSET", "secret", "text", Secret);
        client.RequireAll([.. Enumerable.Range(0, 20_000).Select(static key => (string[])["HSET", $"key{key}", "text", $"a{key} b{key}"])]);
        await Wait.UntilAsync(() => FilesWithSecret(server).Any(static name => name.EndsWith(".index", StringComparison.Ordinal)));

        client.Require("DEL", "secret");
        await EraseAsync(server);

        await Wait.UntilAsync(() => FileSearch.NamesWith(Path.Combine(server.DataDirectory, "indexes"), "a1999"u8.ToArray()).Length > 0);
        Assert.Empty(FilesWithSecret(server));
    }

    [HeavyFact]
    public async Task Erasure_works_within_the_reserve_of_a_full_disk()
    {
        var server = NewCluster(1, "snapshot-after = 4MiB")[1];
        using var disk = MountedDisk.TryMount(server.DataDirectory, MountedDisk.FileSystemUnderTest, 160, out var reason);
        Prerequisite.Require(disk is null ? reason : null);
        server.Start();
        await server.WaitUntilReadyAsync();
        Fill(server, rounds: 1);
        using var client = server.Connect();
        for (var key = 0; !client.Do("SET", $"ballast{key}", ValueOf(1)).StartsWith("-MISCONF", StringComparison.Ordinal); key++)
            Assert.InRange(key, 0, 100_000);

        DeleteSecrets(server);
        await EraseAsync(server);

        Assert.Empty(FilesWithSecret(server));
        server.Kill();
    }

    /// <summary>Every fiftieth value has the secret, so that no file is worth cleaning for it.</summary>
    private static string ValueOf(int key) => (key % 50 == 0 ? Secret : $"{key}").PadRight(4_000, '.');

    private static void Fill(ServerUnderTest server, int rounds)
    {
        using var client = server.Connect();
        for (var round = 0; round < rounds; round++)
            client.RequireAll([.. Enumerable.Range(0, Keys).Select(static key => (string[])["SET", $"key{key}", ValueOf(key)])]);
    }

    private static void DeleteSecrets(ServerUnderTest server)
    {
        using var client = server.Connect();
        client.RequireAll([.. Enumerable.Range(0, Keys / 50).Select(static key => (string[])["GETDEL", $"key{50 * key}"])]);
    }

    private static async Task EraseAsync(ServerUnderTest server)
    {
        using var client = server.Connect();
        client.Require("BGERASE");
        await Wait.UntilAsync(() => client.Info("persistence", "erase_in_progress") == 0, timeout: 2 * Wait.Timeout);
        Assert.NotEqual(0, client.Info("persistence", "erase_last_time"));
    }

    private static string[] FilesWithSecret(ServerUnderTest server) =>
        FileSearch.NamesWith(server.DataDirectory, Encoding.ASCII.GetBytes(Secret));
}
