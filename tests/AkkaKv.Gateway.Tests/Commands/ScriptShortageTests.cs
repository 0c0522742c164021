using AkkaKv.Core;
using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>A script that moves a job loses none on a full store or disk (rule R24). Level 7 replays as it ran.</summary>
public sealed class ScriptShortageTests
{
    private const string Move = "return redis.call('RPUSH', KEYS[2], redis.call('LPOP', KEYS[1]))";
    private const string Add = "return redis.call('RPUSH', KEYS[2], 'job')";
    private const string Unmoved = "waiting", Moved = "active", Lost = "", Doubled = "waiting active";

    [Theory]
    [InlineData(Move, "1", Moved)]
    [InlineData("#!lua\n" + Move, "1", Moved)]
    [InlineData(Add, "-OOM", Unmoved)]
    [InlineData("redis.call('LLEN', KEYS[1]) redis.pcall('LPOP') " + Add, "-OOM", Unmoved)]
    [InlineData("#!lua flags=allow-oom\n" + Add, "1", Doubled)]
    [InlineData("redis.pcall('RPUSH', KEYS[2], 'other') " + Move, "1", Moved)]
    [InlineData("redis.call('LPOP', KEYS[1]) return redis.call('SETRANGE', KEYS[2], 9, 'job')", "12", Moved)]
    public void Full_store_refuses_only_before_the_first_write(string script, string reply, string keys) =>
        Assert.All(Callers(script), call => AssertOutcome(FeatureLevel.Current, areDisksFull: false, call, reply, keys));

    [Theory]
    [InlineData(Add, "-MISCONF", Unmoved)]
    [InlineData("#!lua flags=allow-oom\n" + Add, "-MISCONF", Unmoved)]
    [InlineData("redis.pcall('RPUSH', KEYS[2], redis.call('LPOP', KEYS[1])) return 'ignored'", "-MISCONF", Unmoved)]
    [InlineData("redis.call('RPUSH', KEYS[2], redis.call('LPOP', KEYS[1])) error('its own')", "-MISCONF", Unmoved)]
    [InlineData(Move, "-MISCONF", Unmoved)]
    [InlineData("redis.pcall('RPUSH', KEYS[2], 'optional') return redis.call('DEL', KEYS[1])", "1", Lost)]
    [InlineData("redis.call('DEL', KEYS[1]) error('its own')", "-ERR", Lost)]
    public void Full_disks_roll_back_a_script_that_adds_data(string script, string reply, string keys) =>
        Assert.All(Callers(script), call => AssertOutcome(FeatureLevel.Current, areDisksFull: true, call, reply, keys));

    [Theory]
    [InlineData(false, "-OOM")]
    [InlineData(true, "-MISCONF")]
    public void Level_7_ends_the_script_between_its_writes(bool areDisksFull, string reply) =>
        Assert.All(Callers(Move), call => AssertOutcome(FeatureLevel.V7, areDisksFull, call, reply, Lost));

    [Theory]
    [InlineData(false, "-OOM")]
    [InlineData(true, "-MISCONF")]
    public void Next_script_inherits_nothing(bool areDisksFull, string reply)
    {
        using var fixture = Full(FeatureLevel.Current, areDisksFull, library: null, out var client);
        client.Do("EVAL", Move, "2", "waiting", "active");

        Assert.StartsWith(reply, client.Do("EVAL", Add, "2", "waiting", "other"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR", client.Do("EVAL", "redis.call('FLUSHALL') error('its own')", "0"), StringComparison.Ordinal);
        Assert.Equal("0", client.Do("DBSIZE"));
    }

    [Fact]
    public void Script_after_a_transaction_in_one_pipeline_meets_the_current_shortage()
    {
        using var fixture = Full(FeatureLevel.Current, areDisksFull: true, library: null, out var client);

        Assert.StartsWith("-MISCONF", AddAfterTransaction(), StringComparison.Ordinal);
        Assert.StartsWith("-MISCONF", client.Do("SET", "other", "1"), StringComparison.Ordinal);
        fixture.Replica.AreDisksFull = false;
        Assert.Equal("1", AddAfterTransaction());

        string AddAfterTransaction()
        {
            client.Send($"MULTI\r\nDEL other\r\nEXEC\r\nEVAL \"{Add}\" 2 waiting active\r\n");
            return Enumerable.Range(0, 4).Select(_ => client.Read()).ToList()[^1].ToString();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Script_that_deletes_can_be_loaded_and_takes_bounded_memory(bool areDisksFull)
    {
        using var fixture = Full(FeatureLevel.Current, areDisksFull, library: null, out var client);
        for (var i = 0; i < 2 * Limits.RecentScriptsMax; i++)
            client.Require("SCRIPT", "LOAD", $"return {i}");

        var id = client.Require("SCRIPT", "LOAD", "return redis.call('DEL', KEYS[1])").Text;

        Assert.Equal("1", client.Do("EVALSHA", id, "1", "waiting"));
        Assert.Equal(Limits.RecentScriptsMax, client.Info("memory", "number_of_cached_scripts"));
        Assert.StartsWith("-ERR Error compiling", client.Do("SCRIPT", "LOAD", "return ("), StringComparison.Ordinal);
    }

    [Fact]
    public void Level_7_loads_no_script()
    {
        using var fixture = Full(FeatureLevel.V7, areDisksFull: false, library: null, out var client);

        Assert.StartsWith("-OOM", client.Do("SCRIPT", "LOAD", "return 1"), StringComparison.Ordinal);
    }

    /// <summary>A script that only reads is not checked, and only a write counts as having added data.</summary>
    [Fact]
    public void Shortage_refuses_only_writes() => Assert.All(
        OperationTable.All.Where(Shortage.Disk.Refuses), static operation => Assert.True(operation.Is(CommandFlags.Write), operation.Name));

    /// <summary>Returns the script with declared and with undeclared keys, and as a function.</summary>
    private static Call[] Callers(string script)
    {
        var (body, flags) = (script.Split('\n')[^1], script.Contains("allow-oom", StringComparison.Ordinal) ? "'allow-oom'" : "");
        return
        [
            new(["EVAL", script, "2", "waiting", "active"]),
            new(["EVAL", script.Replace("KEYS", "ARGV", StringComparison.Ordinal), "0", "waiting", "active"]),
            new(
                ["FCALL", "f", "2", "waiting", "active"],
                $"#!lua name=l\nredis.register_function{{function_name='f', flags={{{flags}}}, callback=function(KEYS) {body} end}}"),
        ];
    }

    /// <param name="keys">The keys that must exist afterwards.</param>
    private static void AssertOutcome(int level, bool areDisksFull, Call call, string reply, string keys)
    {
        using var fixture = Full(level, areDisksFull, call.Library, out var client);

        Assert.StartsWith(reply, client.Do(call.Command), StringComparison.Ordinal);
        Assert.Equal(keys, string.Join(' ', Doubled.Split(' ').Where(key => client.Do("EXISTS", key) == "1")));
    }

    private static GatewayFixture Full(int level, bool areDisksFull, string? library, out RawClient client)
    {
        var fixture = new GatewayFixture(level: level);
        client = fixture.Connect();
        client.Require("RPUSH", "waiting", "job");
        if (library is not null)
            client.Require("FUNCTION", "LOAD", library);
        if (areDisksFull)
            fixture.Replica.AreDisksFull = true;
        else
            fixture.Replica.MemoryBytesMax = 1;
        return fixture;
    }

    private sealed record Call(string[] Command, string? Library = null);
}
