namespace AkkaKv.Gateway.Tests.Commands;

public sealed class MemoryCommandTests
{
    [Fact]
    public void Out_of_memory_rejects_only_growing_commands_and_preserves_reply_order()
    {
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        Assert.Equal("OK", client.Do("MSET", "a", "1", "b", "2"));
        fixture.Replica.MemoryBytesMax = 0;
        client.Send("DEL a\r\nSET c 3\r\nSET d x EX\r\nAPPEND b 3\r\nPERSIST b\r\nDEL b none\r\nINCR e\r\nDBSIZE\r\n");
        const string Refused = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";
        client.Expect($":1\r\n{Refused}-ERR syntax error\r\n{Refused}:0\r\n:1\r\n{Refused}:0\r\n");

        fixture.Replica.MemoryBytesMax = long.MaxValue;
        Assert.Equal("OK", client.Do("SET", "c", "3"));
    }

    [Fact]
    public void Deletion_frees_memory_for_writes()
    {
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        Assert.Equal("OK", client.Do("SET", "a", new string('x', 100_000)));
        fixture.Replica.MemoryBytesMax = fixture.Replica.State.MemoryBytes - 50_000;
        Assert.StartsWith("-OOM ", client.Do("SET", "c", "3"), StringComparison.Ordinal);
        Assert.Equal("1", client.Do("DEL", "a"));
        Assert.Equal("OK", client.Do("SET", "c", "3"));
    }

    [Fact]
    public void Info_and_memory_commands_report_memory_usage()
    {
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        client.Do("SET", "small", "x"); // An empty database uses no memory, so create it before measuring.
        var before = Used(client);
        client.Do("SET", "k", new string('x', 1_000_000));
        Assert.InRange(Used(client) - before, 1_000_000, 1_001_000);
        Assert.InRange(client.Request("MEMORY", "USAGE", "k").Integer, 1_000_000, 1_001_000);
        Assert.Equal("nil", client.Do("MEMORY", "USAGE", "none"));
        Assert.Contains("total.allocated, 1", client.Do("MEMORY", "STATS"), StringComparison.Ordinal);
        Assert.StartsWith("No memory limit is set", client.Do("MEMORY", "DOCTOR"), StringComparison.Ordinal);
        Assert.Equal("[maxmemory, 0, maxmemory-policy, noeviction]", client.Do("CONFIG", "GET", "maxmemory*"));
    }

    private static long Used(RawClient client)
    {
        var info = client.Do("INFO", "memory").Split("\r\n");
        Assert.Contains("maxmemory_policy:noeviction", info);
        return long.Parse(info.Single(line => line.StartsWith("used_memory:", StringComparison.Ordinal))["used_memory:".Length..]);
    }
}
