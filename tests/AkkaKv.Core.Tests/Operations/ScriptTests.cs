using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Tests.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests scripts that run in the log. The expected replies were compared with Redis.</summary>
[Trait("Speed", "Slow")]
public sealed class ScriptTests
{
    private const string Release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";
    private const string Endless = "redis.call('set', KEYS[1], 'x') while true do pcall(function() while true do end end) end";

    private readonly TestLog _log = new();

    [Theory]
    [InlineData("return {1, 2.9, -3.9, 'a', true, false, {5}, nil, 7}", "[1, 2, -3, a, 1, nil, [5]]")]
    [InlineData("return 1e30", "-9223372036854775808")]
    [InlineData("return redis.call('set', 'k', 3.5)", "OK")]
    [InlineData("redis.call('set', 'k', 3.5) return redis.call('get', 'k')", "\"3.5\"")]
    [InlineData("return tostring(redis.call('get', 'none'))", "\"false\"")]
    [InlineData("return redis.call('hgetall', 'h')", "[f, v]")]
    [InlineData("redis.setresp(3) return redis.call('hgetall', 'h').map.f", "\"v\"")]
    [InlineData("return type(redis.call('zscore', 'z', 'm'))", "\"string\"")]
    [InlineData("redis.setresp(3) return redis.call('zscore', 'z', 'm').double * 2", "3")]
    [InlineData("return redis.call('XPENDING', 's', 'g')", "[0, nil, nil, nil]")]
    [InlineData("return redis.call('blpop', 'none', 0)", "nil")]
    [InlineData("return redis.call('time')", "[1000, 0]")]
    [InlineData("redis.call('select', 3) redis.call('set', 'there', 1) return redis.call('dbsize')", "1")]
    [InlineData("return redis.error_reply('nope')", "-ERR nope")]
    [InlineData("return redis.error_reply('-MY error')", "-MY error")]
    [InlineData("return {err = 'some words'}", "-some words")]
    [InlineData("return redis.status_reply('fine')", "fine")]
    [InlineData("return redis.pcall('incr', 'text')", "-ERR value is not an integer or out of range")]
    [InlineData("local ok, e = pcall(redis.call, 'incr', 'text') return e", "\"ERR value is not an integer or out of range\"")]
    [InlineData("return redis.sha1hex('a')", "\"86f7e437faa5a7fce15d1ddcb9eaeaea377667b8\"")]
    [InlineData("#!lua flags=no-writes\nreturn redis.call('get', 'text')", "\"words\"")]
    [InlineData("#!lua flags=no-reads\nreturn 1", "-ERR Unexpected flag in script shebang: no-reads")]
    [InlineData("local", "-ERR Error compiling script (new function): user_script:1: '<name>' expected near '<eof>'")]
    public void Script_replies_as_in_Redis(string script, string reply)
    {
        string[] before = ["SET text words", "HSET h f v", "ZADD z 1.5 m", "XGROUP CREATE s g $ MKSTREAM"];
        foreach (var line in before) _log.Do(line.Split(' '));
        Assert.Equal(reply, _log.Do("EVAL", script, "0"));
    }

    [Theory]
    [InlineData("return redis.call('incr', 'text')", "ERR value is not an integer or out of range", 1)]
    [InlineData("\nerror('hey')", "ERR user_script:2: hey", 2)]
    [InlineData("error({err = 'MY error'})", "MY error", 1)]
    [InlineData("x = 1", "ERR user_script:1: Attempt to modify a readonly table", 1)]
    [InlineData("return x", "ERR user_script:1: Script attempted to access nonexistent global variable 'x'", 1)]
    [InlineData("redis.call('nosuch')", "ERR Unknown Redis command called from script", 1)]
    [InlineData("redis.call('multi')", "ERR This Redis command is not allowed from script", 1)]
    [InlineData("redis.call('get')", "ERR Wrong number of args calling Redis command from script", 1)]
    [InlineData("redis.call('eval', 'return 1', 0)", "ERR This Redis command is not allowed from script", 1)]
    [InlineData("redis.call('opensession', 1, 5)", "ERR This Redis command is not allowed from script", 1)]
    [InlineData("redis.call('get', {})", "ERR Lua redis lib command arguments must be strings or integers", 1)]
    [InlineData("redis.call()", "ERR Please specify at least one argument for this redis lib call", 1)]
    [InlineData("#!lua flags=no-writes\nredis.call('del', 'text')", "ERR Write commands are not allowed from read-only scripts.", 2)]
    public void Error_includes_the_script_and_line(string script, string error, int line)
    {
        _log.Do("SET", "text", "words");
        var id = ScriptId.Of(Bytes(script));
        Assert.Equal($"-{error} script: {id}, on @user_script:{line}.", _log.Do("EVAL", script, "0"));
    }

    [Fact]
    public void A_lock_is_released_by_its_holder_alone()
    {
        _log.Do("SET", "lock", "mine");
        Assert.Equal("0", _log.Do("EVAL", Release, "1", "lock", "other"));
        Assert.Equal("1", _log.Do("EVAL", Release, "1", "lock", "mine"));
        Assert.Null(_log.Get("lock"));
    }

    [Fact]
    public void Writes_persist_after_an_error_and_roll_back_at_the_work_limit()
    {
        Assert.StartsWith("-ERR", _log.Do("EVAL", "redis.call('set', 'a', 1) error('no')", "0"), StringComparison.Ordinal);
        Assert.Equal("1", _log.Get("a"));
        Assert.StartsWith("-ERR the script asks for more", _log.Do("EVAL", Endless, "1", "a"), StringComparison.Ordinal);
        Assert.Equal("1", _log.Get("a"));
        const string Greedy = "redis.call('del', 'a') local t = {} for i = 1, 1e9 do t[i] = string.rep('x', 1000000) end";
        Assert.StartsWith("-ERR the script", _log.Do("EVAL", Greedy, "0"), StringComparison.Ordinal);
        Assert.Equal("1", _log.Get("a"));
    }

    [Fact]
    public void Script_rollback_in_a_transaction_undoes_only_its_own_writes()
    {
        _log.Do("SET", "a", "1");
        var greedy = "redis.call('incr', 'a') local t = {} for i = 1, 70 do t[i] = string.rep('x', 1000000) end".Replace(' ', '\t');
        var reply = _log.Run(writer => writer.Transaction([], "INCR a", "INCR a", $"EVAL {greedy} 0", "INCR a", "SET b 1"));
        Assert.StartsWith("[2, 3, -ERR the script asks for more", reply, StringComparison.Ordinal);
        Assert.Equal("4", _log.Get("a"));
        Assert.Equal("1", _log.Get("b"));
    }

    [Fact]
    public void Loaded_script_persists_until_script_flush()
    {
        var id = _log.Do("SCRIPT", "LOAD", Release).Trim('"');
        for (var i = 0; i < 2 * Limits.RecentScriptsMax; i++) _log.Do("EVAL", $"return {i}", "0");
        _log.Do("FLUSHALL");
        _log.Do("SET", "lock", "mine");
        var other = new TestLog(SnapshotTests.Copy(_log.State.OpenView())) { Session = _log.Session, Timestamp = _log.Timestamp };
        var there = other.Request(_log.Session, 1_000_000, 1_000_000, writer => writer.Add("EVALSHA", id, "1", "lock", "mine"));
        Assert.Equal("1", there.Results);
        Assert.Equal(0, other.State.Count);
        Assert.Equal("OK", _log.Do("SCRIPT", "FLUSH"));
        Assert.Equal("-NOSCRIPT No matching script. Please use EVAL.", _log.Do("EVALSHA", id, "0"));
    }

    [Fact]
    public void Script_cache_uses_bounded_memory()
    {
        var filler = new string(' ', 20_000);
        for (var i = 0; i < 500; i++) _log.Do("EVAL", $"return {i}{filler}", "0");
        var before = _log.State.MemoryBytes;
        for (var i = 0; i < 500; i++) _log.Do("EVAL", $"return -{i}{filler}", "0");
        Assert.InRange(_log.State.MemoryBytes - before, -100_000, 100_000);
        Assert.Equal("499", _log.Do("EVAL", "return 499", "0"));
    }

    [Fact]
    public void Replicas_agree_whatever_they_have_compiled_before()
    {
        _log.Do("SCRIPT", "LOAD", Release);
        var filler = new string(' ', 60_000);
        for (var i = 0; i < 100; i++) _log.Do("EVAL", $"return {i}{filler}", "0");
        var other = new TestLog(SnapshotTests.Copy(_log.State.OpenView())) { Session = _log.Session, Timestamp = _log.Timestamp };
        for (var round = 1; round < 30; round++)
        {
            void Write(OperationWriter writer)
            {
                for (var i = 0; i < 20; i++) writer.Add("EVAL", $"return {{{i * 3}, math.random(1000)}}{filler}", "0");
            }

            var here = _log.Request(_log.Session, 1_000_000 + round, 1_000_000 + round, Write);
            var there = other.Request(_log.Session, 1_000_000 + round, 1_000_000 + round, Write);
            Assert.Equal(here, there);
        }
    }

    [Fact]
    public void Random_numbers_and_time_come_from_the_entry()
    {
        const string Draw = "return {math.random(1000000), redis.call('time')[1], redis.call('srandmember', 's')}";
        _log.Do(["SADD", "s", .. Enumerable.Range(0, 1000).Select(i => $"{i}")]);
        var replies = Enumerable.Range(0, 5).Select(_ => _log.Do("EVAL", Draw, "0")).ToList();
        Assert.Equal(5, replies.Distinct().Count());
        Assert.All(replies, reply => Assert.Contains(", 1000, ", reply, StringComparison.Ordinal));
    }

    [Fact]
    public void Scripts_after_an_expensive_script_are_deferred_to_another_entry()
    {
        const string Long = "for i = 1, 2000000 do end return 1";
        Assert.Equal("1", _log.Run(writer =>
        {
            for (var i = 0; i < 50; i++) writer.Add("EVAL", Long, "0");
        }));
    }

    [Theory]
    [InlineData("return {a, a, a, a, a, a, a, a}")]
    [InlineData("return {map = {[a] = a, [b] = a}}")]
    public void Self_referencing_or_shared_tables_produce_a_bounded_reply(string end)
    {
        var script = $"local a, b = {{1}}, {{}} for i = 1, 100 do a = {{a, a}} end {end}";
        Assert.StartsWith("-ERR the script asks for more", _log.Do("EVAL", script, "0"), StringComparison.Ordinal);
        Assert.Contains("[-ERR reached lua stack limit]", _log.Do("EVAL", "local t = {} t[1] = t return t", "0"), StringComparison.Ordinal);
    }

    /// <summary>Otherwise a replica that has just started would diverge from the others.</summary>
    [Fact]
    public void Script_cost_does_not_depend_on_earlier_scripts()
    {
        var fresh = new TestLog();
        _log.Do("EVAL", "return redis.call('set', 'a', string.rep('x', 50000))", "0");
        Assert.Equal(WorkOfUser(fresh), WorkOfUser(_log));

        static long WorkOfUser(TestLog log)
        {
            log.Do("ACL", "SETUSER", "", "joe", "on", "+@all", "~b*");
            var script = new OperationWriter();
            script.Add("EVAL", "for i = 1, 100 do redis.call('set', 'b', i) end", "0");
            var before = log.State.WorkDone;
            log.Run(writer =>
            {
                var written = script.Written;
                Assert.True(new OperationReader().TryRead(ref written, out var command));
                ScriptOnAnyKeys.Write(writer, command.Operation, command.Arguments, Limits.ValueBytesMax, 0, "joe");
            });
            return log.State.WorkDone - before;
        }
    }

    /// <summary>Otherwise the remaining commands would be logged again for each such script.</summary>
    [Fact]
    public void Resubmission_marks_all_remaining_scripts_for_undeclared_keys()
    {
        var commands = new OperationWriter();
        for (var i = 0; i < 3; i++) commands.Add("EVAL", $"redis.call('set', 'hidden' .. {i}, 1)", "0");
        commands.Add("SET", "a", "1");
        var reader = new OperationReader();
        ReadOnlySpan<byte> rest = reader.RemainderOf(commands.Take(), 1, ScriptOnAnyKeys.Mark, new UndeclaredKeyScripts()).Span;
        var names = new List<string>();
        while (reader.TryRead(ref rest, out var command)) names.Add(command.Operation.Name);
        Assert.Equal(["scriptonanykeys", "scriptonanykeys", "set"], names);
    }

    /// <summary>A read that did not wait could miss a write that another client has already seen on another server.</summary>
    [Fact]
    public void Script_blocks_reads_of_declared_keys_and_is_deferred_if_it_writes_others()
    {
        const string Script = "redis.call('incr', KEYS[1]) redis.call('incr', 'hid' .. 'den') return redis.call('get', 'hidden')";
        Assert.Equal(Deferred, Submit(static writer => writer.Add("EVAL", Script, "1", "k"), out var waiting));
        Assert.Equal(["k"], waiting);
        Assert.Equal(0, _log.State.Count);

        var script = new OperationWriter();
        script.Add("EVAL", Script, "1", "k");
        Assert.Equal("\"1\"", Submit(writer => ScriptOnAnyKeys.Write(writer, script.Written), out waiting));
        Assert.Equal(["k", "hidden", "other"], waiting);
        Assert.Equal("[2]", Submit(static writer => writer.Transaction([], $"EVAL {Script.Replace(' ', '\t')} 1 k"), out waiting));
        Assert.Equal(["k", "hidden", "other"], waiting);
        Assert.Equal("\"2\"", Submit(static writer => writer.Add("EVAL_RO", "return redis.call('get', 'hidden')", "0"), out waiting));
        Assert.Empty(waiting);
    }

    /// <summary>Applies a request, and returns the keys whose reads were blocked while it was pending.</summary>
    private string Submit(Action<OperationWriter> write, out List<string> waiting)
    {
        var sequence = 1_000_000 + _log.State.AppliedIndex.Value;
        var entry = _log.NextEntry(_log.RequestBytes(_log.Session, sequence, sequence, write));
        _log.State.MarkPending(entry);
        waiting = [.. new[] { "k", "hidden", "other" }.Where(key => _log.State.PendingOf(Bytes(key)) == entry.Index)];
        _log.State.Apply(entry, _log);
        return _log.LastResults;
    }
}
