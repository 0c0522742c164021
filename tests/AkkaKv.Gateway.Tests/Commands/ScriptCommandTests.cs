using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests scripts and functions through the gateway.</summary>
public sealed class ScriptCommandTests : ClientTestBase
{
    [Fact]
    public void A_script_is_sent_once_and_called_by_its_hash()
    {
        const string Script = "return {KEYS[1], ARGV[1]}";
        Assert.Equal("-NOSCRIPT No matching script. Please use EVAL.", Client.Do("EVALSHA", new string('a', 40), "0"));
        var hash = Client.Do("SCRIPT", "LOAD", Script);
        Assert.Equal("[k, v]", Client.Do("EVALSHA", hash, "1", "k", "v"));
        Assert.Equal("[k, v]", Fixture.Connect().Do("EVALSHA_RO", hash.ToUpperInvariant(), "1", "k", "v"));
        Assert.Equal("[1, 0]", Client.Do("SCRIPT", "EXISTS", hash, new string('a', 40)));
        Assert.Equal(Script, Client.Do("SCRIPT", "SHOW", hash));
        Assert.Equal("OK", Client.Do("SCRIPT", "FLUSH"));
        Assert.Equal("[0]", Client.Do("SCRIPT", "EXISTS", hash));
        Assert.Equal("-NOTBUSY No scripts in execution right now.", Client.Do("SCRIPT", "KILL"));
    }

    [Theory]
    [InlineData(0, 0, "-NOTBUSY No scripts in execution right now.")]
    [InlineData(2, 1, "OK")]
    [InlineData(0, 1, "-UNKILLABLE the script is already being replicated and cannot be stopped; it will finish shortly")]
    public void Scripts_can_be_killed_until_they_are_replicated(int killed, int left, string reply)
    {
        Fixture.Replica.ScriptsToKill = (killed, left);
        Assert.Equal(reply, Client.Do("SCRIPT", "KILL"));
        Assert.Equal(reply, Client.Do("FUNCTION", "KILL"));
        Fixture.Replica.RejectWith = ReplyStatus.Killed;
        Assert.Equal("-ERR Script killed by user with SCRIPT KILL.", Client.Do("EVAL", "return 1", "0"));
    }

    [Fact]
    public void Connection_commands_in_a_script_are_not_reported_as_unknown()
    {
        foreach (var command in CommandTable.All.OfType<LocalCommand>())
        {
            if (!command.Subcommands.All(static row => row is LocalCommand))
                continue; // Some of its subcommands are data commands.
            var reply = Client.Do("EVAL", "return redis.pcall(ARGV[1])", "0", command.Name);
            Assert.False(reply.Contains("Unknown", StringComparison.Ordinal), $"{command.Name}: {reply}");
        }
    }

    [Fact]
    public void Commands_keep_their_order_around_a_script_that_writes_to_keys_which_it_does_not_name()
    {
        const string Script = "return redis.call('append', 'hid' .. 'den', ARGV[1])";
        for (var round = 1; round < 4; round++)
        {
            Client.Send(string.Concat(
                "DEL hidden\r\nSET hidden a\r\n", RawClient.Wire("EVAL", Script, "0", "b"),
                "APPEND hidden c\r\n", RawClient.Wire("EVAL", Script, "0", "d"), "GET hidden\r\n"));
            Client.Expect($":{(round == 1 ? 0 : 1)}\r\n+OK\r\n:2\r\n:3\r\n:4\r\n$4\r\nabcd\r\n");
        }
    }

    [Fact]
    public void A_script_can_be_a_part_of_a_transaction()
    {
        Assert.Equal("OK", Client.Do("MULTI"));
        Assert.Equal("QUEUED", Client.Do("EVAL", "return redis.call('incr', 'n')", "0"));
        Assert.Equal("QUEUED", Client.Do("GET", "n"));
        Assert.Equal("[1, 1]", Client.Do("EXEC"));
    }

    [Fact]
    public void Scripts_can_delete_keys_when_space_is_exhausted()
    {
        Client.Do("SET", "k", "v");
        Fixture.Replica.AreDisksFull = true;
        Assert.StartsWith("-MISCONF ", Client.Do("EVAL", "return redis.call('set', KEYS[1], 'w')", "1", "k"), StringComparison.Ordinal);
        Assert.Equal("1", Client.Do("EVAL", "return redis.call('del', KEYS[1])", "1", "k"));
    }

    [Fact]
    public void Cached_read_only_scripts_bypass_the_log()
    {
        const string Script = "return redis.call('get', 'a')";
        Client.Do("SET", "a", "1");
        Assert.Equal("1", Client.Do("EVAL_RO", Script, "0"));
        var hash = Client.Do("SCRIPT", "LOAD", Script);
        var submissions = Fixture.Replica.Submissions.Count;
        Assert.Equal("1", Client.Do("EVAL_RO", Script, "0"));
        Assert.Equal("1", Client.Do("EVALSHA_RO", hash, "0"));
        Assert.Equal("1", Client.Do(["EVALSHA_RO", hash, "0", .. Enumerable.Repeat("x", 2 * ReadSet.InlineKeysMax)]));
        Fixture.Replica.HasLease = false;
        Assert.Equal("1", Client.Do("EVALSHA_RO", hash, "0"));
        Assert.Equal(submissions, Fixture.Replica.Submissions.Count);

        // A long-running script goes through the log, so that it does not block other clients.
        const string Long = "for i = 1, 1000000 do end return redis.call('get', 'a')";
        foreach (var hasLease in new[] { true, false })
        {
            Fixture.Replica.HasLease = hasLease;
            Assert.Equal("1", Client.Do("EVAL_RO", Long, "0"));
            Assert.Equal("1", Client.Do("EVAL_RO", Long, "0"));
        }

        Assert.Equal(submissions + 4, Fixture.Replica.Submissions.Count);
    }

    [Fact]
    public void Functions_are_called_by_name()
    {
        Assert.Equal("lib", Client.Do("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function(k, a) return a[1] end)"));
        Assert.Equal("x", Client.Do("FCALL", "f", "0", "x"));
        Assert.Contains("library_name, lib", Client.Do("FUNCTION", "LIST"), StringComparison.Ordinal);
    }
}
