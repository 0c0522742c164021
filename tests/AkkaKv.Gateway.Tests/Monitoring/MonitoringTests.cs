using System.Globalization;

namespace AkkaKv.Gateway.Tests.Monitoring;

/// <summary>Tests the monitoring features: INFO statistics, SLOWLOG, LATENCY and MONITOR.</summary>
public class MonitoringTests : TransportTestBase, IDisposable
{
    private readonly GatewayFixture _fixture;
    private readonly RawClient _client;

    public MonitoringTests()
    {
        _fixture = Open(
            static settings => settings with { OutputLimits = settings.OutputLimits with { Normal = new(256 * 1024, 0, 0) } });
        _client = _fixture.Connect();
    }

    public void Dispose()
    {
        _fixture.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Commands_and_errors_are_counted_by_their_kinds()
    {
        _client.Send("SET a x\r\nINCR a\r\nSET b 1\r\nINCR a\r\nINCR b\r\nGET a\r\nGET a\r\n");
        _client.Send("GET none\r\nMGET a none\r\nGET\r\nLPUSH a 1\r\nFOO\r\n");
        for (var i = 0; i < 12; i++)
            _client.Read();
        Assert.StartsWith("calls=2,", Field("cmdstat_set"), StringComparison.Ordinal);
        Assert.EndsWith("rejected_calls=0,failed_calls=0", Field("cmdstat_set"), StringComparison.Ordinal);
        Assert.StartsWith("calls=3,", Field("cmdstat_incr"), StringComparison.Ordinal);
        Assert.EndsWith("rejected_calls=0,failed_calls=2", Field("cmdstat_incr"), StringComparison.Ordinal);
        Assert.EndsWith("rejected_calls=1,failed_calls=0", Field("cmdstat_get"), StringComparison.Ordinal);
        Assert.Equal("count=4", Field("errorstat_ERR"));
        Assert.Equal("count=1", Field("errorstat_WRONGTYPE"));
        Assert.Equal("5", Field("total_error_replies"));
        Assert.Equal(("3", "2"), (Field("keyspace_hits"), Field("keyspace_misses")));
        Assert.Contains("p50=", Field("latency_percentiles_usec_get"), StringComparison.Ordinal);
        Assert.InRange(Number("total_commands_processed"), 12, 100);
        Assert.InRange(Number("total_net_input_bytes"), 100, 10_000);
        Assert.InRange(Number("total_net_output_bytes"), 100, 100_000);

        Assert.Equal("OK", _client.Do("CONFIG", "RESETSTAT"));
        Assert.Equal("0", Field("total_error_replies"));
        Assert.DoesNotContain("cmdstat_get", _client.Request("INFO", "commandstats").Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "server clients stats keyspace", "commandstats")]
    [InlineData("default", "server errorstats", "latencystats")]
    [InlineData("all", "server commandstats latencystats", "nothing")]
    [InlineData("everything", "server commandstats", "nothing")]
    [InlineData("CPU Memory", "cpu memory", "server")]
    [InlineData("foo", "", "server")]
    public void Sections_can_be_chosen(string wanted, string present, string absent)
    {
        var info = _client.Request($"INFO {wanted}".TrimEnd().Split(' ')).Text;
        Assert.All(present.Split(' ', StringSplitOptions.RemoveEmptyEntries), section =>
            Assert.Contains("# " + section, info, StringComparison.OrdinalIgnoreCase));
        Assert.DoesNotContain("# " + absent, info, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void Info_reports_key_expiry()
    {
        _client.Run("SET a 1 EX 100 => OK", "SET b 1 EX 300 => OK", "SET c 1 => OK", "SET d 1 PX 1 => OK");
        _fixture.Replica.UnixMilliseconds += 2;
        _client.Run("INCR d => 1");
        Assert.Equal("1", Field("expired_keys"));
        var keys = Field("db0").Split(',');
        Assert.Equal(["keys=4", "expires=2"], keys[..2]);
        Assert.InRange(int.Parse(keys[2][8..], CultureInfo.InvariantCulture), 150_000, 200_000);
    }

    [Fact]
    public void Expired_fields_and_ACL_denials_are_counted()
    {
        Assert.Equal("1", _client.Do("HSETEX", "h", "PX", "1", "FIELDS", "1", "f", "1"));
        _fixture.Replica.UnixMilliseconds += 2;
        _client.Run("HSETNX h f 2 => 1");
        Assert.Equal("1", Field("expired_subkeys"));
        Assert.StartsWith("-WRONGPASS", _client.Do("AUTH", "nobody", "x"), StringComparison.Ordinal);
        Assert.Equal(["1", "0"], new[] { Field("acl_access_denied_auth"), Field("acl_access_denied_cmd") });
    }

    [Fact]
    public void Slow_commands_are_recorded()
    {
        using var fixture = new GatewayFixture(static settings => settings with { Time = new TestClock() });
        var client = fixture.Connect();
        client.Run("CONFIG SET latency-monitor-threshold 5 slowlog-max-len 3 => OK", "LATENCY LATEST => []");
        fixture.Replica.Gate.Reset();
        client.Send($"SET a {new string('v', 200)}\r\n");
        Assert.True(fixture.Replica.AtGate.Wait(RawClient.Timeout));
        fixture.Advance(TimeSpan.FromMilliseconds(20));
        fixture.Replica.Gate.Set();
        Assert.Equal("OK", client.Read().ToString());
        var slow = client.Request("SLOWLOG", "GET").Items[0].Items;
        Assert.Equal(20_000, slow[2].Integer);
        Assert.Equal($"[SET, a, {new string('v', 128)}... (72 more bytes)]", slow[3].ToString());
        Assert.Equal(client.Socket.LocalEndPoint!.ToString(), slow[4].Text);
        Assert.Equal(20, client.Request("LATENCY", "LATEST").Items[0].Items[3].Integer);
        Assert.Equal("1", client.Do("LATENCY", "RESET"));

        client.Run("CONFIG SET slowlog-log-slower-than 0 => OK", "GET none => nil", "MULTI => OK", "SET b 1 => QUEUED", "EXEC => [OK]");
        Assert.Equal("[EXEC]", client.Request("SLOWLOG", "GET", "1").Items[0].Items[3].ToString(), ignoreCase: true);
        client.Run("SLOWLOG LEN => 3", "CONFIG SET slowlog-log-slower-than -1 => OK");
        client.Run("SLOWLOG RESET => OK", "GET none => nil", "SLOWLOG LEN => 0");
    }

    [Fact]
    public void Latency_histogram_reports_command_durations()
    {
        _client.Run("GET none => nil", "GET none => nil");
        var reply = _client.Request("LATENCY", "HISTOGRAM", "get", "nothing");
        Assert.Equal("get", reply.Items[0].Text);
        Assert.Equal(2, reply.Items[1].Items[1].Integer);
        Assert.Equal(2, reply.Items[1].Items[3].Items[^1].Integer);
    }

    [Fact]
    public void Monitor_shows_commands_with_passwords_redacted()
    {
        var monitor = _fixture.Connect();
        Assert.Equal("OK", monitor.Do("MONITOR"));
        _client.Do("SELECT", "2");
        _client.Do("CONFIG", "GET", "port");
        _client.Do("SET", "a\"\n\x01", "b");
        _client.Do("GET");
        _client.Do("HELLO", "2", "AUTH", "default", "secret", "SETNAME", "me");
        _client.Do("AUTH", "default", "secret");
        var (address, lines) = (_client.Socket.LocalEndPoint, Enumerable.Range(0, 4).Select(_ => monitor.Read().Text).ToList());
        Assert.Matches(@"^\d+\.\d{6} \[2 ", lines[0]);
        Assert.Equal(
            [
                $"[2 {address}] \"SELECT\" \"2\"",
                $"[2 {address}] \"SET\" \"a\\\"\\n\\x01\" \"b\"",
                $"[2 {address}] \"HELLO\" \"2\" \"AUTH\" \"(redacted)\" \"(redacted)\" \"SETNAME\" \"me\"",
                $"[2 {address}] \"AUTH\" \"(redacted)\" \"(redacted)\"",
            ],
            lines.Select(static line => line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..]));
        Assert.Contains("flags=O ", _client.Request("CLIENT", "LIST", "NOT-NAME", "me").Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Monitor_and_slowlog_hide_ACL_changes()
    {
        _client.Run("CONFIG SET slowlog-log-slower-than 0 => OK", "ACL SETUSER joe on >secret +@admin => OK");
        var monitor = _fixture.Connect();
        monitor.Run("AUTH joe secret => OK", "MONITOR => OK");
        _client.Run("ACL SETUSER ann on >secret => OK", "CONFIG SET requirepass secret => OK", "ACL DELUSER ann => 1", "PING => PONG");
        Assert.EndsWith("] \"PING\"", monitor.Read().Text, StringComparison.Ordinal);
        var slow = _client.Request("SLOWLOG", "GET").ToString();
        Assert.Contains("[ACL, SETUSER, (redacted)", slow, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotMatch("secret|#|ann", slow);
    }

    [Fact]
    public void Monitor_that_never_reads_is_disconnected()
    {
        var monitor = _fixture.Connect();
        Assert.Equal("OK", monitor.Do("MONITOR"));
        var value = new string('v', 1000);
        var requests = string.Concat(Enumerable.Repeat($"ECHO {value}\r\n", 100));
        var replies = string.Concat(Enumerable.Repeat($"$1000\r\n{value}\r\n", 100));
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                _client.Send(requests);
                _client.Expect(replies);
                return _client.Do("CLIENT", "LIST", "FLAGS", "O").Length == 0;
            },
            RawClient.Timeout));
        Assert.Equal("1", Field("client_output_buffer_limit_disconnections"));
    }

    [Fact]
    public void Monitor_count_is_limited_and_reset_stops_monitoring()
    {
        var monitors = Enumerable.Range(0, 33).Select(_ => _fixture.Connect()).ToList();
        Assert.All(monitors[..32], static monitor => Assert.Equal("OK", monitor.Do("MONITOR")));
        Assert.Equal("-ERR max number of MONITOR clients (32) reached", monitors[32].Do("MONITOR"));
        Assert.Equal("RESET", monitors[0].Do("RESET"));
        Assert.Equal("OK", monitors[32].Do("MONITOR"));
    }

    [Fact]
    public void Debug_sleep_does_not_block_other_clients()
    {
        var sleeper = _fixture.Connect();
        sleeper.Send("DEBUG SLEEP 0.2\r\nPING\r\n");
        Assert.Equal("PONG", _client.Do("PING"));
        Assert.Equal("OK", sleeper.Read().ToString());
        Assert.Equal("PONG", sleeper.Read().ToString());
        Assert.Equal("OK", _client.Do("DEBUG", "SLEEP", "0"));
        Assert.Equal("-ERR value is not a valid float", _client.Do("DEBUG", "SLEEP", "x"));
        Assert.StartsWith("-ERR unknown subcommand", _client.Do("DEBUG", "SEGFAULT"), StringComparison.Ordinal);
    }

    [Fact]
    public void Config_set_is_atomic()
    {
        _client.Run(
            "CONFIG SET timeout 7 tcp-keepalive 60 => OK",
            "CONFIG GET time* tcp-keepalive none => [tcp-keepalive, 60, timeout, 7]",
            "CONFIG SET appendonly yes => OK");
        Assert.Equal(
            "-ERR CONFIG SET failed (possibly related to argument 'slowlog-max-len') - argument must be between 0 and 10000 inclusive",
            _client.Do("CONFIG", "SET", "timeout", "8", "slowlog-max-len", "1000000000"));
        Assert.Equal(
            "-ERR CONFIG SET failed (possibly related to argument 'timeout') - duplicate parameter",
            _client.Do("CONFIG", "SET", "timeout", "8", "timeout", "9"));
        _client.Run(
            "CONFIG GET timeout => [timeout, 7]",
            "CONFIG SET foo 1 => -ERR Unknown option or number of arguments for CONFIG SET - 'foo'");
    }

    private long Number(string name) => long.Parse(Field(name), CultureInfo.InvariantCulture);

    private string Field(string name) => _client.Request("INFO", "all").Text.Split("\r\n")
        .Single(line => line.StartsWith(name + ":", StringComparison.Ordinal))[(name.Length + 1)..];
}
