using System.Buffers;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Staging;
using AkkaKv.Resp;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios for staging (rule R26).</summary>
internal static class StagingScenarios
{
    /// <summary>
    /// A restore names a database that stays empty, and a server restarts before the commit from a snapshot, which does not show that
    /// database. Random schedules rarely notice a difference: the database must be new to the store, and the next restore hides it.
    /// </summary>
    public static void RestartWhileAnEmptyDatabaseIsStaged(ScenarioDriver driver)
    {
        driver.Begin(0);
        var leader = driver.Servers[0];
        driver.RunUntil(() => leader.Replica!.State.Level == leader.Software.Level, "the feature level is raised");
        var stream = new ArrayBufferWriter<byte>();
        var records = new RecordWriter((record, _) => stream.Write(record));
        records.Write(database: 9, OperationTable.Named("flushdb"), new OwnedRequest("FLUSHDB").Arguments);
        driver.Execute(0, "STAGE", "BEGIN", "1", "REPLACE");
        driver.Execute(0, "STAGE", "APPEND", "1", "0", Encoding.Latin1.GetString(stream.WrittenSpan));

        driver.RestartFromSnapshot(1, leader: 0);

        driver.Execute(0, "STAGE", "COMMIT", "1", $"{stream.WrittenCount}", $"{Crc32C.Compute(stream.WrittenSpan)}");
        driver.RunUntil(() => leader.Replica!.State.Staging.LastCommit.Id == 1, "the restore is committed");
        driver.Finish();
    }
}
