using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Gateway.Tests.Routing;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Reads, read-only transactions and scripts may do as much as commands that write.</summary>
public sealed class LargeReadTests : GatewayTestBase
{
    private const string ReadAll = "local all = {} for i = 1, ARGV[1] do all[i] = redis.call('get', 'k') end return all";

    [Theory]
    [InlineData(1, 300_000, true)]
    [InlineData(10, 30_000, true)]
    [InlineData(300, 1000, true)]
    [InlineData(300, 1000, false)]
    [InlineData(5, 1_000_000, true)]
    [InlineData(5, 1_000_000, false)]
    public void A_large_result_is_returned(int reads, int valueBytes, bool hasLease)
    {
        var (client, value) = (Fixture.Connect(), new string('v', valueBytes));
        client.Do("SET", "k", value);
        Fixture.Replica.HasLease = hasLease;
        client.Run(["MULTI => OK", .. Enumerable.Repeat("GET k => QUEUED", reads)]);
        Assert.Equal(Enumerable.Repeat(value, reads), client.Request("EXEC").Items.Select(static item => item.Text));
        Assert.Single(Fixture.Replica.Submissions);

        client.Do("SCRIPT", "LOAD", ReadAll);
        var reply = client.Request("EVAL_RO", ReadAll, "0", $"{reads}");
        Assert.Equal(Enumerable.Repeat(value, reads), reply.Items.Select(static item => item.Text));
    }

    [Fact]
    public void A_large_collection_is_returned()
    {
        var client = Fixture.Connect();
        client.Do(["RPUSH", "k", .. Enumerable.Repeat(new string('v', 30), 30_000)]);
        client.Run("MULTI => OK", "LRANGE k 0 -1 => QUEUED", "LPOS k none => QUEUED");
        Assert.Equal(30_000, client.Request("EXEC").Items[0].Items.Count);
        client.Do("SCRIPT", "LOAD", "return #redis.call('lrange', 'k', 0, -1)");
        Assert.Equal("30000", client.Do("EVAL_RO", "return #redis.call('lrange', 'k', 0, -1)", "0"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_transaction_beyond_the_ordinary_budget_runs_in_the_log(bool hasLease)
    {
        var client = Fixture.Connect();
        client.Do("SET", "k", new string('v', 1_000_000));
        Fixture.Replica.HasLease = hasLease;
        client.Run(["MULTI => OK", .. Enumerable.Repeat("GET k => QUEUED", 40)]);
        Assert.Equal(Enumerable.Repeat(1_000_000, 40), client.Request("EXEC").Items.Select(static item => item.Bytes.Length));
        client.Run(["MULTI => OK", .. Enumerable.Repeat("GET k => QUEUED", 70)]);
        Assert.Equal("-" + LargeCommandBudget.MemoryError, client.Do("EXEC"));
    }

    [Theory]
    [InlineData(true, "STRLEN k", false)]
    [InlineData(false, "STRLEN k", false)]
    [InlineData(true, "DBSIZE", true)]
    public void A_large_transaction_with_a_query_stays_out_of_the_log_if_it_names_its_keys(bool hasLease, string last, bool isLogged)
    {
        using var fixture = new GatewayFixture(static settings => settings.WithCommandMemory(128 * 1024 * 1024));
        using var client = new ProcessorClient(fixture.Context);
        client.Execute(["SET", "k", new string('v', 1_000_000)]);
        fixture.Replica.HasLease = hasLease;
        string[][] reads = [.. Enumerable.Repeat<string[]>(["GET", "k"], isLogged ? 40 : 80)];

        var reply = client.Execute([["MULTI"], .. reads, ["VSIM", "none", "ELE", "e"], last.Split(' '), ["EXEC"]])[^1];

        Assert.Equal(reads.Select(static _ => 1_000_000), reply.Items.SkipLast(2).Select(static item => item.Bytes.Length));
        Assert.Equal(isLogged, fixture.Replica.Submissions.Count > 1);
    }

    [Fact]
    public void The_commands_of_a_pinned_transaction_share_one_limit()
    {
        var limits = new LargeCommandLimits(LargeCommandLimits.WorkOf(TimeSpan.FromMilliseconds(100)), 1 << 30);
        using var fixture = new GatewayFixture(settings => settings with { LargeReadLimits = limits });
        var client = ConnectWithTexts(fixture);

        client.Run("MULTI => OK", "VSIM none ELE e => QUEUED", "LCS long long LEN => QUEUED", "EXEC => [[], 12000]");
        client.Run(["MULTI => OK", "VSIM none ELE e => QUEUED", .. Enumerable.Repeat("LCS long long LEN => QUEUED", 3)]);

        Assert.Equal("-" + LargeCommandBudget.TimeError, client.Do("EXEC"));
        Assert.Single(fixture.Replica.Submissions);
    }

    [Fact]
    public void A_pinned_transaction_beyond_its_limit_does_not_change_the_database()
    {
        var limits = new LargeCommandLimits(LargeCommandLimits.WorkOf(TimeSpan.FromMilliseconds(100)), 1 << 30);
        using var fixture = new GatewayFixture(settings => settings with { LargeReadLimits = limits });
        var client = ConnectWithTexts(fixture);
        client.Run("SELECT 1 => OK", "MULTI => OK", "SELECT 0 => QUEUED", "VSIM none ELE e => QUEUED");
        client.Run([.. Enumerable.Repeat("LCS long long LEN => QUEUED", 3)]);

        Assert.Equal("-" + LargeCommandBudget.TimeError, client.Do("EXEC"));
        client.Run("EXISTS long => 0");
    }

    [Fact]
    public void A_transaction_beyond_the_limit_is_refused_below_level_3()
    {
        using var fixture = new GatewayFixture(level: FeatureLevel.V2);
        var client = fixture.Connect();
        client.Do("SET", "k", new string('v', 1_000_000));
        client.Run(["MULTI => OK", .. Enumerable.Repeat("GET k => QUEUED", 40)]);
        Assert.StartsWith("-ERR the transaction asks for more", client.Do("EXEC"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Large_reads_wait_for_each_other_but_ordinary_ones_do_not(bool hasLease)
    {
        var client = ConnectWithTexts(Fixture);
        Fixture.Replica.HasLease = hasLease;
        var held = new LinkedListNode<IClientConnection>(null!);
        Assert.True(Fixture.Context.LargeReads.TryAcquire(held));
        var readers = Enumerable.Range(0, 4).Select(_ => Fixture.Connect()).ToList();
        readers.ForEach(static reader => reader.Do("PING")); // Consumes TLS session tickets, which would count as available bytes.
        readers.ForEach(static reader => reader.Send("LCS long long LEN\r\n"));
        Assert.Equal("100", client.Do("LCS", "long", "short", "LEN"));
        Assert.All(readers, static reader => Assert.Equal(0, reader.Socket.Available));

        Fixture.Context.LargeReads.Release(held);
        readers.ForEach(static reader => reader.Expect(":12000\r\n"));
    }

    [Fact]
    public void A_reply_beyond_the_ordinary_limit_is_complete()
    {
        using var fixture = new GatewayFixture(static settings => settings.WithCommandMemory(128 * 1024 * 1024));
        var client = fixture.Connect();
        client.Do("SET", "k", new string('v', 2_000_000));
        client.Send($"MGET{string.Concat(Enumerable.Repeat(" k", 40))}\r\nQUIT\r\n");
        var (buffer, received) = (new byte[1 << 20], 0L);
        while (client.Receive(buffer) is > 0 and var bytes)
            received += bytes;
        Assert.Equal("*40\r\n+OK\r\n".Length + (40 * (2_000_000 + "$2000000\r\n\r\n".Length)), received);
    }

    [Fact]
    public void A_read_only_script_may_call_a_large_read() =>
        Assert.Equal("12000", ConnectWithTexts(Fixture).Do("EVAL_RO", "return redis.call('lcs', 'long', 'long', 'len')", "0"));

    [Theory]
    [InlineData(50, 1 << 30, "max-command-time")]
    [InlineData(5000, 1 << 20, "max-command-memory")]
    public void A_read_beyond_a_setting_gets_an_error_that_names_it(int milliseconds, int memoryBytes, string setting)
    {
        var limits = new LargeCommandLimits(LargeCommandLimits.WorkOf(TimeSpan.FromMilliseconds(milliseconds)), memoryBytes);
        using var fixture = new GatewayFixture(settings => settings with { LargeReadLimits = limits });
        var client = ConnectWithTexts(fixture);
        Assert.Contains(setting, client.Do("LCS", "long", "long"), StringComparison.Ordinal);
        Assert.Equal("12000", client.Do("STRLEN", "long"));
    }

    /// <summary>Comparing the long text with itself just exceeds the ordinary budget.</summary>
    private static RawClient ConnectWithTexts(GatewayFixture fixture)
    {
        var client = fixture.Connect();
        client.Do("MSET", "long", new string('t', 12_000), "short", new string('t', 100));
        return client;
    }
}
