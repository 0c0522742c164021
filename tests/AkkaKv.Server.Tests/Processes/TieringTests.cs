using System.Text;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Runs real servers with more data than memory, and damages their cold values (rule R38).</summary>
public sealed class TieringTests : ProcessTestBase
{
    private const int Keys = 2_000;
    private const string Settings = "tiering = on, max-memory = 2MiB";

    [HeavyFact]
    public async Task Data_beyond_memory_survives_a_lost_leader_and_damaged_values()
    {
        var cluster = NewCluster(3, Settings);
        await cluster.StartAllAsync();
        var lost = await cluster.LeaderAsync();
        var (damaged, other) = (cluster.Others(lost).First(), cluster.Others(lost).Last());
        await FillAsync(damaged);

        lost.Kill();
        Directory.Delete(lost.DataDirectory, recursive: true);
        lost.Start();
        await cluster.WaitUntilReadyAsync();
        AssertValues(lost, firstKey: 0);

        var files = await RestartWithDamageAsync(damaged, 0, 1);
        Assert.Contains("cannot be read", damaged.Ask("GET key0"));
        await damaged.Process.WaitForOutputAsync("No damaged value is left");
        await Wait.UntilAsync(() => damaged.Ask("GET key1") == other.Ask("GET key1"));
        AssertValues(damaged, firstKey: 0);
        await Wait.UntilAsync(() => !files.Exists(File.Exists));

        // The script has changed another key by the time that it meets the damage.
        await RestartWithDamageAsync(damaged, 2);
        using var client = other.Connect();
        client.Require("EVAL", "redis.call('incr', KEYS[1]) return redis.call('append', KEYS[2], 'x')", "2", "counter", "key2");
        await damaged.Process.WaitForOutputAsync("A write cannot be applied");
        await Wait.UntilAsync(() => damaged.Ask("MGET counter key2") == other.Ask("MGET counter key2"));
        AssertValues(damaged, firstKey: 3);
    }

    [HeavyFact]
    public async Task A_rebuild_waits_until_the_sender_has_repaired_a_value_that_nobody_has_read()
    {
        var cluster = NewCluster(3, Settings);
        await cluster.StartAllAsync();
        var leader = await cluster.LeaderAsync();
        var (wiped, other) = (cluster.Others(leader).First(), cluster.Others(leader).Last());
        await FillAsync(leader);
        await other.ExpectAsync($"EXISTS key{Keys - 1}", ":1");
        await CheckpointAsync(other);

        // Most of these values are cold. The other follower may be the sender too.
        await DamageAsync(leader, [.. Enumerable.Range(0, 20)]);
        await DamageAsync(other, [.. Enumerable.Range(20, 20)]);
        wiped.Kill();
        Directory.Delete(wiped.DataDirectory, recursive: true);
        wiped.Start();
        await cluster.WaitUntilReadyAsync();

        AssertValues(wiped, firstKey: 0);
        Assert.Empty(wiped.LogLinesWith("values are damaged"));
        AssertValues(cluster.Others(wiped).First(static server => server.LogLinesWith("values are damaged").Length > 0), firstKey: 0);
    }

    [HeavyFact]
    public async Task Single_server_keeps_its_other_keys_and_its_checkpoints_while_values_are_unreadable()
    {
        var cluster = NewCluster(1, $"{Settings}, scrub-interval = 24s");
        await cluster.StartAllAsync();
        var server = cluster[1];
        await FillAsync(server);

        var files = await RestartWithDamageAsync(server, 0, 1, 3);
        await server.Process.WaitForOutputAsync("The next snapshot replaces the file");
        await server.Process.WaitForOutputAsync("values are damaged");
        await CheckpointAsync(server);
        await RestartWithDamageAsync(server);

        using var client = server.Connect();
        Assert.Contains("the key 'key0' cannot be read", client.Do("MGET", "key2", "key0"));
        Assert.Equal([":2", ":1", "+OK"], client.Ask("EXISTS key0 key1", "DEL key0", $"SET key1 {ValueOf(1)}"));
        Assert.Contains("cannot be read", client.Ask("DEL absent", "GET key3", "DEL absent")[1]);
        await DamageAsync(server, [3], undoes: true);
        await server.Process.WaitForOutputAsync("No damaged value is left");
        await Wait.UntilAsync(() => !files.Exists(File.Exists), timeout: TimeSpan.FromSeconds(20));
        AssertValues(server, firstKey: 1);

        await RestartWithDamageAsync(server, 2);
        server.Ask("APPEND key2 x");
        Assert.Equal(3, await server.WaitForExitAsync());
        Assert.NotEmpty(server.LogLinesWith("the key 'key2' cannot be read"));
        Assert.NotEmpty(server.LogLinesWith("akkakv recover --salvage"));
        await RunAsync(["recover", "--salvage", "--data", server.DataDirectory, "--config", cluster.ConfigFile, "--yes"], 0, "'key2'");
        await cluster.StartAllAsync();
        AssertValues(server, firstKey: 3);
    }

    private static string ValueOf(int key) => $"<{key}>".PadRight(2_000 + (key * 7 % 4_000), '.');

    private static async Task FillAsync(ServerUnderTest server)
    {
        using var client = server.Connect();
        await Wait.UntilAsync(() => client.Info("memory", "tiering_active") == 1);
        client.RequireAll([.. Enumerable.Range(0, Keys).Select(static key => (string[])["SET", $"key{key}", ValueOf(key)])]);
        await CheckpointAsync(server);
    }

    private static async Task CheckpointAsync(ServerUnderTest server)
    {
        using var client = server.Connect();
        client.Require("BGREWRITEAOF");
        await server.Process.WaitForOutputAsync("The requested snapshot is written");
    }

    private static void AssertValues(ServerUnderTest server, int firstKey)
    {
        using var client = server.Connect();
        var keys = Enumerable.Range(firstKey, Keys - firstKey).ToList();
        var values = client.RequireAll(keys.ConvertAll(static key => (string[])["GET", $"key{key}"]));
        Assert.Equal(keys.Select(ValueOf), values.Select(static value => value.Text));
    }

    /// <summary>A start makes all values cold. Returns the damaged files.</summary>
    private static async Task<List<string>> RestartWithDamageAsync(ServerUnderTest server, params int[] keys)
    {
        server.Kill();
        var damaged = await DamageAsync(server, keys);
        server.Start();
        await server.WaitUntilReadyAsync();
        return damaged;
    }

    private static async Task<List<string>> DamageAsync(ServerUnderTest server, int[] keys, bool undoes = false)
    {
        var damaged = new List<string>();
        foreach (var path in Directory.GetFiles(server.DataDirectory, "data-*"))
        {
            var bytes = await File.ReadAllBytesAsync(path);
            var offsets = keys.Select(key => bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(ValueOf(key)[..100]))).ToList();
            if (offsets.RemoveAll(static offset => offset < 0) == keys.Length) continue;
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            offsets.ForEach(offset => RandomAccess.Write(file, undoes ? "."u8 : "/"u8, offset + 100));
            damaged.Add(path);
        }

        return damaged;
    }
}
