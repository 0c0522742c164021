using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Search;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>An index keeps its rules, and no store gets a definition that a server of its feature level could not decode.</summary>
public sealed class DefinitionLevelTests
{
    private const string Create = "FT.CREATE i LANGUAGE german SCHEMA t TEXT";
    private const string CreateFiltered = "FT.CREATE i FILTER @paid==@due SCHEMA n NUMERIC";
    private const string AddVamana = "FT.ALTER i SCHEMA ADD v VECTOR SVS-VAMANA 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";

    [Fact]
    public void Index_of_level_6_keeps_its_rules_through_a_change_a_snapshot_and_a_backup()
    {
        var old = new SearchStore(TestLog.AtLevel(FeatureLevel.V6));
        old.Do(Create);
        old.Do("HSET a t `“zwei” Hunde`");
        Assert.Equal("-ERR SVS-VAMANA is not supported", old.Do(AddVamana));
        Assert.DoesNotContain("warnings", old.Do("FT.INFO i"));

        old.Log.RaiseTo(FeatureLevel.Current);
        Assert.Equal("OK", old.Do(AddVamana));
        old.Log.Reload();
        var restored = new SearchStore();
        Assert.Equal("1", RestoreOf(old).RunOn(restored.Log));
        restored.Settle();

        Assert.Equal(("", "a"), (restored.Keys("zwei | Hund"), restored.Keys("“zwei” Hunde")));
        Assert.Contains("warnings, [The index has the text rules of 0.3.0", restored.Do("FT.INFO i"));
        Assert.Contains("an index definition is malformed", Stage(old, TestLog.AtLevel(FeatureLevel.V6)));
    }

    [Fact]
    public void Level_6_refuses_new_rules_from_a_backup_and_from_shard_0()
    {
        using var deployment = new SearchDeployment();
        deployment.Define(Create);
        deployment.Shards.Add(TestLog.AtLevel(FeatureLevel.V6));
        var parts = new DefinitionSet(deployment.Shards[0].State).ChangesSince(null, Features.V6);

        Assert.Equal("-" + ShardOffer.Invalid, deployment.Shards.Do<ShardOffer>(3, 5, DefinitionPart.Encode(parts, int.MaxValue).Single()));
        Assert.Contains("an index definition is malformed", Stage(deployment.Single, TestLog.AtLevel(FeatureLevel.V6)));
    }

    [Fact]
    public void Deployment_uses_the_old_rules_until_its_last_shard_is_upgraded()
    {
        using var deployment = new SearchDeployment();
        var (first, last) = (deployment.Shards[0], TestLog.AtLevel(FeatureLevel.V6));
        deployment.Shards.Add(last);
        deployment.Converge();
        var import = TestRestore.RecordsOf(new SearchStore().Log.State, tail: [(0, "FT.CREATE imported SCHEMA t TEXT".Split())]);
        Assert.Equal("0", new TestRestore(2, [], import).RunOn(first));
        deployment.Define(Create);
        Assert.Contains(IndexDefinitions.NeedsUpgrade, deployment[0].Do(AddVamana));
        Assert.Contains(IndexDefinitions.NeedsUpgrade, Stage(deployment.Single, first.Copy()));

        last.RaiseTo(FeatureLevel.Current);
        deployment.Shards.RunUntil(() => first.State.Context.CommonFeatures == Features.Current);
        deployment.Shards.Reload(0);
        deployment.Define("FT.CREATE later SCHEMA t TEXT");
        deployment.Define(AddVamana);

        Assert.Equal(
            [TextRules.Ascii, TextRules.Ascii, TextRules.Unicode],
            "imported i later".Split().Select(name => last.State.Indexes.Catalog.Find(TestLog.Bytes(name))!.Index.Definition.Rules));
    }

    [Fact]
    public void Filter_of_level_7_keeps_its_documents_through_a_change_a_snapshot_and_a_backup()
    {
        var old = new SearchStore(TestLog.AtLevel(FeatureLevel.V7));
        old.Do(CreateFiltered);
        old.Do("HSET before n 1");

        old.Log.RaiseTo(FeatureLevel.Current);
        old.Do("HSET later n 1");
        Assert.Equal(["before", "later"], old.Keys("*").Split().Order());
        Assert.Equal("OK", old.Do("FT.ALTER i SCHEMA ADD t TAG"));
        old.Log.Reload();
        var restored = new SearchStore();
        Assert.Equal("2", RestoreOf(old).RunOn(restored.Log));
        restored.Settle();
        Assert.Equal(["before", "later"], restored.Keys("*").Split().Order());

        restored.Do("FT.DROPINDEX i");
        restored.Do(CreateFiltered);
        restored.Do("FT.ALTER i SCHEMA ADD t TAG");
        restored.Log.Reload();
        restored.Settle();
        Assert.Equal("", restored.Keys("*"));
        Assert.Contains("an index definition is malformed", Stage(restored, TestLog.AtLevel(FeatureLevel.V7)));
    }

    [Fact]
    public void Deployment_uses_the_old_filter_until_its_last_shard_is_upgraded()
    {
        using var deployment = new SearchDeployment();
        var last = TestLog.AtLevel(FeatureLevel.V7);
        deployment.Shards.Add(last);
        deployment.Converge();
        deployment.Define(CreateFiltered);

        last.RaiseTo(FeatureLevel.Current);
        deployment.Shards.RunUntil(() => deployment.Shards[0].State.Context.CommonFeatures == Features.Current);
        deployment.Define("FT.CREATE later FILTER @paid==@due SCHEMA n NUMERIC");

        Assert.Equal(
            [false, true],
            "i later".Split().Select(name => last.State.Indexes.Catalog.Find(TestLog.Bytes(name))!.Index.Definition.IsFilterStrict));
    }

    private static TestRestore RestoreOf(SearchStore source) => new(1, ["REPLACE"], TestRestore.RecordsOf(source.Log.State));

    private static string Stage(SearchStore source, TestLog target)
    {
        var restore = RestoreOf(source);
        target.Do(restore.Begin);
        return target.Do(restore.Append(0, restore.Records.Length));
    }
}
