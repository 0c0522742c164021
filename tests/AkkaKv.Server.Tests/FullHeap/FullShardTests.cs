using AkkaKv.Core.Sharding;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Tests.Processes;

namespace AkkaKv.Server.Tests.FullHeap;

/// <summary>A full shard with the heap of a container of 512 MiB receives the definitions that an empty shard 0 has accepted.</summary>
public sealed class FullShardTests : ProcessTestBase
{
    [HeavyFact]
    public async Task Indexes_are_refused_before_they_exhaust_the_heap()
    {
        var (first, full) = await StartFullAsync();
        var path = "$" + string.Concat(Enumerable.Repeat(".a", 100));
        var schema = Enumerable.Range(0, 200).SelectMany(field => new[] { path, "AS", $"f{field}", "TAG" }).ToList();
        using var client = first.Connect();

        var replies = Enumerable.Range(0, 60)
            .Select(index => client.Request(["FT.CREATE", $"i{index}", "ON", "JSON", "PREFIX", "1", "none:", "SCHEMA", .. schema]).Text);

        Assert.Equal(["OK", DefinitionLimit.Error], replies.Distinct());
        full.Kill();
        full.Start();
        await full.ExpectAsync("DEL {a}0", ":1");
    }

    [HeavyFact]
    public async Task Many_scripts_arrive_as_one_version()
    {
        const int Batch = 500;
        var (first, full) = await StartFullAsync();
        full.Kill();
        using var client = first.Connect();
        for (var start = 0; start < 150_000; start += Batch)
            client.RequireAll([["MULTI"], .. Enumerable.Range(start, Batch).Select(static i => Load($"return {i}")), ["EXEC"]]);
        var script = client.Require(Load("return 7")).Text;

        full.Start();

        await full.ExpectAsync($"EVALSHA {script} 0", ":7");

        static string[] Load(string source) => ["SCRIPT", "LOAD", source];
    }

    [HeavyFact]
    public async Task Backup_with_too_many_scripts_is_refused_before_any_shard_changes()
    {
        using var folder = new TemporaryFolder();
        var plain = NewCluster(1, "");
        await plain.StartAllAsync();
        using var client = plain[1].Connect();
        for (var i = 0; i < 400; i++) client.Require("SCRIPT", "LOAD", $"return {i} --{new string('x', 100_000)}");
        await RunAsync(["backup", folder.At("scripts"), "--servers", plain[1].Address]);
        var (first, second) = await StartAsync();
        await second.ExpectAsync("SET a kept", "+OK");

        await RunAsync(
            ["restore", folder.At("scripts"), "--force", "--servers", first.Address], ExitCode.RuntimeFailure,
            "too large to be copied to all shards", "The store was not changed");

        await second.ExpectAsync("EXISTS a", ":1");
    }

    private async Task<(ServerUnderTest First, ServerUnderTest Second)> StartAsync()
    {
        ProcessCluster[] stores = [.. Enumerable.Range(0, 2).Select(_ => NewCluster(1, "redis-cluster = on, max-memory = 256MiB"))];
        var (first, second) = (stores[0][1], stores[1][1]);
        foreach (var store in stores) store[1].Environment["DOTNET_GCHeapHardLimit"] = $"0x{384 << 20:X}";
        await Task.WhenAll(stores.Select(static store => store.StartAllAsync()));
        await RunAsync(["shard", "add", second.Address, "--servers", first.Address]);
        await RunAsync(["shard", "rebalance", "--servers", first.Address]);
        return (first, second);
    }

    private async Task<(ServerUnderTest First, ServerUnderTest Full)> StartFullAsync()
    {
        var (first, full) = await StartAsync();
        using var client = full.Connect();
        var (value, keys) = (new string('x', 50_000), 0);
        while (client.Request("SET", $"{{a}}{keys}", value) is { IsError: false }) keys++;
        Assert.InRange(keys, 4000, 6000);
        return (first, full);
    }
}
