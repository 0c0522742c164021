using AkkaKv.Core;
using AkkaKv.Core.Operations.Transactions;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests the errors that clients receive when the replica rejects a command.</summary>
public sealed class RejectedCommandTests
{
    [Theory]
    [InlineData(ReplyStatus.Loading, "-LOADING ", "not executed")]
    [InlineData(ReplyStatus.TryAgain, "-TRYAGAIN ", "not executed")]
    [InlineData(ReplyStatus.NoReplicas, "-NOREPLICAS ", "not executed")]
    [InlineData(ReplyStatus.Uncertain, "-UNCERTAIN ", "may or may not")]
    [InlineData(ReplyStatus.Busy, "-TRYAGAIN ", "not executed")]
    [InlineData(ReplyStatus.DiskFull, "-MISCONF ", "not executed")]
    internal void Error_states_whether_the_command_was_executed(ReplyStatus status, string prefix, string phrase)
    {
        using var fixture = new GatewayFixture();
        fixture.Replica.RejectWith = status;
        fixture.Replica.HasLease = false;
        var client = fixture.Connect();
        foreach (var command in new[] { "SET k v", "GET k", "MGET a b", "KEYS *" })
        {
            var reply = client.Do(command.Split(' '));
            Assert.StartsWith(prefix, reply, StringComparison.Ordinal);
            Assert.Contains(phrase, reply, StringComparison.Ordinal);
        }

        client.Send("SET a 1\r\nSET b x EX\r\nINCR c\r\n");
        Assert.StartsWith(prefix, client.Read().ToString(), StringComparison.Ordinal);
        Assert.Equal("-ERR syntax error", client.Read().ToString());
        Assert.StartsWith(prefix, client.Read().ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Request_that_needs_a_higher_feature_level_gets_LOADING_until_the_server_is_ready()
    {
        using var fixture = new GatewayFixture(static settings => settings with { ValueBytesMax = 512 << 20 }, level: FeatureLevel.V2);
        fixture.Replica.IsReady = false;
        var client = fixture.Connect();
        string[] manyElements = ["RPUSH", "list", .. Enumerable.Repeat("e", 40_000)];
        var longValue = new string('v', Limits.ValueBytesDefault + 1);

        Assert.StartsWith("-LOADING ", client.Do("SET", "k", longValue), StringComparison.Ordinal);
        Assert.StartsWith("-LOADING ", client.Do(manyElements), StringComparison.Ordinal);
        Assert.StartsWith("-LOADING ", client.Do("INCREX", "k"), StringComparison.Ordinal);
        Assert.Equal("-ERR syntax error", client.Do("SET", "k", "v", "EX"));
        Assert.Equal("OK", client.Do("SET", "k", "v"));

        Assert.Equal("OK", client.Do("MULTI"));
        for (var queued = 0; queued < Transaction.CommandsMaxAt(Rules.V2); queued++)
            Assert.Equal("QUEUED", client.Do("SET", "k", "v"));
        Assert.StartsWith("-LOADING ", client.Do("SET", "k", "v"), StringComparison.Ordinal);
        Assert.StartsWith("-EXECABORT ", client.Do("EXEC"), StringComparison.Ordinal);

        // A request keeps the limits with which it began, so this one must not reach the log of the lower level.
        client.Send("PING\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n");
        client.Expect("+PONG\r\n");
        fixture.Replica.IsReady = true;
        client.Send($"${longValue.Length}\r\n{longValue}\r\n");
        Assert.StartsWith("-LOADING ", client.Read().ToString(), StringComparison.Ordinal);

        Assert.StartsWith("-ERR ", client.Do(manyElements), StringComparison.Ordinal);
        client.Send($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${longValue.Length}\r\n");
        Assert.StartsWith("-ERR Protocol error: argument longer", client.Read().ToString(), StringComparison.Ordinal);
    }

    /// <summary>The server would compare the value with its default, and report success without a change.</summary>
    [Fact]
    public void Cluster_setting_gets_LOADING_until_the_server_is_ready()
    {
        using var fixture = new GatewayFixture(level: FeatureLevel.V2);
        fixture.Replica.IsReady = false;
        var client = fixture.Connect();

        Assert.StartsWith("-LOADING ", client.Do("CONFIG", "SET", "maxmemory-policy", "noeviction"), StringComparison.Ordinal);
        Assert.StartsWith("-LOADING ", client.Do("CONFIG", "SET", "maxmemory", "200mb"), StringComparison.Ordinal);
        Assert.Equal("OK", client.Do("CONFIG", "SET", "slowlog-max-len", "5"));

        fixture.Replica.IsReady = true;
        Assert.Equal("OK", client.Do("CONFIG", "SET", "maxmemory-policy", "noeviction"));
    }

    [Fact]
    public void Script_that_needs_a_context_gets_LOADING_until_the_server_is_ready()
    {
        using var fixture = new GatewayFixture(level: FeatureLevel.V2);
        var (admin, restricted) = (fixture.Connect(), fixture.Connect());
        Assert.Equal("OK", admin.Do("ACL", "SETUSER", "app", "on", ">secret", "~app:*", "+@all"));
        Assert.Equal("OK", restricted.Do("AUTH", "app", "secret"));
        string[] script = ["EVAL", "return redis.call('SET', KEYS[1], 1)", "1", "app:k"];

        fixture.Replica.IsReady = false;
        Assert.StartsWith("-LOADING ", restricted.Do(script), StringComparison.Ordinal);
        Assert.Equal("OK", admin.Do(script));

        fixture.Replica.IsReady = true;
        Assert.Equal("OK", restricted.Do(script));
    }

    [Fact]
    public void Full_disks_reject_only_growing_commands_of_a_pipeline()
    {
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        client.Do("SET", "k", "v");
        fixture.Replica.AreDisksFull = true;
        client.Send("SET a 1\r\nDEL k\r\nINCR a\r\nEXISTS k a\r\n");
        Assert.StartsWith("-MISCONF ", client.Read().ToString(), StringComparison.Ordinal);
        client.Expect(":1\r\n");
        Assert.StartsWith("-MISCONF ", client.Read().ToString(), StringComparison.Ordinal);
        client.Expect(":0\r\n");
    }
}
