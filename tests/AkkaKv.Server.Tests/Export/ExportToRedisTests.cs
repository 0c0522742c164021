using System.Net;
using AkkaKv.Server.Tests.RoundTrip;

namespace AkkaKv.Server.Tests.Export;

/// <summary>Needs Redis 8, whose <c>redis-server</c> the variable names, with <c>redis-cli</c> beside it.</summary>
public sealed class ExportToRedisTests : ExportTestBase
{
    private const string Variable = "REDIS_SERVER";

    [HeavyFact]
    public async Task Redis_that_has_followed_equals_one_that_loads_the_file_of_redis_cli()
    {
        var program = RequireRedis();
        var server = await StartServerAsync($"max-value-size = {RandomDataset.ValueBytesMax}");
        var (dataset, changes) = (new RandomDataset(seed: 3), new LargeValueChanges(seed: 3));
        using var source = StoreContent.Connect(server);
        StoreContent.Fill(source, [.. dataset.Small(), .. dataset.Large(), .. changes.Fill()]);
        source.Require("XADD", "boundary", "*", "f", new string('x', 16_378));
        var (port, following) = await StartRedisAsync(program, "following.rdb");
        var export = await FollowAsync(server.Address, port);
        await ChangeAsync(source, changes, rounds: 300);
        await StopAsync(export);

        var cli = Path.Combine(Path.GetDirectoryName(program)!, "redis-cli");
        var (isFetched, output) = ChildProcess.TryRun(cli, "-p", $"{server.ClientPort}", "--rdb", Folder.At("fetched.rdb"));
        Assert.True(isFetched, output);
        var (_, loading) = await StartRedisAsync(program, "fetched.rdb");

        Assert.Equal(loading.Require("DEBUG", "DIGEST").Text, following.Require("DEBUG", "DIGEST").Text);
        var loaded = StoreContent.WithoutConsumerTimes(StoreContent.Read(loading, []));
        StoreContent.AssertEqual(loaded, StoreContent.WithoutConsumerTimes(StoreContent.Read(following, [])));

        // Redis describes streams and libraries with fields of its own.
        StoreContent.AssertEqual(StoreContent.Read(source, []).FindAll(IsValue), loaded.FindAll(IsValue));

        static bool IsValue(string line) => line.Split(' ') is ["key" or "value" or "field" or "consumer", not "times", ..];
    }

    [HeavyFact]
    public async Task Redis_that_lacks_a_command_or_a_database_keeps_its_data()
    {
        var (port, target) = await StartRedisAsync(RequireRedis(), "none.rdb", "--databases", "1", "--rename-command", "SADD", "");
        var server = await StartServerAsync();
        using var source = StoreContent.Connect(server);
        target.Require("SET", "k", "old");

        source.RequireAll([["SET", "k", "new"], ["SADD", "set", "a"]]);
        await AssertRefusedAsync(server, port, "lacks SADD");
        source.RequireAll([["DEL", "set"], ["SELECT", "1"], ["SET", "k", "other"]]);
        await AssertRefusedAsync(server, port, "lacks database 1");
        Assert.Equal("old", target.Require("GET", "k").Text);

        source.Require("FLUSHDB");
        var export = await FollowAsync(server.Address, port, "--force");
        source.RequireAll([["FLUSHDB"], ["SET", "k", "other"]]);
        Assert.Equal(1, await export.ExitCodeAsync());
        Assert.Contains("lacks database 1", export.Errors);
        Assert.Equal("new", target.Require("GET", "k").Text);
    }

    [HeavyFact]
    public async Task Redis_that_is_still_being_imported_is_not_flushed()
    {
        var (port, redis) = await StartRedisAsync(RequireRedis(), "none.rdb", "--repl-diskless-sync-delay", "0");
        var server = await StartServerAsync();
        redis.Require("SET", "k", "v");
        await Start(["import", $"redis://127.0.0.1:{port}", "--follow", "--servers", server.Address]).WaitForOutputAsync("Up to date");

        await AssertRefusedAsync(server, port, "An import or a restore is writing to the store");

        Assert.Equal("v", redis.Require("GET", "k").Text);
    }

    private static string RequireRedis()
    {
        var program = Environment.GetEnvironmentVariable(Variable);
        Prerequisite.Require(string.IsNullOrEmpty(program) ? $"{Variable} does not name the redis-server of Redis 8" : null);
        return program!;
    }

    private static Task<string> AssertRefusedAsync(ServerUnderTest source, int port, string error) =>
        RunAsync(["export", $"redis://127.0.0.1:{port}", "--follow", "--force", "--servers", source.Address], exitCode: 1, error);

    private async Task<(int Port, RawClient Client)> StartRedisAsync(string program, string file, params string[] options)
    {
        var port = FreePorts.Take(1)[0];
        var redis = Own(new ChildProcess(
        [
            program, "--bind", "127.0.0.1", "--port", $"{port}", "--dir", Folder.Root, "--dbfilename", file, "--save", "",
            "--enable-debug-command", "yes", "--sanitize-dump-payload", "yes", .. options,
        ]));
        await redis.WaitForOutputAsync("Ready to accept connections");
        var client = Own(new RawClient(new IPEndPoint(IPAddress.Loopback, port)) { ArgumentEncoding = System.Text.Encoding.Latin1 });
        client.Require("HELLO", "3");
        return (port, client);
    }
}
