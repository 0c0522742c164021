using AkkaKv.Core;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>
/// Scenarios in which a command needs more memory than the smallest heap has for it. Server 2 has no limit of its own, and server 3
/// restarts from a snapshot in between. All replicas must charge and decide alike.
/// </summary>
internal static class CommandMemoryScenarios
{
    public static Plan Plan { get; } = Plan.ForScenario(3) with
    {
        IsCurrentLevel = true,
        SmallHeapBytes = 24_000_000,
        SegmentBytes = 4 * 1024 * 1024,
        EntriesPerSnapshot = 3,
        CommandTimeMax = TimeSpan.FromSeconds(5),
    };

    /// <summary>The script allocates more than the whole heap, so it succeeds only if its garbage is refunded.</summary>
    public static void ScriptMakesGarbage(ScenarioDriver driver)
    {
        const string Script = "for i = 1, 300 do local text = string.rep('x', 100000) end redis.call('INCR', KEYS[1])";
        driver.Begin(0);
        RunAroundRestart(driver, "EVAL", Script, "1", "result");
        RequireResult(driver, "2");
        driver.Finish();
    }

    /// <summary>For the long document, the filter holds 19 MB, which only server 2 could afford.</summary>
    public static void DocumentNeedsTooMuchMemory(ScenarioDriver driver)
    {
        const string Filter = "strlen(format(\"%s%s%s%s%s%s\",@text,@text,@text,@text,@text,@text))>0";
        const string Script = "redis.call('INCRBY', KEYS[1], redis.call('FT.SEARCH', 'i', '*', 'LIMIT', 0, 0)[1])";
        driver.Begin(0);
        Execute(driver, "FT.CREATE", "i", "PREFIX", "1", "d:", "FILTER", Filter, "SCHEMA", "kind", "TAG");
        Execute(driver, "HSET", "d:short", "text", "x", "kind", "a");
        Execute(driver, "HSET", "d:long", "text", new string('x', 1_000_000), "kind", "a");
        RunAroundRestart(driver, "EVAL", Script, "1", "result");
        RequireResult(driver, "2");
        driver.Finish();
    }

    /// <summary>Just above the limit, a script that moves a job takes effect, and one that also adds much data has none.</summary>
    public static void ScriptsMoveJobsInAFullStore(ScenarioDriver driver)
    {
        const string Move = "redis.call('RPUSH', KEYS[2], redis.call('LPOP', KEYS[1])) redis.call('SETRANGE', KEYS[3], ARGV[1], 'x')";
        const string Count = "redis.call('SET', KEYS[3], redis.call('LLEN', KEYS[1]) .. '+' .. redis.call('LLEN', KEYS[2]))";
        driver.Begin(0);
        Execute(driver, "RPUSH", "waiting", "1", "2", "3", "4", "5");
        Execute(driver, "SETRANGE", "filler", "2000000", "x");

        // The first script creates the table of the script cache, which is larger than the margin of so small a store.
        Execute(driver, "EVAL", Count, "3", "waiting", "active", "result");
        MoveWhileFull();
        driver.RestartFromSnapshot(2, leader: 0);
        MoveWhileFull();
        Execute(driver, "EVAL", Count, "3", "waiting", "active", "result");
        RequireResult(driver, "3+2");
        driver.Finish();

        void MoveWhileFull()
        {
            Execute(driver, "CONFIG", "SET", "maxmemory", $"{driver.Cluster.Checks.Reference.State!.StoredBytes - 10_000}");
            Execute(driver, "EVAL", Move, "3", "waiting", "active", "note", "10");
            Execute(driver, "EVAL", Move, "3", "waiting", "active", "note", "200000");
            Execute(driver, "CONFIG", "SET", "maxmemory", "0");
        }
    }

    private static void RunAroundRestart(ScenarioDriver driver, params string[] command)
    {
        Execute(driver, command);
        driver.RestartFromSnapshot(2, leader: 0);
        Execute(driver, command);
    }

    private static void Execute(ScenarioDriver driver, params string[] command)
    {
        var status = driver.Execute(0, command);
        if (status != ReplyStatus.Committed) throw new ScenarioFailedException($"{command[0]} fails with the status {status}");
    }

    private static void RequireResult(ScenarioDriver driver, string expected)
    {
        var item = driver.Cluster.Checks.Reference.State!.Find("result"u8);
        var result = item is null ? "absent" : System.Text.Encoding.ASCII.GetString(item.Value);
        if (result != expected) throw new ScenarioFailedException($"the result is {result} instead of {expected}");
    }
}
