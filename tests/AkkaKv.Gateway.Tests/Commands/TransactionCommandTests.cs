using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests that MULTI, EXEC, DISCARD, WATCH and UNWATCH behave as in Redis.</summary>
public sealed class TransactionCommandTests : ClientTestBase
{
    [Fact]
    public void Commands_wait_for_exec() => Client.Run(
        "MULTI => OK",
        "SET a 1 => QUEUED",
        "INCR a => QUEUED",
        "GET a => QUEUED",
        "EXEC => [OK, 2, 2]",
        "GET a => 2",
        "EXEC => -ERR EXEC without MULTI",
        "MULTI => OK",
        "EXEC => []");

    [Fact]
    public void Discard_drops_queued_commands_and_watches() => Client.Run(
        "DISCARD => -ERR DISCARD without MULTI",
        "WATCH a => OK",
        "SET a 1 => OK",
        "MULTI => OK",
        "SET a 2 => QUEUED",
        "DISCARD => OK",
        "MULTI => OK",
        "SET b 2 => QUEUED",
        "EXEC => [OK]",
        "GET a => 1");

    [Theory]
    [InlineData("SET a", "ERR wrong number of arguments for 'set' command")]
    [InlineData("FOO", "ERR unknown command 'FOO', with args beginning with: ")]
    [InlineData("MULTI", "ERR Command not allowed inside a transaction")]
    [InlineData("WATCH a", "ERR Command not allowed inside a transaction")]
    [InlineData("SAVE", "ERR Command not allowed inside a transaction")]
    public void Error_while_queueing_aborts_the_transaction(string command, string error) => Client.Run(
        "MULTI => OK",
        "SET a 1 => QUEUED",
        $"{command} => -{error}",
        "SET a 2 => QUEUED",
        "EXEC => -EXECABORT Transaction discarded because of previous errors.",
        "GET a => nil",
        "MULTI => OK",
        "SET a 1 => QUEUED",
        "EXEC => [OK]");

    [Fact]
    public void Failing_command_does_not_stop_the_other_commands() => Client.Run(
        "MULTI => OK",
        "SET a x => QUEUED",
        "INCR a => QUEUED",
        "SET a 1 FOO => QUEUED",
        "MSET a => -ERR wrong number of arguments for 'mset' command",
        "DISCARD => OK",
        "MULTI => OK",
        "SET a x => QUEUED",
        "INCR a => QUEUED",
        "SET a 1 FOO => QUEUED",
        "APPEND a y => QUEUED",
        "EXEC => [OK, -ERR value is not an integer or out of range, -ERR syntax error, 2]");

    [Theory]
    [InlineData("SET a 2")]
    [InlineData("SET a 1")]
    [InlineData("DEL a")]
    [InlineData("EXPIRE a 100")]
    [InlineData("FLUSHALL")]
    [InlineData("RENAME a c")]
    [InlineData("SET none 1")]
    [InlineData("SETNX none 1")]
    public void A_watched_key_that_changes_aborts(string change)
    {
        Client.Run("SET a 1 => OK", "SET c 1 => OK", "WATCH a none => OK", "GET a => 1", "GET none => nil");
        Fixture.Connect().Do(change.Split(' '));
        Client.Run("MULTI => OK", "SET b 1 => QUEUED", "EXEC => nil", "EXISTS b => 0", "MULTI => OK", "SET b 1 => QUEUED", "EXEC => [OK]");
    }

    [Fact]
    public void A_watched_key_that_was_absent_and_is_absent_again_aborts()
    {
        Client.Run("WATCH a => OK");
        Assert.Equal("OK", Fixture.Connect().Do("SET", "a", "1"));
        Client.Run("GET a => 1");
        Assert.Equal("1", Fixture.Connect().Do("DEL", "a"));
        Client.Run("MULTI => OK", "SET b 1 => QUEUED", "EXEC => nil");
    }

    [Theory]
    [InlineData("SET other 2")]
    [InlineData("SETNX a 2")]
    [InlineData("GET a")]
    [InlineData("PERSIST a")]
    public void Other_changes_do_not_abort(string change)
    {
        Client.Run("SET a 1 => OK", "WATCH a => OK", "WATCH none => OK");
        Fixture.Connect().Do(change.Split(' '));
        Client.Run("MULTI => OK", "INCR a => QUEUED", "EXEC => [2]");
        Client.Run("WATCH a => OK", "SET a 5 => OK", "UNWATCH => OK", "MULTI => OK", "EXEC => []");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Read_only_transaction_is_atomic_and_bypasses_the_log(bool hasLease)
    {
        Client.Run("MSET a 1 b 2 => OK");
        Fixture.Replica.HasLease = hasLease;
        Client.Run("WATCH a => OK", "MULTI => OK", "GET a => QUEUED", "TTL b => QUEUED", "KEYS a* => QUEUED", "EXEC => [1, -1, [a]]");
        Client.Send("MULTI\r\nGET a\r\nGETEX b\r\nEXEC\r\nGET a\r\n");
        Assert.Equal("OK QUEUED QUEUED [1, 2] 1", string.Join(' ', Enumerable.Range(0, 5).Select(_ => Client.Read())));
        Client.Run("WATCH a => OK", "SET a 2 => OK", "MULTI => OK", "GET a => QUEUED", "EXEC => nil");
        Assert.Equal([1, 1], Fixture.Replica.Submissions);
        Client.Run(["MULTI => OK", .. Enumerable.Repeat("GET a => QUEUED", 100)]);
        Client.Run($"EXEC => [{string.Join(", ", Enumerable.Repeat("2", 100))}]");
    }

    [Fact]
    public void Many_transactions_sent_at_once_are_one_submission()
    {
        Fixture.Replica.Gate.Reset();
        Client.Send("SET a 1\r\n");
        Client.Send(string.Concat(Enumerable.Repeat("MULTI\r\nINCR a\r\nINCR b\r\nEXEC\r\nINCR c\r\n", 100)));
        Fixture.Replica.Gate.Set();
        Assert.Equal("OK", Client.Read().ToString());
        for (var i = 1; i <= 100; i++)
            Assert.Equal($"OK QUEUED QUEUED [{i + 1}, {i}] {i}", string.Join(' ', Enumerable.Range(0, 5).Select(_ => Client.Read())));
        Assert.InRange(Fixture.Replica.Submissions.Count, 1, 3);
    }

    [Fact]
    public void Connection_commands_keep_their_position_in_the_exec_reply()
    {
        Client.Run(
            "MULTI => OK",
            "PING => QUEUED",
            "SET a 1 => QUEUED",
            "CLIENT SETNAME me => QUEUED",
            "CLIENT GETNAME => QUEUED",
            "ECHO x => QUEUED",
            "GET a => QUEUED",
            "UNWATCH => QUEUED",
            "EXEC => [PONG, OK, OK, me, x, 1, OK]",
            "WATCH a => OK",
            "SET a 2 => OK",
            "MULTI => OK",
            "CLIENT SETNAME you => QUEUED",
            "EXEC => nil",
            "CLIENT GETNAME => me",
            "MULTI => OK",
            "RESET => RESET",
            "EXEC => -ERR EXEC without MULTI",
            "MULTI => OK",
            "QUIT => OK");
        Assert.Empty(Client.ReadToEnd());
    }

    [Fact]
    public void Aborted_transaction_returns_the_null_of_its_protocol_version()
    {
        const string Aborted = "WATCH a\r\nINCR a\r\nMULTI\r\nINCR b\r\nEXEC\r\n";
        Client.Send(Aborted);
        Client.Expect("+OK\r\n:1\r\n+OK\r\n+QUEUED\r\n*-1\r\n");
        Assert.Equal(3, Client.Request("HELLO", "3").Items[5].Integer);
        Client.Send(Aborted);
        Client.Expect("+OK\r\n:2\r\n+OK\r\n+QUEUED\r\n_\r\n");
    }

    [Fact]
    public void Transaction_with_an_unknown_outcome_returns_UNCERTAIN()
    {
        Client.Run("MULTI => OK", "SET a 1 => QUEUED", "PING => QUEUED");
        Fixture.Replica.RejectWith = ReplyStatus.Uncertain;
        Assert.StartsWith("-UNCERTAIN", Client.Do("EXEC"), StringComparison.Ordinal);
        Fixture.Replica.RejectWith = null;
        Client.Run("EXEC => -ERR EXEC without MULTI", "GET a => nil");
    }

    [Fact]
    public void Growing_transaction_is_rejected_entirely_on_full_disks()
    {
        Fixture.Replica.AreDisksFull = true;
        Client.Run("MULTI => OK", "DEL a => QUEUED", "SET a 1 => QUEUED");
        Assert.StartsWith("-MISCONF the disks", Client.Do("EXEC"), StringComparison.Ordinal);
        Client.Run("MULTI => OK", "DEL a => QUEUED", "EXEC => [0]");
    }

    [Fact]
    public void Client_reply_off_applies_to_transactions()
    {
        Client.Send("CLIENT REPLY OFF\r\nMULTI\r\nSET a 1\r\nPING\r\nEXEC\r\nCLIENT REPLY ON\r\nGET a\r\n");
        Client.Expect("+OK\r\n$1\r\n1\r\n");
    }

    [Fact]
    public void Queued_commands_use_bounded_memory()
    {
        using var fixture = new GatewayFixture(
            static settings => settings with { ClientBytesMax = 28 * 1024 * 1024, StallTime = TimeSpan.FromMilliseconds(100) });
        var value = new string('v', 1024 * 1024);
        var hoarder = fixture.Connect();
        Assert.Equal("OK", hoarder.Do("MULTI"));
        for (var i = 0; i < 8; i++)
            Assert.Equal("QUEUED", hoarder.Do("SET", "a", value));
        Assert.Equal("-ERR a transaction cannot have more than 9502720 bytes", hoarder.Do(["MSET", "a", value, "b", value]));
        Assert.Contains(" multi=8 ", fixture.Connect().Request("CLIENT", "LIST").Text, StringComparison.Ordinal);

        var others = Enumerable.Range(0, 3).Select(_ => fixture.Connect()).ToList();
        foreach (var other in others)
        {
            other.Do("MULTI");
            for (var i = 0; i < 7; i++)
                other.Do("SET", "a", value);
        }

        Assert.Empty(hoarder.ReadToEnd());
        Assert.Equal("[OK, OK, OK, OK, OK, OK, OK]", others[2].Do("EXEC"));
    }

    [Fact]
    public void A_transaction_takes_many_commands_of_every_kind()
    {
        const int Rounds = 20_000;
        Client.Send("MULTI\r\nCLIENT LIST\r\n");
        Client.Expect("+OK\r\n+QUEUED\r\n");
        for (var sent = 0; sent < Rounds; sent += 1000)
        {
            Client.Send(string.Concat(Enumerable.Repeat("PUBLISH c m\r\nSELECT 1\r\nGET none\r\nINCR n\r\n", 1000)));
            Client.Expect(string.Concat(Enumerable.Repeat("+QUEUED\r\n", 4000)));
        }

        var replies = Client.Request("EXEC").Items;
        Assert.Equal(1 + (4 * Rounds), replies.Count);
        Assert.StartsWith("id=", replies[0].Text, StringComparison.Ordinal);
        Assert.Equal($"0 OK nil {Rounds}", string.Join(' ', replies.TakeLast(4)));
    }

    [Fact]
    public void Below_level_3_the_number_of_commands_is_limited()
    {
        using var fixture = new GatewayFixture(level: FeatureLevel.V2);
        var client = fixture.Connect();
        client.Do("MULTI");
        for (var sent = 0; sent < Limits.CommandsPerRequestMax; sent += 4096)
        {
            client.Send(string.Concat(Enumerable.Repeat("DEL k\r\n", 4096)));
            client.Expect(string.Concat(Enumerable.Repeat("+QUEUED\r\n", 4096)));
        }

        Assert.Equal("-ERR a transaction cannot have more than 65536 commands", client.Do("DEL", "k"));
    }

    [Fact]
    public void Queued_slow_server_commands_and_watched_keys_are_limited()
    {
        var slow = "COMMAND INFO" + string.Concat(Enumerable.Repeat(" get", 100));
        Client.Run(["MULTI => OK", .. Enumerable.Repeat($"{slow} => QUEUED", 5000)]);
        Client.Run($"{slow} => -ERR max-command-time allows 5000 slow server commands, such as CLIENT LIST, in one transaction");
        Client.Run("DISCARD => OK");
        string[] watch = ["WATCH", .. Enumerable.Range(0, 100_000).Select(i => $"{i}")];
        Assert.Equal("OK", Client.Do(watch));
        Assert.Equal("-ERR too many keys are watched; release them with UNWATCH", Client.Do(watch));
        Client.Run("MULTI => OK", "INCR a => QUEUED", "EXEC => [1]");
    }
}
