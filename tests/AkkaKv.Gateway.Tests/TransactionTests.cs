using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests;

/// <summary>MULTI, EXEC, DISCARD, WATCH and UNWATCH as clients of Redis know them.</summary>
public sealed class TransactionTests : IDisposable
{
    private readonly GatewayFixture _fixture = new();
    private readonly RawClient _client;

    public TransactionTests() => _client = _fixture.Connect();

    public void Dispose() => _fixture.Dispose();

    private void Run(params string[] lines)
    {
        foreach (var line in lines)
        {
            var parts = line.Split(" => ");
            Assert.Equal(line, parts[0] + " => " + _client.Do(parts[0].Split(' ')));
        }
    }

    [Fact]
    public void Commands_wait_for_exec() => Run(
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
    public void Nothing_is_left_of_a_transaction_that_was_discarded() => Run(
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
    [InlineData("CLIENT LIST", "ERR Command not allowed inside a transaction")]
    public void A_command_that_is_refused_while_queueing_ends_all(string command, string error) => Run(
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
    public void A_command_that_fails_does_not_keep_the_others_from_going_on() => Run(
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
        Run("SET a 1 => OK", "SET c 1 => OK", "WATCH a none => OK", "GET a => 1", "GET none => nil");
        _fixture.Connect().Do(change.Split(' '));
        Run("MULTI => OK", "SET b 1 => QUEUED", "EXEC => nil", "EXISTS b => 0", "MULTI => OK", "SET b 1 => QUEUED", "EXEC => [OK]");
    }

    [Fact]
    public void A_watched_key_that_was_absent_and_is_absent_again_aborts()
    {
        Run("WATCH a => OK");
        Assert.Equal("OK", _fixture.Connect().Do("SET", "a", "1"));
        Run("GET a => 1");
        Assert.Equal("1", _fixture.Connect().Do("DEL", "a"));
        Run("MULTI => OK", "SET b 1 => QUEUED", "EXEC => nil");
    }

    [Theory]
    [InlineData("SET other 2")]
    [InlineData("SETNX a 2")]
    [InlineData("GET a")]
    [InlineData("PERSIST a")]
    public void Other_changes_do_not_abort(string change)
    {
        Run("SET a 1 => OK", "WATCH a => OK", "WATCH none => OK");
        _fixture.Connect().Do(change.Split(' '));
        Run("MULTI => OK", "INCR a => QUEUED", "EXEC => [2]");
        Run("WATCH a => OK", "SET a 5 => OK", "UNWATCH => OK", "MULTI => OK", "EXEC => []");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Reads_alone_are_answered_as_of_one_moment_and_not_logged(bool hasLease)
    {
        Run("MSET a 1 b 2 => OK");
        _fixture.Replica.HasLease = hasLease;
        Run("WATCH a => OK", "MULTI => OK", "GET a => QUEUED", "TTL b => QUEUED", "KEYS a* => QUEUED", "EXEC => [1, -1, [a]]");
        _client.Send("MULTI\r\nGET a\r\nGETEX b\r\nEXEC\r\nGET a\r\n");
        Assert.Equal("OK QUEUED QUEUED [1, 2] 1", string.Join(' ', Enumerable.Range(0, 5).Select(_ => _client.Read())));
        Run("WATCH a => OK", "SET a 2 => OK", "MULTI => OK", "GET a => QUEUED", "EXEC => nil");
        Assert.Equal([1, 1], _fixture.Replica.Submissions);
        Run([$"MULTI => OK", .. Enumerable.Repeat("GET a => QUEUED", 100), $"EXEC => [{string.Join(", ", Enumerable.Repeat("2", 100))}]"]);
    }

    [Fact]
    public void Many_transactions_sent_at_once_are_one_submission()
    {
        _fixture.Replica.Gate.Reset();
        _client.Send("SET a 1\r\n");
        _client.Send(string.Concat(Enumerable.Repeat("MULTI\r\nINCR a\r\nINCR b\r\nEXEC\r\nINCR c\r\n", 100)));
        _fixture.Replica.Gate.Set();
        Assert.Equal("OK", _client.Read().ToString());
        for (var i = 1; i <= 100; i++)
            Assert.Equal($"OK QUEUED QUEUED [{i + 1}, {i}] {i}", string.Join(' ', Enumerable.Range(0, 5).Select(_ => _client.Read())));
        Assert.InRange(_fixture.Replica.Submissions.Count, 1, 3);
    }

    [Fact]
    public void Commands_about_the_connection_have_their_place_in_the_reply()
    {
        Run(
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
        Assert.Empty(_client.ReadToEnd());
    }

    [Fact]
    public void A_transaction_that_was_aborted_is_told_in_the_words_of_the_protocol()
    {
        const string Aborted = "WATCH a\r\nINCR a\r\nMULTI\r\nINCR b\r\nEXEC\r\n";
        _client.Send(Aborted);
        _client.Expect("+OK\r\n:1\r\n+OK\r\n+QUEUED\r\n*-1\r\n");
        Assert.Equal(3, _client.Ask("HELLO", "3").Items[5].Integer);
        _client.Send(Aborted);
        _client.Expect("+OK\r\n:2\r\n+OK\r\n+QUEUED\r\n_\r\n");
    }

    [Fact]
    public void A_transaction_that_is_not_carried_out_says_whether_it_may_have_been()
    {
        Run("MULTI => OK", "SET a 1 => QUEUED", "PING => QUEUED");
        _fixture.Replica.Refusal = ReplyStatus.Uncertain;
        Assert.StartsWith("-UNCERTAIN", _client.Do("EXEC"), StringComparison.Ordinal);
        _fixture.Replica.Refusal = null;
        Run("EXEC => -ERR EXEC without MULTI", "GET a => nil");
    }

    [Fact]
    public void A_transaction_that_needs_room_on_full_disks_is_refused_as_a_whole()
    {
        _fixture.Replica.AreDisksFull = true;
        Run("MULTI => OK", "DEL a => QUEUED", "SET a 1 => QUEUED");
        Assert.StartsWith("-MISCONF the disks", _client.Do("EXEC"), StringComparison.Ordinal);
        Run("MULTI => OK", "DEL a => QUEUED", "EXEC => [0]");
    }

    [Fact]
    public void Silence_holds_for_transactions_too()
    {
        _client.Send("CLIENT REPLY OFF\r\nMULTI\r\nSET a 1\r\nPING\r\nEXEC\r\nCLIENT REPLY ON\r\nGET a\r\n");
        _client.Expect("+OK\r\n$1\r\n1\r\n");
    }

    [Fact]
    public void Who_never_says_exec_holds_bounded_memory()
    {
        using var fixture = new GatewayFixture(settings => settings with { OutputBytesMax = 20 * 1024 * 1024 });
        var value = new string('v', 1024 * 1024);
        var hoarder = fixture.Connect();
        Assert.Equal("OK", hoarder.Do("MULTI"));
        for (var i = 0; i < 8; i++)
            Assert.Equal("QUEUED", hoarder.Do("SET", "a", value));
        Assert.Equal("-ERR a transaction cannot have more than 9502720 bytes", hoarder.Do(["MSET", "a", value, "b", value]));
        Assert.Contains(" multi=8 ", fixture.Connect().Ask("CLIENT", "LIST").Text, StringComparison.Ordinal);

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
    public void What_is_queued_is_bounded_in_number()
    {
        Run(["MULTI => OK", .. Enumerable.Repeat("PING => QUEUED", 512)]);
        Run("PING => -ERR a transaction cannot have more than 512 connection or server commands", "DISCARD => OK");
        string[] watch = ["WATCH", .. Enumerable.Range(0, 100_000).Select(i => $"{i}")];
        Assert.Equal("OK", _client.Do(watch));
        Assert.Equal("-ERR too many keys are watched; release them with UNWATCH", _client.Do(watch));
        Run("MULTI => OK", "INCR a => QUEUED", "EXEC => [1]");
    }
}
