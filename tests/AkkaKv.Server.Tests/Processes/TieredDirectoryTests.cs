using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Core.State;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;
using AkkaKv.Storage;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>What operators do with a server that has more data than memory.</summary>
public sealed class TieredDirectoryTests : ProcessTestBase
{
    private const int Keys = 600;
    private const string Settings = "tiering = on, max-memory = 2MiB, max-data = 64MiB, log-retention = 16MiB";

    private ProcessCluster Cluster => field ??= NewCluster(1, Settings);

    private ServerUnderTest Server => Cluster[1];

    private string[] Recover => ["recover", "--data", Server.DataDirectory, "--config", Cluster.ConfigFile, "--yes"];

    [Fact]
    public async Task Backups_and_recovery_leave_the_values_on_disk()
    {
        await FillAsync();
        await RunAsync(["backup", Folder.At("earlier"), "--servers", Server.Address]);
        Write(["APPEND", "key0", "x"], ["HSET", "doc", "more", "x"], ["MOVE", "key1", "3"], ["SCRIPT", "LOAD", "return 7"]);
        await RunAsync(["backup", Folder.At("online"), "--servers", Server.Address]);
        Server.Kill();

        AssertOfflineBackup("checkpoint", from: null);
        AssertOfflineBackup("replayed", BackupAt("earlier"));
        await RunAsync(Recover);
        AssertOfflineBackup("recovered", from: null);

        void AssertOfflineBackup(string name, BackupLocation? from)
        {
            using var storage = OfflineStorage.Open(LocalFiles.In(Server.DataDirectory));
            storage.Values.ResidentBytesMax = 100_000;
            new PointInTimeBackup(storage).Write(Server.DataDirectory, from, RecoveryPoint.Parse("9999-01-01"), BackupAt(name), Output);
            Assert.InRange(storage.Values.Store.Reads, Keys - 50, Keys + 50);
            Assert.Equal(HashesOf("online"), HashesOf(name));
        }
    }

    [HeavyTheory]
    [InlineData(Settings)]
    [InlineData("log-retention = 0")]
    public async Task Salvage_drops_and_names_only_the_keys_whose_values_are_damaged(string settings)
    {
        Cluster.Configure(settings);
        await FillAsync();
        Write(["SET", "key2", "new"], ["APPEND", "key0", "x"], ["HSET", "doc", "more", "x"], ["SET", "later", "1"]);
        Write(["APPEND", "key4", "x"], ["SET", "key4", "new"], ["APPEND", "key4", "er"], ["SET", "key0", "wrong", "NX"]);
        Write(["APPEND", "key5", "x"], ["EVAL", "redis.call('del', KEYS[1]) redis.call('incr', KEYS[1])", "1", "key5"]);
        Server.Kill();
        Damage(0, 1, 2, 4, 5, Keys);

        await RunAsync(Recover, ExitCode.DamagedData, "--salvage");
        Assert.Empty(Directory.GetDirectories(Server.DataDirectory, "before-*"));
        var output = await RunAsync([.. Recover, "--salvage"], ExitCode.Success, "'key0'", "'key1'", "'doc'", "without those keys");

        Assert.DoesNotContain("'key2'", output);
        await Cluster.StartAllAsync();
        using var client = Server.Connect();
        Assert.Equal([":0", ":3", ":1", $":{Keys - 1}"], client.Ask("EXISTS key0 key1 doc", "STRLEN key2", "EXISTS later", "DBSIZE"));
        Assert.Equal((ValueOf(3), "newer", "1"), (Server.Ask("GET key3"), Server.Ask("GET key4"), Server.Ask("GET key5")));
    }

    [Fact]
    public async Task A_damaged_document_stops_only_the_build_of_its_index()
    {
        await FillAsync();
        Server.Kill();
        Damage(Keys);
        await Cluster.StartAllAsync();
        await Server.Process.WaitForOutputAsync("such as that of the key 'doc'");

        Write(["FT.DROPINDEX", "index"]);
        Write(["DEL", "doc"], ["HSET", "doc2", "text", "a"], ["FT.CREATE", "index", "SCHEMA", "text", "TAG"]);

        await Wait.UntilAsync(() => Server.Ask("FT.SEARCH index * NOCONTENT")?.Contains("doc2", StringComparison.Ordinal) == true);
    }

    [HeavyFact]
    public async Task Tiering_can_be_switched_off_only_if_the_data_fits()
    {
        await FillAsync();
        Server.Kill();
        await RunAsync(Recover); // Its checkpoint must be protected like the server's own.

        Cluster.Configure("max-memory = 2MiB, max-memory-policy = allkeys-lru");
        Server.Start();
        Assert.Equal(ExitCode.BadConfiguration, await Server.WaitForExitAsync());
        Assert.Matches("needs 4 MiB .* allow 2 MiB. Start it with tiering = on", Server.Process.Output);

        Cluster.Configure("max-memory = 4MiB, max-memory-policy = allkeys-lru");
        await Cluster.StartAllAsync();
        Assert.Equal($":{Keys + 1}", Server.Ask("DBSIZE"));
        Assert.DoesNotContain("tiering_", Server.Ask("INFO memory"));
    }

    [HeavyFact]
    public async Task Figures_count_cold_reads_and_neither_doctor_nor_restore_takes_memory_for_full()
    {
        await FillAsync();
        Server.Kill();
        await Cluster.StartAllAsync();
        using var client = Server.Connect();
        client.Ask("SET hot 1");
        client.Ask("MGET key0 hot hot hot");
        await Wait.UntilAsync(() => Server.HasMetricAsync("akkakv_tiering_lookups_total 4"));

        var report = await ServerReport.QueryAsync(new ServerAddress(Server.Host, Server.ClientPort));
        Assert.Equal(("1", "75.00%"), (report.Text("tiering_misses"), report.Text("tiering_hit_rate")));
        Assert.InRange(report.Number("tiering_cold_values"), Keys - 1, Keys + 1);
        Assert.InRange(report.Number("maxmemory"), 2 * report.Number("used_memory"), report.Number("tiering_data_bytes"));
        Assert.DoesNotContain(DoctorCommand.CheckServers([report]), static finding => finding.Message.Contains("the data"));
        Assert.Contains("No problems", Server.Ask("MEMORY DOCTOR"));
        using var http = new HttpClient();
        var status = JsonNode.Parse(await http.GetStringAsync(Server.UriOf("status")))!;
        Assert.Equal((64 << 20, 1), ((int)status["dataMax"]!, (int)status["tiering"]!["misses"]!));
        Assert.NotEmpty(status["tiering"]!["reads"]!.AsArray());
        client.Ask("CONFIG RESETSTAT");
        Assert.Contains("tiering_misses:0", Server.Ask("INFO memory"));

        await RunAsync(["backup", Folder.At("backup"), "--servers", Server.Address]);
        await RunAsync(["restore", Folder.At("backup"), "--force", "--servers", Server.Address]);
        Assert.Equal(ValueOf(3), Server.Ask("GET key3"));
    }

    /// <summary>Short values fill three quarters of <c>max-memory</c>, and long ones <c>max-data</c>.</summary>
    [HeavyTheory]
    [InlineData(100, 3 << 20)]
    [InlineData(5_000, 16 << 20)]
    public async Task The_backup_of_a_full_store_restores_into_an_equal_one(int length, double limit)
    {
        Cluster.Configure("tiering = on, max-memory = 4MiB, max-data = 16MiB");
        await Cluster.StartAllAsync();
        await Wait.UntilAsync(() => Server.Ask("INFO memory")?.Contains("tiering_active:1", StringComparison.Ordinal) == true);
        using var client = Server.Connect();
        var keys = new List<string>();
        for (var first = 0; keys.Count == first; first += 200)
        {
            var batch = Enumerable.Range(first, 200).Select(static key => $"key{key}").ToList();
            var results = client.Pipeline([.. batch.Select(key => new[] { "SET", key, key.PadRight(length, '.') })]);
            keys.AddRange(batch.Where((_, index) => !results[index].IsError));
        }

        Assert.InRange(client.Info("memory", "tiering_data_bytes") / limit, 0.99, 1.05);
        await RunAsync(["backup", Folder.At("full"), "--servers", Server.Address]);
        Write(["FLUSHALL"]);

        await RunAsync(["restore", Folder.At("full"), "--servers", Server.Address], ExitCode.Success, $"Restored {keys.Count} keys");

        var replies = client.Pipeline([.. keys.Select(static key => new[] { "GET", key })]);
        Assert.Equal(keys.Select(key => key.PadRight(length, '.')), replies.Select(static reply => reply.Text));
    }

    private static string ValueOf(int key) => $"<{key}>".PadRight(key % 100 == 3 ? 70_000 : 5_000, '.');

    private async Task FillAsync()
    {
        await Cluster.StartAllAsync();
        await Wait.UntilAsync(() => Server.Ask("INFO memory")?.Contains("tiering_active:0", StringComparison.Ordinal) == false);
        Write([.. Enumerable.Range(0, Keys).Select(static key => (string[])["SET", $"key{key}", ValueOf(key)])]);
        Write(["FT.CREATE", "index", "PREFIX", "1", "doc", "SCHEMA", "text", "TEXT"], ["HSET", "doc", "text", ValueOf(Keys)]);
        Write(["BGREWRITEAOF"]);
        await Server.Process.WaitForOutputAsync("The requested snapshot is written");
    }

    private void Write(params string[][] commands)
    {
        using var client = Server.Connect();
        client.RequireAll([.. commands]);
    }

    private void Damage(params int[] keys)
    {
        foreach (var path in Directory.GetFiles(Server.DataDirectory, "data-*"))
        {
            var bytes = File.ReadAllBytes(path);
            foreach (var key in keys)
                if (bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(ValueOf(key))) is >= 0 and var offset) bytes[offset] ^= 1;
            File.WriteAllBytes(path, bytes);
        }
    }

    private List<(int, ulong)> HashesOf(string backup)
    {
        var hashes = new List<(int, ulong)>();
        BackupFile.Read(BackupAt(backup), _ => new(loadsItems: false, (number, item) => hashes.Add((number, StateDigest.HashOf(item)))));
        return [.. hashes.Order()];
    }
}
