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

    [Theory]
    [InlineData("XREADGROUP GROUP g c STREAMS s >")]
    [InlineData("XREADGROUP GROUP g c BLOCK 0 STREAMS s >")]
    [InlineData("XAUTOCLAIM s g other 0 0")]
    [InlineData("RENAME s longer")]
    public void Commands_that_Redis_allows_at_maxmemory_add_no_data_to_full_disks(string line)
    {
        using var fixture = new GatewayFixture();
        var (client, command) = (fixture.Connect(), line.Split(' '));
        client.Run("XADD s 1-1 f v => 1-1", "XGROUP CREATE s g 0 => OK");
        string[] script = ["EVAL", "return redis.call(unpack(ARGV))", "1", "s", .. command];
        var dump = client.Do("DUMP", "s");

        fixture.Replica.AreDisksFull = true;
        Assert.StartsWith("-MISCONF ", client.Do(command), StringComparison.Ordinal);
        Assert.StartsWith("-MISCONF ", client.Do(script), StringComparison.Ordinal);
        client.Run("MULTI => OK", $"{line} => QUEUED");
        Assert.StartsWith("-MISCONF ", client.Do("EXEC"), StringComparison.Ordinal);
        Assert.Equal(dump, client.Do("DUMP", "s"));

        (fixture.Replica.AreDisksFull, fixture.Replica.MemoryBytesMax) = (false, 0);
        Assert.False(client.Do(command).StartsWith('-'));
        Assert.DoesNotContain("OOM", client.Do(script), StringComparison.Ordinal);
    }

    /// <summary>Older releases would take another limit for a real one.</summary>
    [Fact]
    public void Script_on_full_disks_is_logged_as_out_of_memory_during_an_upgrade()
    {
        using var fixture = new GatewayFixture(level: FeatureLevel.V5);
        fixture.Replica.AreDisksFull = true;

        var reply = fixture.Connect().Do("EVAL", "return redis.call('SET', KEYS[1], 1)", "1", "k");

        Assert.StartsWith("-OOM ", reply, StringComparison.Ordinal);
    }
}
