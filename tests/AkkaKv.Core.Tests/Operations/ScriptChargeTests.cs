using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests what scripts pay from feature level 8, and that level 7 replies as it did (rules R22, R24).</summary>
public sealed class ScriptChargeTests
{
    private const long MemoryBytes = 8 << 20;
    private const string Library = "#!lua name=lib\n";

    private static readonly LargeCommandLimits LargeLimits = TestLog.LargeLimits with { WorkBytes = 16L * Limits.TransactionWorkBytesMax };

    [Theory]
    [InlineData(FeatureLevel.V7, "-OOM")]
    [InlineData(FeatureLevel.Current, "20000000")]
    public void ScriptMayReadMoreThanItsMemoryOneValueAtATime(int level, string reply)
    {
        var log = Limited(level);
        log.Do("SET", "item", new string('x', 1000));

        var sum = Run(log, "EVAL", "local sum = 0 for i = 1, 20000 do sum = sum + #redis.call('GET', 'item') end return sum", "0");

        Assert.StartsWith(reply, sum, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(FeatureLevel.V7, "-OOM")]
    [InlineData(FeatureLevel.Current, "-ERR user_script:1: Script attempted to access nonexistent global variable")]
    public void ErrorDoesNotCopyALongStringBeforeItIsCharged(int level, string reply)
    {
        const int Length = 6_000_000;
        var (log, before) = (Limited(level), GC.GetAllocatedBytesForCurrentThread());

        var error = log.Run(writer => InLarge(writer, "EVAL", $"return _G[string.rep('\\255', {Length})]", "0"));

        Assert.StartsWith(reply, error, StringComparison.Ordinal);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, Length, 2 * Length);
    }

    /// <summary>The library is short, and so are the script's own values. What its functions keep is not.</summary>
    [Theory]
    [InlineData("redis.register_function{function_name = 'f' .. i, callback = f, description = text}")]
    [InlineData("local own = text .. i .. text redis.register_function('f' .. i, function() return own end)")]
    public void LibraryPaysForWhatItsFunctionsKeep(string registration)
    {
        var log = Limited(FeatureLevel.Current);
        string Source(int count) => $"{Library}local text, f = ('x'):rep(100000), function() end for i = 1, {count} do {registration} end";

        Assert.StartsWith("-OOM", Run(log, "FUNCTION", "LOAD", Source(1000)), StringComparison.Ordinal);
        Assert.Equal("\"lib\"", Run(log, "FUNCTION", "LOAD", Source(3)));
    }

    /// <summary>Each script fits into its time at level 7 only because most of its work is free there.</summary>
    [Theory]
    [InlineData("local s, t = string.rep('x', 1000000), {a = 1} for i = 1, 200 do s = s .. 'y' local v = t[s] end")]
    [InlineData("for i = 1, 100 do redis.call('RANDOMKEY') end")]
    [InlineData("for i = 1, 100 do redis.call('SINTERCARD', 2, 'set', 'set') end")]
    public void WorkThatWasFreeCountsTowardTheTimeLimit(string script)
    {
        Assert.Equal("nil", RunAt(FeatureLevel.V7));
        Assert.Equal("-" + LargeCommandBudget.TimeError, RunAt(FeatureLevel.Current));

        string RunAt(int level)
        {
            var log = TestLog.AtLevel(level);
            log.Do("EVAL", "for i = 1, 5000 do redis.call('SET', string.rep('k', 200) .. i, 'v', 'EX', 1) end", "0");
            if (!script.Contains("RANDOMKEY", StringComparison.Ordinal)) log.Do("SADD", "set", new string('m', 500_000));
            log.Timestamp += 2000;
            return log.RunEvenIfLarge(writer => writer.Add("EVAL", script, "0"));
        }
    }

    [Fact]
    public void ScriptPaysForTheRulesOfItsUser()
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        log.Do("ACL", "SETUSER", "", "few", "+@all", "~k*");
        log.Do(["ACL", "SETUSER", "", "many", "+@all", .. Enumerable.Range(0, 900).Select(static i => $"~*?*?*{i}!"), "~k*"]);
        string[] script = ["EVAL", "for i = 1, 5000 do redis.call('GET', 'key') end", "0"];

        Assert.Equal(("nil", TestLog.TooLarge), (RunAs("few"), RunAs("many")));

        string RunAs(string user) => log.Run(writer => ScriptOnAnyKeys.Write(
            writer, TestCommands.Find("EVAL"), RandomCommands.ArgumentsOf(script), Limits.ValueBytesMax, database: 0, user));
    }

    /// <summary>The script is compiled once, but each call compares its source with the cached one.</summary>
    [Theory]
    [InlineData(FeatureLevel.V7, "[1, 1,")]
    [InlineData(FeatureLevel.Current, "-ERR the command needs more time")]
    public void EachCallOfAStoredScriptPaysForItsLength(int level, string reply)
    {
        var log = TestLog.AtLevel(level);
        var id = Run(log, "SCRIPT", "LOAD", $"return 1 --{new string('x', 200_000)}").Trim('"');

        Assert.StartsWith(reply, InLargeTransaction(log, Enumerable.Repeat($"EVALSHA {id} 0", 30_000)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(FeatureLevel.V7, "-ERR the command needs more time")]
    [InlineData(FeatureLevel.Current, "1000000")]
    public void StringThatGrowsPaysForTheAddedBytes(int level, string reply)
    {
        const string Script = "local n for i = 1, 10000 do n = redis.call('APPEND', KEYS[1], string.rep('x', 100)) end return n";

        Assert.StartsWith(reply, Run(TestLog.AtLevel(level), "EVAL", Script, "1", "log"), StringComparison.Ordinal);
    }

    /// <summary>Each step is longer than the spare capacity, or finds the value shared, so each copies the whole string.</summary>
    [Theory]
    [InlineData("redis.call('SETRANGE', 'log', 4000000 + i * 70000, 'x')")]
    [InlineData("redis.call('COPY', 'log', 'copy', 'REPLACE') redis.call('APPEND', 'log', 'x')")]
    public void StringThatIsCopiedAtEachStepPaysForThat(string step)
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        Run(log, "SETRANGE", "log", "4000000", "x");

        var reply = Run(log, "EVAL", $"for i = 1, 500 do {step} end", "2", "log", "copy");

        Assert.StartsWith("-ERR the command needs more time", reply, StringComparison.Ordinal);
    }

    private static string InLargeTransaction(TestLog log, IEnumerable<string> commands) => log.Run(writer =>
    {
        Core.Operations.Server.LargeCommand.Write(writer, LargeLimits);
        writer.Transaction([], [.. commands]);
    });

    private static TestLog Limited(int level)
    {
        var log = TestLog.AtLevel(level);
        log.LimitMemory(MemoryBytes);
        return log;
    }

    private static string Run(TestLog log, params string[] command) => log.Run(writer => InLarge(writer, command));

    private static void InLarge(OperationWriter writer, params string[] command)
    {
        Core.Operations.Server.LargeCommand.Write(writer, LargeLimits);
        writer.Add(command);
    }
}
