using System.Diagnostics;
using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tests.Routing;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Notifications;

/// <summary>Tests client-side caching: invalidation messages in every tracking mode that Redis has.</summary>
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
    public void Tracked_key_is_invalidated_once_when_it_changes()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        Run("SET a 1", "SET b 1", "SET c 1");
        Assert.Equal("1", _reader.Do("GET", "a"));
        Assert.Equal("[1, nil]", _reader.Do("MGET", "b", "none"));
        Run("SET c 2", "SET a 2", "SET a 3", "SET none 1", "DEL b");
        Assert.Equal(["[invalidate, [a]]", "[invalidate, [none]]", "[invalidate, [b]]"], Receive(3));
        Assert.Equal("3", _reader.Do("GET", "a"));
        Run("APPEND a 1");
        Assert.Equal(["[invalidate, [a]]"], Receive(1));

        Assert.Equal("31", _reader.Do("GET", "a"));
        Run("FLUSHALL");
        Assert.Equal(["[invalidate, nil]"], Receive(1));
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "OFF"));
        _reader.Do("GET", "a");
        Run("SET a 1");
        Assert.Equal("PONG", _reader.Do("PING"));
    }

    /// <summary>A client can therefore use PING to ensure that its cache reflects every write that it knows of.</summary>
    [Theory]
    [InlineData(false, "INCR a", "[invalidate, [a]]")]
    [InlineData(true, "INCR a", "[invalidate, [a]]")]
    [InlineData(false, "FLUSHDB", "[invalidate, nil]")]
    public void Reply_to_a_request_sent_after_a_write_follows_its_invalidation(bool isOwn, string write, string message)
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        for (var round = 0; round < 200; round++)
        {
            _reader.Do("GET", "a");
            (isOwn ? _reader : _writer).Do(write.Split(' '));
            var began = Stopwatch.GetTimestamp();
            string[] received = [_reader.Do("PING"), .. Receive(1)];

            // A reply waits for an invalidation only for a limited time.
            if (Stopwatch.GetElapsedTime(began).TotalMilliseconds < InvalidationBarrier.WaitMillisecondsMax / 2)
                Assert.Equal([message, "PONG"], received);
        }
    }

    /// <summary>A client that has read the reply finds the invalidation without waiting, as redis-py's cache requires.</summary>
    [Theory]
    [InlineData("ON", "SET a 1", "+OK\r\n")]
    [InlineData("ON OPTIN", "SET a 1", "+OK\r\n")]
    [InlineData("ON OPTOUT", "SET a 1", "+OK\r\n")]
    [InlineData("ON BCAST PREFIX a", "SET a 1", "+OK\r\n")]
    [InlineData("ON", "MULTI\r\nSET a 1\r\nEXEC", "+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n")]
    [InlineData("ON", "EVAL \"redis.call('get', 'a') redis.call('set', 'a', 1)\" 1 a", "_\r\n")]
    [InlineData("ON", "BLMOVE list a LEFT LEFT 0", "$1\r\nx\r\n")]
    [InlineData("ON NOLOOP", "FLUSHALL", "+OK\r\n")]
    public void Invalidation_leaves_together_with_the_reply_to_the_own_write(string mode, string write, string reply)
    {
        // A reply waits only a second for its invalidation, so the time stands still.
        using var fixture = new GatewayFixture(static settings => settings with { Time = new TestClock() });
        var client = fixture.Connect();
        client.Do("HELLO", "3");
        var invalidation = ">2\r\n$10\r\ninvalidate\r\n" + (write == "FLUSHALL" ? "_\r\n" : "*1\r\n$1\r\na\r\n");
        var packet = new byte[1024];
        for (var round = 0; round < 30; round++)
        {
            client.Run("CLIENT TRACKING OFF => OK");
            Assert.DoesNotContain(client.Ask("DEL a", "RPUSH list x"), static answer => answer[0] == '-');
            client.Run($"CLIENT TRACKING {mode} => OK");
            if (mode == "ON OPTIN")
                client.Run("CLIENT CACHING YES => OK");
            client.Run("EXISTS a => 0");
            client.Send(write + "\r\n");
            Assert.Equal(reply + invalidation, Encoding.ASCII.GetString(packet, 0, client.Receive(packet)));
        }
    }

    [Theory]
    [InlineData("ON", "SET a 1", "OK", 1, 20_000)]
    [InlineData("ON", "SET a 1", "OK", 40, 10_000)]
    [InlineData("ON BCAST", "SET a 1", "OK", 1, 20_000)]
    [InlineData("ON", "MULTI\r\nSET a 1\r\nEXEC", "OK QUEUED [OK]", 1, 20_000)]
    [InlineData("ON", "EVAL \"return redis.call('incr', 'a')\" 1 a", "1", 1, 20_000)]
    public void Invalidation_of_the_own_write_overtakes_waiting_messages(string mode, string write, string replies, int messages, int bytes)
    {
        _reader.Run($"CLIENT TRACKING {mode} => OK", "SUBSCRIBE c => [subscribe, c, 1]", "EXISTS a => 0");
        _fixture.Replica.Gate.Reset();
        _reader.Send(write + "\r\n");
        Assert.True(_fixture.Replica.AtGate.Wait(RawClient.Timeout));
        var contents = Enumerable.Range(0, messages).Select(number => $"{number}".PadRight(bytes, 'v')).ToList();
        Assert.All(contents, content => Assert.Equal("1", _writer.Do("PUBLISH", "c", content)));
        _fixture.Replica.Gate.Set();

        Assert.Equal([.. replies.Split(' '), "[invalidate, [a]]"], Receive(replies.Split(' ').Length + 1));
        Assert.Equal(contents, contents.Select(_ => _reader.Read().Items[2].Text));
    }

    /// <summary>A client could read the reply long before the last of many invalidations, so one for all keys goes first.</summary>
    [Theory]
    [InlineData(3, 0)]
    [InlineData(20, 1)]
    public void Invalidations_that_do_not_fit_into_the_send_of_the_reply_follow_one_for_all_keys(int count, int flushes)
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(static number => $"{number}".PadRight(20_000, 'k'))];
        _reader.Run("CLIENT TRACKING ON => OK");
        Assert.Equal("0", _reader.Do(["EXISTS", .. keys]));

        Assert.Equal("OK", _reader.Do(["MSET", .. keys.SelectMany(static key => new[] { key, "1" })]));

        Assert.Equal(Enumerable.Repeat("[invalidate, nil]", flushes), Receive(flushes));
        Assert.Equal(keys, keys.Select(_ => _reader.Read().Items[1].Items[0].Text));
    }

    [Fact]
    public void Reply_to_the_own_write_waits_until_the_redirect_target_has_sent_the_invalidation()
    {
        var target = _fixture.Connect();
        var id = target.Request("CLIENT", "ID").Integer;
        var queued = _fixture.Context.Clients.Find(id)!;
        target.Run("SUBSCRIBE __redis__:invalidate c => [subscribe, __redis__:invalidate, 1]");
        target.Read();
        using var client = new ProcessorClient(_fixture.Context);
        client.Execute(["CLIENT", "TRACKING", "ON", "REDIRECT", $"{id}"], ["GET", "a"]);
        FillSocketOfSubscriber("c");
        Assert.True(SpinWait.SpinUntil(() => queued.Messages!.Count == 0, RawClient.Timeout));
        Assert.Equal("1", _writer.Do("PUBLISH", "c", "later"));
        var received = new List<string>();
        client.FrozenAt = client.Now;
        client.OnHold = () =>
        {
            if (received.Count == 0 && queued.Messages!.Count == 2)
                received.AddRange(Enumerable.Range(0, 3).Select(_ => target.Read().Items[1].Text));
        };

        Assert.Equal("OK", client.Execute([["SET", "a", "1"]]).Single().ToString());

        Assert.Equal(["c", "__redis__:invalidate", "c"], received);
    }

    [Fact]
    public void Redirect_target_that_does_not_read_does_not_block_writes()
    {
        var target = _fixture.Connect();
        var id = target.Do("CLIENT", "ID");
        target.Run("SUBSCRIBE __redis__:invalidate => [subscribe, __redis__:invalidate, 1]");
        FillSocketOfSubscriber("__redis__:invalidate");

        _reader.Run($"CLIENT TRACKING ON REDIRECT {id} => OK", "GET a => nil", "SET a 1 => OK");

        target.Read();
        Assert.Equal("[message, __redis__:invalidate, [a]]", target.Read().ToString());
    }

    [Fact]
    public void Own_write_whose_invalidation_is_overdue_invalidates_the_whole_cache()
    {
        using var held = _fixture.Replica.LargeSubmissions = [];
        _reader.Run("CLIENT TRACKING ON => OK");
        _reader.Send($"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$2000000\r\n{new string('v', 2_000_000)}\r\n");
        Assert.True(held.TryTake(out var request, RawClient.Timeout));

        _fixture.Context.TrackedKeys!.OnChanging(); // An entry begins, and never ends.
        request.Sink.OnReply(new ClientReply(ReplyStatus.Committed, "+OK\r\n"u8.ToArray()));

        Assert.Equal(["OK", "[invalidate, nil]"], Receive(2));
    }

    [Fact]
    public void Delayed_invalidation_does_not_block_replies_indefinitely()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        _reader.Do("GET", "a");
        using var blocker = new BlockingListener();
        _fixture.Replica.Changes.Add(blocker);
        _writer.Send("SET a 1\r\n");
        Assert.True(blocker.Blocked.Wait(BlockingListener.Timeout));

        Assert.Equal("PONG", _reader.Do("PING"));

        blocker.Resume.Release();
        Assert.Equal(["[invalidate, [a]]"], Receive(1));
    }

    [Fact]
    public void Pipeline_of_a_half_closed_tracking_client_is_fully_executed()
    {
        _reader.Send("CLIENT TRACKING ON\r\n" + string.Concat(Enumerable.Repeat("MGET a b\r\nINCR a\r\n", 100)));
        _reader.EndSending();
        _reader.ReadToEnd();

        Assert.Equal("100", _writer.Do("GET", "a"));
    }

    [Fact]
    public void Quit_ends_tracking_and_subscriptions_while_the_socket_is_still_open()
    {
        _reader.Send("CLIENT TRACKING ON\r\nSUBSCRIBE c\r\nQUIT\r\n");
        _reader.ReadToEnd();

        Assert.Contains("\ntracking_clients:0\r", _writer.Do("INFO", "clients"), StringComparison.Ordinal);
        Assert.Equal("0", _writer.Do("PUBLISH", "c", "m"));
    }

    [Fact]
    public void Broadcast_mode_invalidates_all_keys_with_a_prefix()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "user:", "PREFIX", "order:"));
        Run("SET user:1 a EX 100", "SET other 1", "RPUSH order:7 x", "MSET user:2 a user:3 a");
        Assert.Equal(["[invalidate, [user:1]]", "[invalidate, [order:7]]", "[invalidate, [user:2, user:3]]"], Receive(3));
        Assert.Equal("[flags, [on, bcast], redirect, 0, prefixes, [user:, order:]]", _reader.Do("CLIENT", "TRACKINGINFO"));
        Assert.Equal(
            "-ERR Prefix 'user:1' overlaps with an existing prefix 'user:'. Prefixes for a single client must not overlap.",
            _reader.Do("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "user:1"));
    }

    [Fact]
    public void Optin_and_optout_select_the_tracked_keys()
    {
        Run("SET a 1", "SET b 1");
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "OPTIN"));
        _reader.Do("GET", "a");
        Assert.Equal("OK", _reader.Do("CLIENT", "CACHING", "YES"));
        Assert.Equal("[flags, [on, optin, caching-yes], redirect, 0, prefixes, []]", _reader.Do("CLIENT", "TRACKINGINFO"));
        _reader.Do("GET", "b");
        _reader.Do("GET", "a");
        Run("SET a 2", "SET b 2");
        Assert.Equal(["[invalidate, [b]]"], Receive(1));

        Assert.StartsWith("-ERR You can't switch OPTIN/OPTOUT", _reader.Do("CLIENT", "TRACKING", "ON", "OPTOUT"), StringComparison.Ordinal);
        _reader.Do("CLIENT", "TRACKING", "OFF");
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "OPTOUT"));
        Assert.Equal("OK", _reader.Do("CLIENT", "CACHING", "NO"));
        _reader.Do("GET", "b");
        _reader.Do("GET", "a");
        Run("SET b 3", "SET a 3");
        Assert.Equal(["[invalidate, [a]]"], Receive(1));
    }

    [Theory]
    [InlineData("EVAL", true)]
    [InlineData("EVAL", false)]
    [InlineData("EVAL_RO", true)]
    [InlineData("EVAL_RO", false)]
    public void Scripts_track_the_keys_they_read_rather_than_the_keys_they_declare(string command, bool hasLease)
    {
        _fixture.Replica.HasLease = hasLease;
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        for (var times = 0; times < 2; times++) // The second time, read-only scripts are cached and run outside the log.
        {
            const string Script = "return redis.call('get', KEYS[2]) or redis.call('type', ARGV[1]).ok";
            Assert.Equal("none", _reader.Do(command, Script, "2", $"named{times}", $"read{times}", $"also{times}"));
            Run($"SET named{times} 1", $"SET also{times} 1", $"SET read{times} 1");
            Assert.Equal([$"[invalidate, [also{times}]]", $"[invalidate, [read{times}]]"], Receive(2));
        }

        Assert.Equal("PONG", _reader.Do("PING"));
    }

    [Fact]
    public void Transaction_is_not_invalidated_by_its_own_earlier_write()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        _reader.Send("MULTI\r\nSET a 1\r\nGET a\r\nEXEC\r\nPING\r\n");
        Assert.Equal("OK QUEUED QUEUED [OK, 1] PONG", string.Join(' ', Receive(5)));
        Run("SET a 2");
        Assert.Equal(["[invalidate, [a]]"], Receive(1));
    }

    [Fact]
    public void Script_that_reads_many_keys_invalidates_the_whole_cache()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        const string Script = "for i = 1, 10000 do redis.call('exists', i) end";
        Assert.Equal("nil", _reader.Do("EVAL", Script, "0"));
        Assert.Equal(["[invalidate, nil]"], Receive(1));
        Assert.Equal("PONG", _reader.Do("PING"));
    }

    [Fact]
    public void Client_caching_applies_to_each_script_of_a_pipeline_separately()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "OPTIN"));
        _reader.Send("SET x 1\r\nCLIENT CACHING YES\r\n" + Reading("a") + Reading("b") + "MULTI\r\n" + Reading("c") + "EXEC\r\n"
            + "CLIENT CACHING YES\r\nMULTI\r\n" + Reading("d") + "EXEC\r\n");
        Assert.Equal("OK OK nil nil OK QUEUED [nil] OK OK QUEUED [nil]", string.Join(' ', Receive(11)));
        Run("SET c 1", "SET b 1", "SET a 1", "SET d 1");
        Assert.Equal(["[invalidate, [a]]", "[invalidate, [d]]"], Receive(2));

        static string Reading(string key) => $"EVAL \"return redis.call('get', KEYS[1])\" 1 {key}\r\n";
    }

    [Fact]
    public void Noloop_skips_own_writes_and_keeps_tracking_the_key()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "NOLOOP"));
        _reader.Do("GET", "a");
        Assert.Equal("OK", _reader.Do("SET", "a", "mine"));
        Assert.Equal("PONG", _reader.Do("PING"));
        Run("SET a theirs");
        Assert.Equal(["[invalidate, [a]]"], Receive(1));
    }

    [Fact]
    public void Invalidations_can_be_redirected_to_a_RESP2_connection()
    {
        var (subscriber, old) = (_fixture.Connect(), _fixture.Connect());
        var id = subscriber.Do("CLIENT", "ID");
        Assert.Equal("[subscribe, __redis__:invalidate, 1]", subscriber.Do("SUBSCRIBE", "__redis__:invalidate"));
        Assert.Equal("OK", old.Do("CLIENT", "TRACKING", "ON", "REDIRECT", id));
        Assert.Equal(id, old.Do("CLIENT", "GETREDIR"));
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON", "REDIRECT", id));
        old.Do("GET", "a");
        Run("SET a 1");
        subscriber.Expect("*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n*1\r\n$1\r\na\r\n");
        Run("FLUSHDB");
        subscriber.Expect("*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n$-1\r\n");

        _reader.Do("GET", "a");
        subscriber.Dispose();
        SpinWait.SpinUntil(() => !_writer.Do("CLIENT", "LIST").Contains($"id={id} ", StringComparison.Ordinal), RawClient.Timeout);
        Run("SET a 2");
        Assert.Equal([$"[tracking-redir-broken, {id}]"], Receive(1));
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
    public void Errors_and_defaults_match_Redis(string command, string reply) => Assert.Equal(reply, _writer.Do(command.Split(' ')));

    [Fact]
    public void Change_between_a_read_and_its_reply_is_sent_after_the_reply()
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

    /// <summary>A client that obeys invalidations eventually has the server's value, however reads and writes interleave.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Cached_value_never_stays_stale(bool hasLease)
    {
        _fixture.Replica.HasLease = hasLease;
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        var random = new Random(4711);
        for (var round = 0; round < LongRun.Count(300, 1000); round++)
        {
            var (writes, reads) = (random.Next(1, 4), random.Next(1, 20));
            _reader.Send("GET marker\r\n");
            Take(1);
            _writer.Send(string.Concat(Enumerable.Range(0, writes).Select(i => $"SET k {round}.{i}\r\n")));
            _reader.Send(string.Concat(Enumerable.Repeat("GET k\r\n", reads)));
            var cached = Take(reads);
            for (var i = 0; i < writes; i++)
                Assert.Equal("OK", _writer.Read().ToString());

            // The marker's invalidation arrives after every invalidation of the key.
            _writer.Do("SET", "marker", "1");
            for (var message = ""; message != "[invalidate, [marker]]";)
            {
                message = _reader.Read().ToString();
                cached = message == "[invalidate, [k]]" ? null : cached;
            }

            if (cached is not null)
                Assert.Equal($"{round}.{writes - 1}", cached);
        }

        string? Take(int replies)
        {
            string? cached = null;
            while (replies > 0)
            {
                var value = _reader.Read();
                cached = value.Kind == RespKind.Push ? null : value.ToString();
                replies -= value.Kind == RespKind.Push ? 0 : 1;
            }

            return cached;
        }
    }

    [Fact]
    public void Keys_beyond_the_tracking_limit_are_invalidated_and_evicted()
    {
        Assert.Equal("OK", _reader.Do("CLIENT", "TRACKING", "ON"));
        var other = _fixture.Connect();
        var received = 0;
        for (var i = 0; i < 600_000; i += 20_000)
        {
            var names = Enumerable.Range(i, 20_000).Select(static number => number.ToString(CultureInfo.InvariantCulture));
            for (var reply = _reader.Request(["EXISTS", .. names]); reply.Kind == RespKind.Push; reply = _reader.Read())
                received++;
            Assert.Equal("PONG", other.Do("PING"));
        }

        Assert.InRange(received, 1, 200_000);
    }

    private void Run(params string[] commands)
    {
        foreach (var command in commands)
            _writer.Do(command.Split(' '));
    }

    private void FillSocketOfSubscriber(string channel) =>
        Assert.Equal(1, _fixture.Context.Channels.Publish(ChannelKind.Channel, Encoding.ASCII.GetBytes(channel), new byte[16_000_000]));

    private string[] Receive(int messages) => [.. Enumerable.Range(0, messages).Select(_ => _reader.Read().ToString())];

    /// <summary>Blocks the replica while it applies an entry.</summary>
    private sealed class BlockingListener : IChangeListener, IDisposable
    {
        public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

        public SemaphoreSlim Blocked { get; } = new(0);

        public SemaphoreSlim Resume { get; } = new(0);

        public bool IsListening => true;

        public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) => keyEvent.Kind != KeyEvents.New;

        public void OnChanging()
        {
            Blocked.Release();
            Resume.Wait(Timeout);
        }

        public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
        {
        }

        public void OnReplaced()
        {
        }

        public void Dispose()
        {
            Blocked.Dispose();
            Resume.Dispose();
        }
    }
}
