using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios in which the servers differ in which scripts they have compiled.</summary>
internal static class ScriptScenarios
{
    public static Plan Plan { get; } = Plan.ForScenario(3) with { IsCurrentLevel = true, EntriesPerSnapshot = 3 };

    /// <summary>A flushed script is loaded again, as during a shortage. Only the restarted server has to compile it.</summary>
    public static void FlushedScriptIsCachedAgain(ScenarioDriver driver)
    {
        const string Script = "return redis.call('SET', KEYS[1], 'called')";
        driver.Begin(0);
        driver.Execute(0, "CACHEDSCRIPTLOAD", "LOAD", Script);
        driver.Execute(0, "SCRIPT", "FLUSH");
        driver.RestartFromSnapshot(2, leader: 0);
        driver.Execute(0, "CACHEDSCRIPTLOAD", "LOAD", Script);
        driver.Execute(0, "EVALSHA", $"{ScriptId.Of(System.Text.Encoding.ASCII.GetBytes(Script))}", "1", "result");
        driver.Finish();
        if (driver.Cluster.Checks.Reference.State!.Find("result"u8) is null) throw new ScenarioFailedException("the script has not run");
    }
}
