using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>WATCH aborts a transaction in the same cases as in Redis 8.8.</summary>
public sealed class WatchTests : GatewayTestBase
{
    /// <summary>The commands before and after <c>WATCH k</c>, and whether EXEC aborts.</summary>
    private static readonly (string Before, string After, bool Aborts)[] Cases =
    [
        ("", "SET other 1; DEL other", false),
        ("", "EVAL redis.call('set','other',1) 0", false),
        ("", "EVAL redis.call('get',KEYS[1]) 1 k", false),
        ("", "DEL k; SET k 1 XX; EXPIRE k 100; LPOP k", false),
        ("", "SELECT 1; SET k 1; DEL k", false),
        ("SET other 1", "FLUSHALL", false),
        ("SET other 1", "FLUSHDB", false),
        ("SET other 1", "SWAPDB 0 1", false),
        ("SELECT 2; SET k 1", "SWAPDB 1 2", false),
        ("SET k 1; DEL k", "SET other 1", false),
        ("", "SET k 1; DEL k", true),
        ("", "SET k 1; FLUSHALL", true),
        ("", "MULTI; RPUSH k 1; LPOP k; EXEC", true),
        ("", "EVAL redis.call('set','k',1)redis.call('del','k') 0", true),
        ("SET other 1", "RENAME other k; RENAME k other", true),
        ("SELECT 1; SET k 1", "SWAPDB 0 1", true),
        ("SELECT 1; SET k 1", "MULTI; SWAPDB 0 1; SWAPDB 0 1; EXEC", true),
        (
            "SELECT 1; SET other 1; SELECT 2; SET k 1",
            "EVAL for\ti=1,20\tdo\tredis.call('swapdb',0,1)end\tredis.call('swapdb',0,2)redis.call('swapdb',0,2) 0", true),
        ("SET k 1", "SET k 2 NX; LPUSH k 1; PERSIST k", false),
        ("SET k 1", "SETBIT k 0 0; SETBIT k 2 1; BITFIELD k SET u8 0 49 INCRBY u8 0 0 OVERFLOW FAIL INCRBY u8 0 999", false),
        ("SADD k a", "SADD k a; SREM k b", false),
        ("SET k 1", "SELECT 1; SET k 2; FLUSHDB; SWAPDB 1 2; SWAPDB 0 0", false),
        ("HSET k a 1 b 2; HEXPIRE k 1000 FIELDS 1 a", "SET other 1", false),
        ("SET k 1", "MULTI; SET k 2; SET k 1; EXEC", true),
        ("SET k 1", "SETBIT k 8 0", true),
        ("SET k 1", "BITFIELD k SET u8 0 50 SET u8 0 49", true),
        ("RPUSH k a", "LTRIM k 0 -1", true),
        ("SET k 1", "FLUSHDB", true),
        ("SET k 1", "SWAPDB 0 1; SWAPDB 0 1", true),
        ("MULTI; SET k 1; SELECT 1; SET k 2; EXEC", "SWAPDB 0 1", true),
    ];

    [Theory]
    [InlineData(true, "SET result 1")]
    [InlineData(true, "GET result")]
    [InlineData(false, "SET result 1")]
    [InlineData(false, "GET result")]
    public void Exec_aborts_exactly_when_the_watched_key_changed(bool hasLease, string queued)
    {
        var (watcher, other) = (Fixture.Connect(), Fixture.Connect());
        Fixture.Replica.HasLease = hasLease;
        foreach (var (before, after, aborts) in Cases)
        {
            Run(other, "FLUSHALL; " + before);
            watcher.Run("WATCH k => OK");
            Run(other, after);
            Assert.Equal((before, after, aborts), (before, after, Aborts(watcher, queued)));
        }
    }

    [Fact]
    public void Removals_of_many_other_keys_do_not_abort()
    {
        var (watcher, other) = (Fixture.Connect(), Fixture.Connect());
        var keys = Enumerable.Range(0, 30_000).Select(static i => $"other{i}").ToArray();
        Assert.Equal("OK", watcher.Do(["WATCH", .. Enumerable.Range(0, 100).Select(static i => $"k{i}")]));
        Assert.Equal("OK", other.Do(["MSET", .. keys.SelectMany(static key => new[] { key, "1" })]));
        Assert.Equal("30000", other.Do(["DEL", .. keys]));
        Assert.Equal("0", other.Do("DBSIZE"));
        Assert.False(Aborts(watcher));
    }

    [Fact]
    public void A_key_that_is_created_and_deleted_among_too_many_changes_to_report_aborts()
    {
        var (watcher, other) = (Fixture.Connect(), Fixture.Connect());
        Fixture.Replica.State.Context.Databases.Notifier.BytesMax = 64 * 1024;
        watcher.Run("WATCH k => OK");
        Fixture.Connect().Run("WATCH busy => OK");
        const string Script = """
            local function touch(key) redis.call('set', key, 1) redis.call('del', key) end
            for i = 1, 1000 do touch('busy') end
            touch('k')
            """;
        Assert.Equal("nil", other.Do(["EVAL", Script, "0"]));
        Assert.True(Aborts(watcher));
    }

    [Fact]
    public void A_key_that_is_created_and_deleted_while_exec_is_in_flight_aborts()
    {
        var watcher = Fixture.Connect();
        watcher.Run("WATCH k => OK");

        // All of this is one submission, so the server has not seen the key when it encodes EXEC.
        watcher.Send("SET k 1\r\nDEL k\r\nMULTI\r\nSET result 1\r\nEXEC\r\n");
        watcher.Expect("+OK\r\n:1\r\n+OK\r\n+QUEUED\r\n*-1\r\n");
    }

    [Fact]
    public void A_key_that_had_expired_before_watch_does_not_abort()
    {
        var (watcher, other) = (Fixture.Connect(), Fixture.Connect());
        Run(other, "SET k 1 PX 1");
        Fixture.Replica.UnixMilliseconds += 2;
        other.Run("SET clock 1 => OK", "EXISTS k => 0");
        watcher.Run("WATCH k => OK");
        other.Run("DEL k => 0");
        Assert.False(Aborts(watcher));
    }

    [Fact]
    public void Keys_are_released_when_their_client_stops_watching()
    {
        var monitor = Fixture.Context.AbsentKeys;
        foreach (var end in new[] { "UNWATCH", "MULTI; DISCARD", "MULTI; EXEC", "RESET", "QUIT" })
        {
            var watcher = Fixture.Connect();
            watcher.Run("WATCH k => OK");
            Assert.True(monitor.IsListening);
            foreach (var command in end.Split("; "))
                watcher.Do(command);
            if (end == "QUIT")
                watcher.Dispose();
            Assert.True(SpinWait.SpinUntil(() => !monitor.IsListening, RawClient.Timeout), end);
        }
    }

    [Fact]
    public void Below_level_3_no_abort_is_missed_and_the_log_has_the_released_format()
    {
        using var fixture = new GatewayFixture(level: FeatureLevel.V2);
        var (watcher, other) = (fixture.Connect(), fixture.Connect());
        watcher.Run("WATCH k => OK");
        Run(other, "SET k 1; DEL k");
        Assert.True(Aborts(watcher));
        watcher.Run("WATCH k => OK");
        Assert.False(Aborts(watcher));
        fixture.AssertLogIsValidAt(FeatureLevel.V2);
    }

    private static bool Aborts(RawClient watcher, string queued = "SET result 1")
    {
        watcher.Run("MULTI => OK", queued + " => QUEUED");
        return watcher.Do("EXEC") == "nil";
    }

    private static void Run(RawClient client, string commands)
    {
        foreach (var command in commands.Split("; ", StringSplitOptions.RemoveEmptyEntries))
            Assert.DoesNotContain("-ERR", client.Do(command.Split(' ')), StringComparison.Ordinal);
        client.Run("SELECT 0 => OK");
    }
}
