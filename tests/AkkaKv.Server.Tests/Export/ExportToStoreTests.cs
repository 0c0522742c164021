using System.Text;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Tests.RoundTrip;

namespace AkkaKv.Server.Tests.Export;

/// <summary>A second store is the target here, because it is always at hand, and has all types.</summary>
public sealed class ExportToStoreTests : ExportTestBase
{
    [HeavyFact]
    public async Task Target_follows_every_change_and_an_rdb_file_has_the_same_data()
    {
        var servers = await Task.WhenAll(StartServerAsync(), StartServerAsync());
        using RawClient source = StoreContent.Connect(servers[0]), target = StoreContent.Connect(servers[1]);
        var (dataset, changes) = (new RandomDataset(seed: 1), new LargeValueChanges(seed: 1));
        var scripts = StoreContent.Fill(source, [.. dataset.Small(), .. changes.Fill()]);
        target.Require("FUNCTION", "LOAD", "#!lua name=old\nredis.register_function('old', function() end)");
        await AssertRefusedAsync(servers[0], servers[1], "has functions. Pass --force");
        await RunAsync(["export", $"redis://{servers[1].Address}/3", "--follow", "--servers", servers[0].Address], 2, "name a database");
        target.Require("SET", "old", "1");
        await AssertRefusedAsync(servers[0], servers[1], "has keys. Pass --force");
        await AssertRefusedAsync(servers[0], servers[0], "is a server of the store that is being exported", "--force");

        var export = await FollowAsync(servers[0].Address, servers[1].ClientPort, "--force");
        source.RequireAll([.. dataset.Indexes()]);
        await ChangeAsync(source, changes, rounds: 40);
        source.Run("SWAPDB 15 14 => OK", "FT.ALTER shared SCHEMA ADD more TAG => OK", "FT.DROPINDEX only1 => OK");
        await StopAsync(export);

        StoreContent.AssertEqual(ReadWithoutTimes(source, scripts), ReadWithoutTimes(target, scripts));
        Assert.Equal(StoreContent.ReadIndexes(source, "shared-alias"), StoreContent.ReadIndexes(target, "shared-alias"));
        Assert.Matches("(?s)(?=.*cmdstat_linsert)(?=.*cmdstat_setrange)", target.Require("INFO", "commandstats").Text);

        var file = Folder.At("dump.rdb");
        await RunAsync(["export", file, "--rdb", "--servers", servers[0].Address], 0, "does not carry the search indexes");
        Assert.Equal(File.ReadAllBytes(file), FetchRdb(servers[0]));
        await RunAsync(["import", file, "--force", "--servers", servers[1].Address]);
        StoreContent.AssertEqual(ReadWithoutTimes(source, []), ReadWithoutTimes(target, []));
    }

    [HeavyFact]
    public async Task Export_outlasts_a_leader_and_a_restore_and_notices_what_the_target_loses()
    {
        var (cluster, targetServer) = (NewCluster(3), await StartServerAsync());
        await cluster.StartAllAsync();
        var leader = await cluster.LeaderAsync();
        var (survivor, changes, backup) = (cluster.Others(leader).First(), new LargeValueChanges(seed: 2), Folder.At("backup"));
        using RawClient source = StoreContent.Connect(survivor), target = StoreContent.Connect(targetServer);
        source.RequireAll([.. changes.Fill(), .. new RandomDataset(seed: 2).Indexes()]);
        var addresses = ProcessCluster.AddressesOf([leader, .. cluster.Others(leader)]);
        var export = await FollowAsync(addresses, targetServer.ClientPort);

        await ChangeAsync(source, changes, rounds: 50);
        await RunAsync(["backup", backup, "--servers", survivor.Address]);
        leader.Kill();
        await ChangeAsync(source, changes, rounds: 50);
        await RunAsync(["restore", backup, "--force", "--servers", survivor.Address]);
        await ChangeAsync(source, changes, rounds: 100);
        source.Run("SELECT 1 => OK", "JSON.SET document $ [1] => OK", "BF.ADD filter a => t", "JSON.ARRAPPEND document $ 2 => [2]");
        await StopAsync(export);
        target.Run("SELECT 1 => OK", "JSON.GET document => [1,2]", "BF.EXISTS filter a => t", "FLUSHDB => OK", "SELECT 0 => OK");
        source.Run("FLUSHDB => OK", "SELECT 0 => OK");
        Assert.Equal(StoreContent.ReadIndexes(source, "shared-alias"), StoreContent.ReadIndexes(target, "shared-alias"));
        StoreContent.AssertEqual(ReadWithoutTimes(source, []), ReadWithoutTimes(target, []));

        export = await FollowAsync(addresses, targetServer.ClientPort, "--force");
        target.RequireAll([["SELECT", "0"], ["SADD", "set", "foreign"]]);
        source.RequireAll([["SELECT", "0"], ["SADD", "set", "new"]]);
        await export.WaitForOutputAsync("has another length in the target");
        await targetServer.ExpectAsync("SISMEMBER set foreign", ":0");
        target.Require("FLUSHALL");
        Assert.Equal(ExitCode.RuntimeFailure, await export.ExitCodeAsync());
        Assert.Contains("the target has lost writes. The target was last complete at", export.Errors);
    }

    [HeavyFact]
    public async Task Export_needs_little_more_memory_than_the_data()
    {
        var servers = await Task.WhenAll(StartServerAsync(), StartServerAsync());
        using RawClient source = StoreContent.Connect(servers[0]), target = StoreContent.Connect(servers[1]);
        source.RequireAll([.. Enumerable.Range(0, 300_000).Select(static i => new[] { "XADD", "stream", "*", "a", $"{i}", "b", "job" })]);
        var export = Start(
            ["export", $"redis://{servers[1].Address}", "--follow", "--servers", servers[0].Address],
            new() { ["DOTNET_GCHeapHardLimit"] = $"0x{192 << 20:X}" });
        await export.WaitForOutputAsync("Up to date");

        foreach (var keys in Enumerable.Range(0, 12_000).Chunk(200))
        {
            source.RequireAll([.. keys.Select(static i => new[] { "SET", $"k{i}", new string('x', 8000) })]);
            await Wait.UntilAsync(() => target.Require("EXISTS", $"k{keys[^1]}").Integer == 1);
        }

        await StopAsync(export);
        target.Run("DBSIZE => 12001", "XLEN stream => 300000");
    }

    private static List<string> ReadWithoutTimes(RawClient client, List<string> scripts) =>
        StoreContent.WithoutConsumerTimes(StoreContent.Read(client, scripts));

    private static Task<string> AssertRefusedAsync(ServerUnderTest source, ServerUnderTest target, string error, params string[] options) =>
        RunAsync(["export", $"redis://{target.Address}", "--follow", "--servers", source.Address, .. options], exitCode: 1, error);

    /// <summary>Asks as <c>redis-cli --rdb</c> does.</summary>
    private static byte[] FetchRdb(ServerUnderTest server)
    {
        using var client = server.Connect();
        Assert.Contains("export redis://HOST --follow", client.Do("SYNC"));
        client.Run("REPLCONF capa eof => OK", "REPLCONF rdb-only 1 => OK");
        client.SendInline("SYNC");
        var parts = client.ReadToEnd().Split("\r\n", 2);
        var mark = parts[0]["$EOF:".Length..];
        Assert.Equal((40, true), (mark.Length, parts[1].EndsWith(mark, StringComparison.Ordinal)));
        return Encoding.Latin1.GetBytes(parts[1][..^mark.Length]);
    }
}
