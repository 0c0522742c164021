using AkkaKv.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>Servers behind one address. Like a Kubernetes Service, it keeps the connections to a server that is not ready.</summary>
[Collection(nameof(WithSharedStores))]
public sealed class BalancerTests(SharedStores stores)
{
    private const string Key = "akkakv:lease:key";
    private const string Page = "*2\r\n*0\r\n:7";

    [Theory]
    [InlineData("GET", "LOADING")]
    [InlineData("GET", "UNCERTAIN")]
    [InlineData("INCR", "NOREPLICAS")]
    [InlineData("BLPOP", "LOADING")]
    [InlineData("FT.SEARCH", "TRYAGAIN")]
    public async Task Client_leaves_a_server_that_answers_but_does_not_serve(string command, string error)
    {
        using MockServer sick = new(), healthy = new() { Reply = ":2" };
        using var balancer = new FaultyProxy(sick.Port);
        await using var client = TestClient.Of(balancer.Address);
        await CallAsync();

        (sick.Reply, balancer.ServerPorts) = ($"-{error} not ready", [healthy.Port]);
        var replies = await CallAsync();

        Assert.All(replies, static reply => Assert.Equal(2, reply.AsInt64()));
        Assert.Equal(5, healthy.Requests);

        Task<CommandReply[]> CallAsync() => Task.WhenAll(Enumerable.Range(0, 5).Select(_ => client.ExecuteAsync(command, [Key])));
    }

    [Fact]
    public async Task Blocking_command_at_a_frozen_server_ends_after_its_timeout_although_others_answer()
    {
        using MockServer frozen = new(), healthy = new() { Reply = ":2" };
        using var balancer = new FaultyProxy(healthy.Port);
        await using var client = TestClient.Of(balancer.Address);
        await client.GetAsync(Key);
        balancer.ServerPorts = [frozen.Port];
        await ReadAsync();

        (frozen.Reply, balancer.ServerPorts) = (null, [healthy.Port]);

        Assert.Equal(2, (await ReadAsync().WaitAsync(Wait.Timeout)).AsInt64());

        Task<CommandReply> ReadAsync() => client.ExecuteAsync("XREAD", ["BLOCK", 1, "STREAMS", Key, 0]);
    }

    [Fact]
    public async Task Blocked_write_outlasts_the_failure_of_another_server()
    {
        using var sick = new MockServer();
        using var balancer = new FaultyProxy(sick.Port);
        await using var client = TestClient.Of(balancer.Address);
        await client.GetAsync(Key);
        (sick.Reply, balancer.ServerPorts) = ("-LOADING not ready", [stores.Single.Options.Self.ClientPort]);

        var popped = client.ExecuteAsync("BLPOP", [Key, 0]);
        await Wait.UntilAsync(() => sick.Requests > 1);
        await client.GetAsync(Key); // Its reply follows that to the failed probe.
        await stores.Single.ExecuteAsync("RPUSH", [Key, "job"]);

        Assert.Equal($"[{Key}, job]", $"{await popped}");
    }

    [Fact]
    public async Task Cursor_is_read_at_the_server_that_has_it()
    {
        using var other = new MockServer();
        using var balancer = new FaultyProxy(stores.Single.Options.Self.ClientPort);
        await using var client = TestClient.Of(balancer.Address);
        await stores.Single.ExecuteAsync("FT.CREATE", ["paged", "PREFIX", 1, "paged:", "SCHEMA", "n", "NUMERIC"]);
        await Task.WhenAll(Enumerable.Range(0, 5).Select(n => stores.Single.ExecuteAsync("HSET", [$"paged:{n}", "n", n])));

        List<CommandReply> pages = [await client.ExecuteAsync("FT.AGGREGATE", ["paged", "*", "LOAD", 1, "n", "WITHCURSOR", "COUNT", 2])];
        balancer.ServerPorts = [other.Port];
        while (pages[^1].AsList()[1].AsInt64() is not 0 and var cursor)
            pages.Add(await client.ExecuteAsync("ft.cursor", ["read", "paged", cursor]));

        Assert.Equal([2, 2, 1], pages.Select(static page => page.AsList()[0].AsList().Count - 1));
        await stores.Single.ExecuteAsync("FT.DROPINDEX", ["paged", "DD"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Cursor_outlasts_the_move_of_other_queries_to_another_server(bool isBehindOneAddress)
    {
        using MockServer first = new() { Reply = Page }, second = new() { Reply = "-LOADING not ready" };
        using var balancer = new FaultyProxy(first.Port);
        await using var client = TestClient.Of(isBehindOneAddress ? balancer.Address : $"{first.Address},{second.Address}");
        await client.ExecuteAsync("FT.AGGREGATE", [Key, "WITHCURSOR"]);
        (first.Reply, second.Reply, balancer.ServerPorts) = (second.Reply, ":1", [second.Port]);
        Assert.Equal(1, (await client.ExecuteAsync("FT.AGGREGATE", [Key, "WITHCURSOR"])).AsInt64());

        first.Reply = Page;
        Assert.Equal("[[], 7]", $"{await client.ExecuteAsync("FT.CURSOR", ["READ", Key, 7])}");
        first.Reply = "+OK";
        Assert.Equal("OK", $"{await client.ExecuteAsync("FT.CURSOR", ["DEL", Key, 7])}");

        await Wait.UntilAsync(() => balancer.Connections <= 1, "the cursor's connection is closed");
    }
}
