using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests a state whose time is a day ahead of the wall clocks, and the <see cref="TimeReset"/> (rule R14).</summary>
public sealed class TimeAheadTests
{
    private const long Wall = 1_700_000_000_000;
    private const long Day = 86_400_000;

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    public TimeAheadTests()
    {
        _log.Timestamp = Wall + Day;
        _log.RunInternal(static writer => SetClockLead.Write(writer, Day));
    }

    [Theory]
    [InlineData("SET key v EXAT SECONDS", "PTTL key")]
    [InlineData("MSETEX 1 key v PXAT MILLIS", "PTTL key")]
    [InlineData("GETEX key PXAT MILLIS", "PTTL key")]
    [InlineData("EXPIREAT key SECONDS", "PTTL key")]
    [InlineData("INCREX key PXAT MILLIS", "PTTL key")]
    [InlineData("RESTORE key MILLIS DUMP REPLACE ABSTTL", "PTTL key")]
    [InlineData("EVAL redis.call('PEXPIREAT','key',ARGV[1]) 0 MILLIS", "PTTL key")]
    [InlineData("HEXPIREAT hash SECONDS FIELDS 1 field", "HPTTL hash FIELDS 1 field")]
    [InlineData("HGETEX hash PXAT MILLIS FIELDS 1 field", "HPTTL hash FIELDS 1 field")]
    [InlineData("HSETEX hash EXAT SECONDS FIELDS 1 field v", "HPTTL hash FIELDS 1 field")]
    public void Absolute_expiry_is_meant_by_the_wall_clocks(string command, string timeToLive)
    {
        _log.Do("SET", "key", "1");
        _log.Do("HSET", "hash", "field", "v");
        _log.Reload();

        Assert.Equal("3600000", After(Wall + 3_600_000));
        Assert.Equal("-2", After(Wall - 1_000));

        string After(long expiry)
        {
            _log.Do([.. command.Split(' ').Select(word => word switch
            {
                "SECONDS" => $"{expiry / 1000}",
                "MILLIS" => $"{expiry}",
                "DUMP" => "\0\u00C0\n\u0006\0\u00F8r?\u00C5\u00FB\u00FB_(",
                _ => word,
            })]);
            return _log.Do(timeToLive.Split(' ')).Trim('[', ']');
        }
    }

    [Fact]
    public void Field_expiries_in_a_dump_are_meant_by_the_wall_clocks()
    {
        var source = TestLog.AtLevel(FeatureLevel.Current);
        source.Timestamp = Wall;
        source.Do("HSETEX", "hash", "EX", "3600", "FIELDS", "1", "field", "v");

        _log.Do("RESTORE", "hash", "0", source.Do("DUMP", "hash")[1..^1]);

        Assert.Equal("[3600000]", _log.Do("HPTTL", "hash", "FIELDS", "1", "field"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Reset_keeps_what_is_left_of_every_time_to_live(bool areValuesCold)
    {
        _log.Disk = areValuesCold ? new ColdDisk() : null;
        var text = new string('v', 3_000);
        string[] writes =
        [
            "SET short v", "SET long TEXT", "SETRANGE huge 300000 x", "HSET hash a 1 b 2 c 3", "HSET wide a TEXT b 2 c 3",
            "ZADD set 1 TEXT", "BF.ADD filter a", "XADD stream 1-1 a TEXT", "JSON.SET json $ [1]", "FT.CREATE index SCHEMA a TEXT",
        ];
        foreach (var write in writes) _log.Do([.. write.Split(' ').Select(word => word == "TEXT" && write[0] != 'F' ? text : word)]);
        var keys = writes[..^1].Select(static write => write.Split(' ')[1]).ToList();
        foreach (var (i, key) in keys.Index().Where(static key => key.Item != "hash")) _log.Do("EXPIRE", key, $"{1000 + i}");
        foreach (var hash in (string[])["hash", "wide"]) _log.Do("HSETEX", hash, "EX", "50", "FIELDS", "2", "b", "2", "c", "3");
        _log.Do("SET", "forever", "v");
        var before = Describe();

        Reset();

        Assert.Equal(before, Describe());
        Assert.Equal(($"{Wall + 1_000_000}", 0), (_log.Do("PEXPIRETIME", "short"), _log.State.Parts.ClockLead.Value));

        List<string> Describe() =>
        [
            .. keys.Append("forever").Select(key => _log.Do("PTTL", key)),
            .. keys.Where(static key => key is not ("hash" or "wide")).Select(key => _log.Do("DUMP", key)),
            .. ((string[])["hash", "wide"]).Select(key => _log.Do("HGETALL", key) + _log.Do("HPTTL", key, "FIELDS", "3", "a", "b", "c")),
        ];
    }

    [Fact]
    public void After_a_reset_scripts_read_the_true_time_and_fencing_tokens_go_on_growing()
    {
        List<long> tokens = [Acquire()];
        Reset();

        List<long> times = [ScriptTime()];
        tokens.Add(Acquire());
        _log.Reload();
        times.Add(ScriptTime());
        tokens.Add(Acquire());
        _log.Do("FLUSHALL");
        var id = _log.Do("SCRIPT", "LOAD", LockScripts.Acquire).Trim('"');
        tokens.Add(long.Parse(_log.Do(["EVALSHA", id, .. LockScriptTests.Acquisition("lock")[2..]]).Trim('"')));
        _log.Timestamp += 2 * Day;
        tokens.AddRange([Acquire(), ScriptTime(), Acquire()]);

        Assert.Equal([(Wall * 1000) + 1, (Wall * 1000) + 2], times);
        Assert.Equal(tokens.Distinct().Order(), tokens);
        Assert.False(_log.State.Parts.ScriptClock.IsSetBack);

        long ScriptTime() => long.Parse(_log.Do("EVAL", "local t = redis.call('TIME') return t[1] * 1000000 + t[2]", "0"));

        long Acquire()
        {
            _log.Do("FLUSHALL");
            return long.Parse(_log.Do(LockScriptTests.Acquisition("lock")).Trim('"'));
        }
    }

    [Fact]
    public void Reset_is_refused_if_the_time_is_not_ahead_or_the_level_cannot_keep_the_tokens()
    {
        var older = TestLog.AtLevel(FeatureLevel.V7);

        Assert.Contains("not ahead", TimeReset.FindProblem(_log.State, Wall + Day));
        Assert.Contains("feature level 8", TimeReset.FindProblem(older.State, timestamp: 1));
    }

    private void Reset()
    {
        TimeReset.Apply(_log.State, Wall, static table =>
        {
            var keys = new List<Item>();
            table.Scan(cursor: 0, count: 1_000, timestamp: 0, keys);
            return keys.Select(key => table.FindStored(key.Key, table.Hash(key.Key))!);
        });
        (_log.Timestamp, _log.Disk) = (Wall, null);
        _log.Reload();
    }
}
