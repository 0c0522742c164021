using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Sharding;

namespace AkkaKv.Core.Tests.State;

/// <summary>Copies a whole state by the ways that the product has, and compares the copy with it.</summary>
internal static class StateCopies
{
    public static void AssertBackupRestores(TestLog source)
    {
        var target = TestLog.AtLevel(FeatureLevel.Current);

        Assert.Equal($"{source.State.Count}", TestRestore.Of(source.State).RunOn(target));
        LongText.AssertEqual(KeysOf(source.State), KeysOf(target.State));
        AssertSameDefinitions(source.State, target.State);
    }

    public static void AssertSlotsAndDefinitionsMove(TestLog source)
    {
        var (first, second) = (source.Copy(), TestLog.AtLevel(FeatureLevel.Current));
        second.Timestamp = first.Timestamp += StagingState.TimeoutMilliseconds; // Ends a restore, which would delay the move.
        using var deployment = new TestDeployment(shards: 0);
        deployment.Add(first);
        deployment.Add(second);
        deployment.RunUntil(() => deployment.Shard(0).Directory.Assignable.Count() == 2);
        Assert.DoesNotMatch("^-", deployment.Do<ShardMove>(0, "0-16383", 1));
        deployment.Settle();

        var unmoved = source.Copy();
        unmoved.Timestamp = second.Timestamp;
        Array.ForEach([unmoved, second], static store => store.Do("SCRIPT", "LIMIT"));
        LongText.AssertEqual(KeysOf(unmoved.State, onlyVisible: true), KeysOf(second.State, onlyVisible: true));
        AssertSameDefinitions(source.State, second.State);
    }

    private static void AssertSameDefinitions(KeyValueState expected, KeyValueState actual)
    {
        Assert.Equal(RandomHistory.CodeOf(expected), RandomHistory.CodeOf(actual));
        Assert.Equal(expected.Users?.ToString(), actual.Users?.ToString());
        Assert.True(expected.Users?.IsSameAs(actual.Users!) ?? true);
    }

    public static List<string> KeysOf(KeyValueState state, bool onlyVisible = false)
    {
        var lines = new List<string>();
        using var view = state.OpenView();
        while (view.TryNext(out var items) && view.Database < Limits.DatabasesMax)
        {
            lines.AddRange(items.ToArray().Where(item => !onlyVisible || view.IsVisible(item))
                .Select(item => $"{view.Database} {TestLog.Text(item.Key)} {item.ExpireAt} {SnapshotTests.Describe(item)}"));
        }

        return [.. lines.Order(StringComparer.Ordinal)];
    }
}
