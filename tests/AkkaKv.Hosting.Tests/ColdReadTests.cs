using AkkaKv.Core.State;

namespace AkkaKv.Hosting.Tests;

/// <summary>Sends every kind of read to a server whose values are all cold, and to one without tiering (rule R38).</summary>
public sealed class ColdReadTests
{
    private const string FollowsLink = "\"return redis.call('get', redis.call('get', 'link'))\"";

    private static readonly string[] Data =
    [
        "MSET one 1 two 2 link one weight_a 2 weight_b 1", "SETRANGE long 300000 x", "RPUSH list a b", "SADD set a b", "SADD other b c",
        "ZADD sorted 1 a 2 b", "XADD stream 1-1 f v", "JSON.SET json $ [1,2]", "BF.ADD filter a", "HSET doc:1 title red",
        $"HSET doc:2 title blue rest {new string('x', 5_000)}", "FT.CREATE index PREFIX 1 doc: SCHEMA title TEXT",
        $"SCRIPT LOAD {FollowsLink}",
    ];

    /// <summary>Each line is a pipeline.</summary>
    private static readonly string[] Reads =
    [
        "GET one", "GET long", "BITCOUNT long", "GET list", "GET one|GET two|STRLEN long|LRANGE list 0 -1", "MGET one absent list two long",
        $"MGET {string.Concat(Enumerable.Repeat("one two ", 50))}", "SINTER set other", "ZRANGE sorted 0 -1 WITHSCORES", "HGETALL doc:2",
        "JSON.GET json", "BF.EXISTS filter a", "DUMP sorted", "MEMORY USAGE doc:2", "SORT_RO list ALPHA", "XREAD STREAMS stream 0",
        "XREAD BLOCK 1 STREAMS stream $", "XREAD BLOCK 0 STREAMS stream +", "WATCH one|MULTI|GET one|SCARD set|EXEC",
        "MULTI|GET one|CLIENT GETNAME|EXEC", $"EVAL_RO {FollowsLink} 0", "BLPOP one 0",
        "BLMOVE list list LEFT RIGHT 0", "APPEND two 2", "MULTI|INCR one|HSET doc:1 title green|EXEC",
    ];

    /// <summary>These run on threads that may wait for the disk.</summary>
    private static readonly string[] Queries =
    [
        "FT.SEARCH index blue", "MULTI|GET one|FT.SEARCH index green|EXEC", "MULTI|DBSIZE|FT.SEARCH index green|EXEC",
        "EVAL_RO \"return redis.call('ft.search', 'index', 'blue')\" 0", "SORT_RO list BY weight_*",
    ];

    [Fact]
    public async Task Cold_values_give_the_same_replies_and_are_loaded_in_advance()
    {
        await using var resident = await EmbeddedServers.StartTestServerAsync();
        await using var cold = await EmbeddedServers.StartTestServerAsync(static options =>
            options with { Tiering = true, IsAlwaysCold = true });
        using RawClient expected = new(resident.Port), actual = new(cold.Port);
        Assert.Equal(expected.Ask(Data), actual.Ask(Data));
        var values = await AllColdAsync(cold);
        var (reads, unannounced) = (values.Reads, values.UnannouncedLoads);

        await CompareAsync("EXISTS one long doc:2|TYPE json|TTL set|WATCH one|UNWATCH");
        await CompareAsync($"TOUCH {string.Join(' ', Enumerable.Repeat("one", 99))}");
        Assert.Equal(reads, values.Reads);
        var waited = new List<string>();
        foreach (var pipeline in Reads)
        {
            await CompareAsync(pipeline);
            if (values.UnannouncedLoads > unannounced) waited.Add(pipeline);
            unannounced = values.UnannouncedLoads;
        }

        Assert.Empty(waited);
        Assert.Equal("one"u8.ToArray(), await cold.Store.GetAsync("link"));
        Assert.Equal(unannounced, values.UnannouncedLoads);
        Assert.InRange(values.Reads - reads, Reads.Length, long.MaxValue);
        foreach (var pipeline in Queries) await CompareAsync(pipeline);

        async Task CompareAsync(string pipeline)
        {
            await AllColdAsync(cold);
            Assert.Equal(expected.Ask(pipeline.Split('|')), actual.Ask(pipeline.Split('|')));
        }
    }

    [Fact]
    public async Task A_read_fails_if_its_value_does_not_arrive_and_the_connection_continues()
    {
        await using var server = await EmbeddedServers.StartTestServerAsync(static options =>
            options with { Tiering = true, IsAlwaysCold = true, RequestTimeout = TimeSpan.FromSeconds(2) });
        using var client = new RawClient(server.Port);
        client.Require("SET", "key", "value");
        var (readers, disk) = ((await AllColdAsync(server)).Readers, new TaskCompletionSource());
        for (var thread = 0; thread < 64; thread++) readers.Start(disk.Task.Wait, isForLog: true);

        var embedded = Record.ExceptionAsync(async () => await server.Store.GetAsync("key"));
        var replies = client.Ask("MULTI", "GET key", "EXEC", "EXISTS key");
        await Task.WhenAny(embedded, Task.Delay(RawClient.Timeout));
        disk.SetResult();

        Assert.StartsWith("-TRYAGAIN this server's disk", replies[2]);
        Assert.Contains("this server's disk", (await embedded)?.Message);
        Assert.Equal([":1", "value"], [replies[3], client.Do("GET", "key")]);
    }

    [Fact]
    public async Task The_values_of_a_small_read_count_as_client_memory_while_they_are_loaded()
    {
        await using var server = await EmbeddedServers.StartTestServerAsync(static options =>
            options with { Tiering = true, IsAlwaysCold = true });
        using RawClient client = new(server.Port), observer = new(server.Port);
        client.Require("SETRANGE", "key", "199999", "x");
        var (readers, disk) = ((await AllColdAsync(server)).Readers, new TaskCompletionSource());
        var idleBytes = UsedBytes();
        for (var thread = 0; thread < 64; thread++) readers.Start(disk.Task.Wait, isForLog: true);

        var read = Task.Run(() => client.Ask("STRLEN key"));
        var failure = await Record.ExceptionAsync(() => Wait.UntilAsync(() => UsedBytes() > idleBytes + 150_000));
        disk.SetResult();

        Assert.Null(failure);
        Assert.Equal([":200000"], await read);
        await Wait.UntilAsync(() => UsedBytes() < idleBytes + 50_000);

        long UsedBytes() => observer.Info("memory", "heap_clients_used");
    }

    private static async Task<ValueStore> AllColdAsync(KeyValueTestServer server)
    {
        var state = server.Store.View.State;
        await Wait.UntilAsync(() => state.Tiers.Stubs == state.Count);
        return state.Residency!.Values;
    }
}
