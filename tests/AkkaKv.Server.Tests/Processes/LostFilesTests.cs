namespace AkkaKv.Server.Tests.Processes;

/// <summary>Deletes and moves the files of real servers while they run.</summary>
public sealed class LostFilesTests : ProcessTestBase
{
    private const int Keys = 1_000;
    private const string Restored = "The data directory is complete again";

    [HeavyFact]
    public async Task Idle_servers_write_their_deleted_files_again_with_their_cold_values()
    {
        Prerequisite.RequireLinux("watching the data directory");
        var cluster = NewCluster(3, "tiering = on, max-memory = 2MiB");
        await cluster.StartAllAsync();
        await FillAsync(cluster[1]);

        foreach (var file in cluster.Servers.SelectMany(static server => Directory.GetFiles(server.DataDirectory))) File.Delete(file);
        foreach (var server in cluster.Servers) await server.Process.WaitForOutputAsync(Restored);
        await cluster[2].ExpectAsync("SET later 1", "+OK");
        foreach (var server in cluster.Servers) server.Kill();
        await cluster.StartAllAsync();

        foreach (var server in cluster.Servers) AssertValues(server);
        await cluster[3].ExpectAsync("EXISTS later", ":1");
    }

    [HeavyTheory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Servers_without_their_directories_serve_reads_and_a_backup_until_these_are_back(int size)
    {
        Prerequisite.RequireLinux("watching the data directory");
        var cluster = NewCluster(size, "tiering = on, max-memory = 2MiB");
        await cluster.StartAllAsync();
        await cluster.SettledLeaderAsync(); // Servers without their files cannot finish an election.
        var first = cluster[1];
        await FillAsync(first);

        foreach (var server in cluster.Servers) DeleteDirectory(server);
        foreach (var server in cluster.Servers) await server.Process.WaitForOutputAsync("is gone");

        await Wait.UntilAsync(() => first.Ask("SET refused 1")?.StartsWith("-MISCONF", StringComparison.Ordinal) == true);
        Assert.Contains("server_state:files_lost", first.Ask("INFO akkakv"), StringComparison.Ordinal);
        Assert.False(await first.IsReadyAsync());
        AssertValues(first);
        await RunAsync(["--servers", first.Address, "backup", Folder.At("rescue.backup")]);
        await RunAsync(["--servers", first.Address, "status"], exitCode: null, "is gone", "create an empty one");

        foreach (var server in cluster.Servers) Directory.CreateDirectory(server.DataDirectory);
        await cluster.WaitUntilReadyAsync();
        await first.ExpectAsync("SET later 1", "+OK");
        foreach (var server in cluster.Servers) server.Kill();
        await cluster.StartAllAsync();
        AssertValues(first);
    }

    /// <summary>The first server falls behind, and the last write stays in the logs of the others without being committed.</summary>
    [HeavyFact]
    public async Task Backup_has_every_acknowledged_write_if_the_directories_are_lost_under_load()
    {
        Prerequisite.RequireLinux("watching the data directory");
        var cluster = NewCluster(3, "request-timeout = 10s");
        await cluster.StartAllAsync();
        var leader = await cluster.SettledLeaderAsync();
        var (behind, backup) = (cluster.Others(leader).First(), Folder.At("rescue.backup"));
        DeleteDirectory(behind);
        await behind.Process.WaitForOutputAsync("is gone");
        await leader.ExpectAsync("SET counter 0", "+OK");

        foreach (var server in cluster.Others(behind)) DeleteDirectory(server);
        using var writer = leader.Connect();
        var acknowledged = 0;
        while (writer.Do("INCR", "counter")[0] != '-') acknowledged++;
        var addresses = cluster.Others(behind).Prepend(behind).Select(static server => server.Address);
        await RunAsync(["--servers", string.Join(',', addresses), "backup", backup]);

        var restored = await StartServerAsync();
        await RunAsync(["--servers", restored.Address, "restore", backup]);
        using var reader = restored.Connect();
        Assert.InRange(reader.Require("INCRBY", "counter", "0").Integer, acknowledged, acknowledged + 1);
    }

    [HeavyFact]
    public async Task Majority_continues_without_a_leader_that_has_lost_its_directory_and_that_server_can_be_stopped()
    {
        Prerequisite.RequireLinux("watching the data directory");
        var cluster = NewCluster(3);
        await cluster.StartAllAsync();
        var lost = await cluster.SettledLeaderAsync();
        var other = cluster.Others(lost).First();

        Directory.Move(lost.DataDirectory, Folder.At("moved"));
        await lost.Process.WaitForOutputAsync("is gone");

        await other.ExpectAsync("SET later 1", "+OK");
        await Wait.UntilAsync(async () => !await lost.IsLeaderAsync());
        await other.ExpectAsync("SET later 2", "+OK");
        await lost.StopAsync();
        Assert.False(Directory.Exists(lost.DataDirectory));
    }

    private static string ValueOf(int key) => $"{key}".PadRight(4_000, '.');

    private static async Task FillAsync(ServerUnderTest server)
    {
        using var client = server.Connect();
        client.RequireAll([.. Enumerable.Range(0, Keys).Select(static key => (string[])["SET", $"key{key}", ValueOf(key)])]);
        await Wait.UntilAsync(() => client.Info("memory", "tiering_cold_values") > 0);
    }

    private static void AssertValues(ServerUnderTest server)
    {
        using var client = server.Connect();
        var values = client.RequireAll([.. Enumerable.Range(0, Keys).Select(static key => (string[])["GET", $"key{key}"])]);
        Assert.All(values, static (value, key) => Assert.Contains(ValueOf(key), value.ToString(), StringComparison.Ordinal));
    }

    /// <summary>A running server could create a file just before its emptied directory is removed.</summary>
    private static void DeleteDirectory(ServerUnderTest server)
    {
        server.Freeze();
        Directory.Delete(server.DataDirectory, recursive: true);
        server.Thaw();
    }
}
