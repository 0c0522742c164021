using AkkaKv.Core;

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

    [Theory]
    [InlineData("INCREX k", "1")]
    [InlineData("WATCH k", "OK")]
    [InlineData("ACL SETUSER app on", "OK")]
    [InlineData("CONFIG SET maxmemory-policy noeviction", "OK")]
    [InlineData("CONFIG SET requirepass secret", "OK")]
    [InlineData("EVAL \"return 7\" 0", "7")]
    public void Restarting_server_catches_up_before_it_examines_a_command(string command, string reply)
    {
        using var fixture = Restarting();
        var client = fixture.Connect();
        fixture.Replica.HoldReads();
        client.Send(command + "\r\n");
        Assert.True(SpinWait.SpinUntil(() => fixture.Replica.ReadsHeld == 1, RawClient.Timeout));
        Assert.Empty(fixture.Replica.Submissions);

        fixture.Replica.RaiseLevel(FeatureLevel.Current);
        fixture.Replica.ReleaseReads();

        Assert.Contains(reply, client.Read().ToString(), StringComparison.Ordinal);
        var reads = fixture.Replica.ReadsReceived;
        Assert.Equal("OK", client.Do("SET", "k", "v"));
        Assert.Equal(reads, fixture.Replica.ReadsReceived);
    }

    [Fact]
    public void Server_that_cannot_catch_up_refuses_a_pipeline_after_one_wait_and_serves_its_operator()
    {
        using var fixture = Restarting();
        fixture.Replica.RejectWith = ReplyStatus.Loading;
        var client = fixture.Connect();

        client.Send("INCREX k\r\nPING\r\nMULTI\r\nSET k v\r\nEXEC\r\nCONFIG SET slowlog-max-len 5\r\nCONFIG SET maxmemory 0\r\n");
        foreach (var start in new[] { "-LOADING ", "PONG", "OK", "-LOADING ", "-EXECABORT ", "OK", "-LOADING " })
            Assert.StartsWith(start, client.Read().ToString(), StringComparison.Ordinal);
        Assert.Equal(1, fixture.Replica.ReadsReceived);
        Assert.Empty(fixture.Replica.Submissions);

        fixture.Replica.RejectWith = null;
        Assert.Equal("OK", client.Do("SET", "k", "v"));
    }

    /// <summary>The administrator's commands stand for the entries that a restarting server has yet to apply.</summary>
    [Theory]
    [InlineData(">secret", false)]
    [InlineData("off", false)]
    [InlineData("-flushall", true)]
    public void Login_at_a_restarting_server_is_checked_again_under_the_users_of_the_log(string rule, bool stays)
    {
        using var fixture = new GatewayFixture();
        fixture.Replica.IsReady = false;
        var early = fixture.Connect();
        Assert.Equal("PONG", early.Do("PING"));

        fixture.Replica.IsReady = true;
        var admin = fixture.Connect();
        Assert.Equal("OK", admin.Do("ACL", "SETUSER", "default", rule));
        Assert.Equal("OK", admin.Do("SET", "k", "v"));

        early.SendInline("GET k", "QUIT");
        Assert.Equal(stays ? "$1\r\nv\r\n+OK\r\n" : "", early.ReadToEnd());
    }

    [Fact]
    public void Client_that_connected_early_may_set_a_password_once_the_server_has_caught_up()
    {
        using var fixture = new GatewayFixture();
        fixture.Replica.IsReady = false;
        var client = fixture.Connect();

        Assert.Equal("OK", client.Do("CONFIG", "SET", "requirepass", "secret"));
        Assert.Equal("OK", client.Do("SET", "k", "v"));
    }

    /// <summary>Clients do not retry a protocol error.</summary>
    [Fact]
    public void Request_beyond_the_limits_of_an_old_level_gets_LOADING_until_the_server_has_caught_up()
    {
        using var fixture = Restarting();
        var client = fixture.Connect();
        var longValue = new string('v', Limits.ValueBytesDefault + 1);
        Assert.StartsWith("-LOADING ", client.Do("SET", "k", longValue), StringComparison.Ordinal);

        // A request keeps the limits with which it began, so this one must not reach the log of the lower level.
        client.Send("PING\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n");
        client.Expect("+PONG\r\n");
        fixture.Replica.IsReady = true;
        client.Send($"${longValue.Length}\r\n{longValue}\r\n");
        Assert.StartsWith("-LOADING ", client.Read().ToString(), StringComparison.Ordinal);

        Assert.StartsWith("-ERR ", client.Do(["RPUSH", "list", .. Enumerable.Repeat("e", 40_000)]), StringComparison.Ordinal);
        client.Send($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${longValue.Length}\r\n");
        Assert.StartsWith("-ERR Protocol error: argument longer", client.Read().ToString(), StringComparison.Ordinal);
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

    /// <summary>Returns a server that has not yet applied the entry which raised the feature level.</summary>
    private static GatewayFixture Restarting()
    {
        var fixture = new GatewayFixture(static settings => settings with { ValueBytesMax = 512 << 20 }, level: FeatureLevel.V2);
        fixture.Replica.IsReady = false;
        return fixture;
    }
}
