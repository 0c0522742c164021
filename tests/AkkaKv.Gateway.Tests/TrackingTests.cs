using System.Diagnostics;
using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests;

/// <summary>Clients that keep copies of what they read learn of it when these are no longer good, in every mode that Redis has.</summary>
public sealed class TrackingTests : IDisposable
{
    private readonly GatewayFixture _fixture = new();
    private readonly RawClient _reader;
    private readonly RawClient _writer;

    public TrackingTests()
    {
        (_reader, _writer) = (_fixture.Connect(), _fixture.Connect());
        _reader.Do("HELLO", "3");
    }

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void What_was_read_is_told_of_once_when_it_changes()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        Run("SET a 1", "SET b 1", "SET c 1");
        Assert.Equal("1", _reader.Do("GET", "a"));
        Assert.Equal("[1, nil]", _reader.Do("MGET", "b", "none"));
        Run("SET c 2", "SET a 2", "SET a 3", "SET none 1", "DEL b");
        Assert.Equal(["[invalidate, [a]]", "[invalidate, [none]]", "[invalidate, [b]]"], Hear(3));
        Assert.Equal("3", _reader.Do("GET", "a"));
        Run("APPEND a 1");
        Assert.Equal(["[invalidate, [a]]"], Hear(1));

        Assert.Equal("31", _reader.Do("GET", "a"));
        Run("FLUSHALL");
        Assert.Equal(["[invalidate, nil]"], Hear(1));
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "OFF"));
        _reader.Do("GET", "a");
        Run("SET a 1");
        Assert.Equal("PONG", _reader.Do("PING"));
    }

    /// <summary>So a PING tells a client that its copies show all writes that it knows of.</summary>
    [Theory]
    [InlineData(false, "INCR a", "[invalidate, [a]]")]
    [InlineData(true, "INCR a", "[invalidate, [a]]")]
    [InlineData(false, "FLUSHDB", "[invalidate, nil]")]
    public void What_is_asked_after_a_write_is_answered_behind_its_message(bool isOwn, string write, string message)
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        for (var round = 0; round < 200; round++)
        {
            _reader.Do("GET", "a");
            (isOwn ? _reader : _writer).Do(write.Split(' '));
            var began = Stopwatch.GetTimestamp();
            string[] heard = [_reader.Do("PING"), .. Hear(1)];

            // A reply waits for no message that is later than that.
            if (Stopwatch.GetElapsedTime(began).TotalMilliseconds < ClientSession.InvalidationWaitMax / 2)
                Assert.Equal([message, "PONG"], heard);
        }
    }

    [Fact]
    public void A_message_that_is_held_up_holds_up_no_reply_for_ever()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        _reader.Do("GET", "a");
        using var brake = new Brake();
        _fixture.Replica.Changes.Add(brake);
        _writer.Send("SET a 1\r\n");
        Assert.True(brake.Holds.Wait(Brake.Patience));

        Assert.Equal("PONG", _reader.Do("PING"));

        brake.LetsGo.Release();
        Assert.Equal(["[invalidate, [a]]"], Hear(1));
    }

    [Fact]
    public void Who_ends_his_side_behind_a_pipeline_has_all_of_it_done()
    {
        _reader.Send("CLIENT TRACKING ON\r\n" + string.Concat(Enumerable.Repeat("MGET a b\r\nINCR a\r\n", 100)));
        _reader.EndSending();
        _reader.ReadToEnd();

        Assert.Equal("100", _writer.Do("GET", "a"));
    }

    [Fact]
    public void Who_has_said_quit_listens_no_more_although_he_keeps_his_end_open()
    {
        _reader.Send("CLIENT TRACKING ON\r\nSUBSCRIBE c\r\nQUIT\r\n");
        _reader.ReadToEnd();

        Assert.Contains("\ntracking_clients:0\r", _writer.Do("INFO", "clients"), StringComparison.Ordinal);
        Assert.Equal("0", _writer.Do("PUBLISH", "c", "m"));
    }

    [Fact]
    public void Who_asks_for_prefixes_hears_of_all_keys_that_have_them()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "user:", "PREFIX", "order:"));
        Run("SET user:1 a EX 100", "SET other 1", "RPUSH order:7 x", "MSET user:2 a user:3 a");
        Assert.Equal(["[invalidate, [user:1]]", "[invalidate, [order:7]]", "[invalidate, [user:2, user:3]]"], Hear(3));
        Assert.Equal("[flags, [on, bcast], redirect, 0, prefixes, [user:, order:]]", _reader.Do("CLIENT", "TRACKINGINFO"));
        Assert.Equal(
            "-ERR Prefix 'user:1' overlaps with an existing prefix 'user:'. Prefixes for a single client must not overlap.",
            _reader.Do("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "user:1"));
    }

    [Fact]
    public void Clients_say_what_is_remembered()
    {
        Run("SET a 1", "SET b 1");
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "OPTIN"));
        _reader.Do("GET", "a");
        Assert.Equal("OK", _reader.Do("CLIENT", "CACHING", "YES"));
        Assert.Equal("[flags, [on, optin, caching-yes], redirect, 0, prefixes, []]", _reader.Do("CLIENT", "TRACKINGINFO"));
        _reader.Do("GET", "b");
        _reader.Do("GET", "a");
        Run("SET a 2", "SET b 2");
        Assert.Equal(["[invalidate, [b]]"], Hear(1));

        Assert.StartsWith("-ERR You can't switch OPTIN/OPTOUT", _reader.Do("CLIENT", "TRACKING", "ON", "OPTOUT"), StringComparison.Ordinal);
        _reader.Do("CLIENT", "TRACKING", "OFF");
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "OPTOUT"));
        Assert.Equal("OK", _reader.Do("CLIENT", "CACHING", "NO"));
        _reader.Do("GET", "b");
        _reader.Do("GET", "a");
        Run("SET b 3", "SET a 3");
        Assert.Equal(["[invalidate, [a]]"], Hear(1));
    }

    [Theory]
    [InlineData("EVAL", true)]
    [InlineData("EVAL", false)]
    [InlineData("EVAL_RO", true)]
    [InlineData("EVAL_RO", false)]
    public void What_scripts_read_is_remembered_and_not_what_they_name(string command, bool hasLease)
    {
        _fixture.Replica.HasLease = hasLease;
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        for (var times = 0; times < 2; times++) // Those that only read are known by then, and run outside the log.
        {
            const string Script = "return redis.call('get', KEYS[2]) or redis.call('type', ARGV[1]).ok";
            Assert.Equal("none", _reader.Do(command, Script, "2", $"named{times}", $"read{times}", $"also{times}"));
            Run($"SET named{times} 1", $"SET also{times} 1", $"SET read{times} 1");
            Assert.Equal([$"[invalidate, [also{times}]]", $"[invalidate, [read{times}]]"], Hear(2));
        }

        Assert.Equal("PONG", _reader.Do("PING"));
    }

    [Fact]
    public void A_transaction_is_not_told_of_what_it_wrote_before_it_read()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        _reader.Send("MULTI\r\nSET a 1\r\nGET a\r\nEXEC\r\nPING\r\n");
        Assert.Equal("OK QUEUED QUEUED [OK, 1] PONG", string.Join(' ', Hear(5)));
        Run("SET a 2");
        Assert.Equal(["[invalidate, [a]]"], Hear(1));
    }

    [Fact]
    public void Who_reads_very_much_by_a_script_is_told_that_no_copy_is_good()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        const string Script = "for i = 1, 10000 do redis.call('exists', i) end";
        Assert.Equal("nil", _reader.Do("EVAL", Script, "0"));
        Assert.Equal(["[invalidate, nil]"], Hear(1));
        Assert.Equal("PONG", _reader.Do("PING"));
    }

    [Fact]
    public void Each_script_of_a_pipeline_is_remembered_if_the_client_said_so()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "OPTIN"));
        _reader.Send("SET x 1\r\nCLIENT CACHING YES\r\n" + Reading("a") + Reading("b") + "MULTI\r\n" + Reading("c") + "EXEC\r\n"
            + "CLIENT CACHING YES\r\nMULTI\r\n" + Reading("d") + "EXEC\r\n");
        Assert.Equal("OK OK nil nil OK QUEUED [nil] OK OK QUEUED [nil]", string.Join(' ', Hear(11)));
        Run("SET c 1", "SET b 1", "SET a 1", "SET d 1");
        Assert.Equal(["[invalidate, [a]]", "[invalidate, [d]]"], Hear(2));

        static string Reading(string key) => $"EVAL \"return redis.call('get', KEYS[1])\" 1 {key}\r\n";
    }

    [Fact]
    public void Own_writes_can_be_left_out_and_the_key_is_remembered_on()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "NOLOOP"));
        _reader.Do("GET", "a");
        Assert.Equal("OK", _reader.Do("SET", "a", "mine"));
        Assert.Equal("PONG", _reader.Do("PING"));
        Run("SET a theirs");
        Assert.Equal(["[invalidate, [a]]"], Hear(1));
    }

    [Fact]
    public void Another_connection_can_be_told_also_in_RESP2()
    {
        var (listener, old) = (_fixture.Connect(), _fixture.Connect());
        var id = listener.Do("CLIENT", "ID");
        Assert.Equal("[subscribe, __redis__:invalidate, 1]", listener.Do("SUBSCRIBE", "__redis__:invalidate"));
        Assert.Equal("OK", old.Do("CLIENT", "TRACKING", "ON", "REDIRECT", id));
        Assert.Equal(id, old.Do("CLIENT", "GETREDIR"));
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "REDIRECT", id));
        old.Do("GET", "a");
        Run("SET a 1");
        listener.Expect("*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n*1\r\n$1\r\na\r\n");
        Run("FLUSHDB");
        listener.Expect("*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n$-1\r\n");

        _reader.Do("GET", "a");
        listener.Dispose();
        SpinWait.SpinUntil(() => !_writer.Do("CLIENT", "LIST").Contains($"id={id} ", StringComparison.Ordinal), RawClient.Patience);
        Run("SET a 2");
        Assert.Equal([$"[tracking-redir-broken, {id}]"], Hear(1));
        Assert.Contains("broken_redirect", _reader.Do("CLIENT", "TRACKINGINFO"), StringComparison.Ordinal);
        Assert.Equal("-ERR The client ID you want redirect to does not exist", old.Do("CLIENT", "TRACKING", "ON", "REDIRECT", id));
    }

    [Theory]
    [InlineData("CLIENT TRACKING perhaps", "-ERR syntax error")]
    [InlineData("CLIENT TRACKING ON PREFIX a", "-ERR PREFIX option requires BCAST mode to be enabled")]
    [InlineData("CLIENT TRACKING ON BCAST OPTIN", "-ERR OPTIN and OPTOUT are not compatible with BCAST")]
    [InlineData("CLIENT TRACKING ON OPTOUT OPTIN", "-ERR You can't specify both OPTIN mode and OPTOUT mode")]
    [InlineData(
        "CLIENT CACHING YES",
        "-ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled")]
    [InlineData("CLIENT GETREDIR", "-1")]
    [InlineData("CLIENT TRACKINGINFO", "[flags, [off], redirect, -1, prefixes, []]")]
    public void What_is_wrong_is_said_as_in_Redis(string command, string reply) => Assert.Equal(reply, _writer.Do(command.Split(' ')));

    [Fact]
    public void A_change_between_a_read_and_its_reply_is_told_behind_the_reply()
    {
        using var fixture = new GatewayFixture(static settings => settings with { Threads = 2 });
        var (reader, writer) = (fixture.Connect(), fixture.Connect());
        reader.Do("HELLO", "3");
        reader.Do("CLIENT", "TRACKING", "ON");
        for (var round = 0; round < 20; round++)
        {
            writer.Do("SET", "a", "before");
            fixture.Replica.AfterRead(() => writer.Do("SET", "a", "after"));
            Assert.Equal("before", reader.Do("GET", "a"));
            Assert.Equal("[invalidate, [a]]", reader.Read().ToString());
        }
    }

    /// <summary>A client that believes what it is told has, in the end, what the server has: however reads and writes meet.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_is_never_stale_for_good(bool hasLease)
    {
        _fixture.Replica.HasLease = hasLease;
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        var random = new Random(4711);
        for (var round = 0; round < 1000; round++)
        {
            var (writes, reads) = (random.Next(1, 4), random.Next(1, 20));
            _reader.Send("GET marker\r\n");
            Take(1);
            _writer.Send(string.Concat(Enumerable.Range(0, writes).Select(i => $"SET k {round}.{i}\r\n")));
            _reader.Send(string.Concat(Enumerable.Repeat("GET k\r\n", reads)));
            var copy = Take(reads);
            for (var i = 0; i < writes; i++)
                Assert.Equal("OK", _writer.Read().ToString());

            // What is told of the marker comes behind all that there was to say of the key.
            _writer.Do("SET", "marker", "1");
            for (var told = ""; told != "[invalidate, [marker]]";)
            {
                told = _reader.Read().ToString();
                copy = told == "[invalidate, [k]]" ? null : copy;
            }

            if (copy is not null)
                Assert.Equal($"{round}.{writes - 1}", copy);
        }

        string? Take(int replies)
        {
            string? copy = null;
            while (replies > 0)
            {
                var value = _reader.Read();
                copy = value.Kind == RespKind.Push ? null : value.ToString();
                replies -= value.Kind == RespKind.Push ? 0 : 1;
            }

            return copy;
        }
    }

    [Fact]
    public void Beyond_half_a_million_keys_some_are_told_of_and_forgotten()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        var other = _fixture.Connect();
        var heard = 0;
        for (var i = 0; i < 600_000; i += 20_000)
        {
            var names = Enumerable.Range(i, 20_000).Select(static number => number.ToString(CultureInfo.InvariantCulture));
            for (var reply = _reader.Ask(["EXISTS", .. names]); reply.Kind == RespKind.Push; reply = _reader.Read())
                heard++;
            Assert.Equal("PONG", other.Do("PING"));
        }

        Assert.InRange(heard, 1, 200_000);
    }

    private void Run(params string[] commands)
    {
        foreach (var command in commands)
            _writer.Do(command.Split(' '));
    }

    private string[] Hear(int messages) => [.. Enumerable.Range(0, messages).Select(_ => _reader.Read().ToString())];

    /// <summary>Holds the replica in the middle of one entry.</summary>
    private sealed class Brake : IChangeListener, IDisposable
    {
        public static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

        public SemaphoreSlim Holds { get; } = new(0);

        public SemaphoreSlim LetsGo { get; } = new(0);

        public bool IsListening => true;

        public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) => keyEvent.Kind != KeyEvents.New;

        public void OnChanging()
        {
            Holds.Release();
            LetsGo.Wait(Patience);
        }

        public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
        {
        }

        public void OnReplaced()
        {
        }

        public void Dispose()
        {
            Holds.Dispose();
            LetsGo.Dispose();
        }
    }
}
