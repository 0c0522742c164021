namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Read-only transactions and scripts may read as much as those that write.</summary>
public sealed class LargeReadTests : IDisposable
{
    private const string ReadAll = "local all = {} for i = 1, ARGV[1] do all[i] = redis.call('get', 'k') end return all";

    private readonly GatewayFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData(1, 300_000, true)]
    [InlineData(10, 30_000, true)]
    [InlineData(300, 1000, true)]
    [InlineData(300, 1000, false)]
    [InlineData(5, 1_000_000, true)]
    [InlineData(5, 1_000_000, false)]
    public void A_large_result_is_returned(int reads, int valueBytes, bool hasLease)
    {
        var (client, value) = (_fixture.Connect(), new string('v', valueBytes));
        client.Do("SET", "k", value);
        _fixture.Replica.HasLease = hasLease;
        client.Run(["MULTI => OK", .. Enumerable.Repeat("GET k => QUEUED", reads)]);
        Assert.Equal(Enumerable.Repeat(value, reads), client.Request("EXEC").Items.Select(static item => item.Text));
        Assert.Single(_fixture.Replica.Submissions);

        client.Do("SCRIPT", "LOAD", ReadAll);
        var reply = client.Request("EVAL_RO", ReadAll, "0", $"{reads}");
        Assert.Equal(Enumerable.Repeat(value, reads), reply.Items.Select(static item => item.Text));
    }

    [Fact]
    public void A_large_collection_is_returned()
    {
        var client = _fixture.Connect();
        client.Do(["RPUSH", "k", .. Enumerable.Repeat(new string('v', 30), 30_000)]);
        client.Run("MULTI => OK", "LRANGE k 0 -1 => QUEUED", "LPOS k none => QUEUED");
        Assert.Equal(30_000, client.Request("EXEC").Items[0].Items.Count);
        client.Do("SCRIPT", "LOAD", "return #redis.call('lrange', 'k', 0, -1)");
        Assert.Equal("30000", client.Do("EVAL_RO", "return #redis.call('lrange', 'k', 0, -1)", "0"));
    }

    [Fact]
    public void A_transaction_beyond_the_limit_is_refused()
    {
        var client = _fixture.Connect();
        client.Do("SET", "k", new string('v', 1_000_000));
        client.Run(["MULTI => OK", .. Enumerable.Repeat("GET k => QUEUED", 40)]);
        Assert.StartsWith("-ERR the transaction asks for more", client.Do("EXEC"), StringComparison.Ordinal);
    }
}
