using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State;

/// <summary>DEFINE and the commit of a restore replace the table of scripts once for each script.</summary>
public sealed class SystemTableReuseTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Command_keeps_no_old_versions_of_a_table_but_the_one_for_its_rollback(bool rollsBack)
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        log.Do("SCRIPT", "LOAD", "return 1");
        var (databases, table) = (log.State.Context.Databases, default(HashValue));
        var savepoint = databases.BeginScope(Features.Current);
        var addresses = new HashSet<BlockAddress>();

        for (var i = 0; i < 1000; i++)
        {
            databases.StoreTable(SystemTables.LoadedScripts, table = table.Put(TestLog.Bytes($"{i}"), []), log.State.AppliedIndex, now: 0);
            addresses.Add(log.State.FindTable(SystemTables.LoadedScripts)!.Location.Address);
        }

        databases.EndScope(savepoint, rollsBack);
        Assert.Equal(2, addresses.Count);
        Assert.Equal(rollsBack ? 1 : 1000, Assert.IsType<CollectionItem>(log.State.FindTable(SystemTables.LoadedScripts)).ElementCount);
    }
}
