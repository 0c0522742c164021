using AkkaKv.Core.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests building many indexes in one pass over the keys (rule R34).</summary>
[Trait("Speed", "Slow")]
public sealed class KeyScanTests
{
    private const int Keys = 10_000;

    [Fact]
    public void Index_for_each_tenant_takes_about_as_many_steps_as_one_for_all()
    {
        var (one, many) = (StepsAfterRestart(Tenants(1)), StepsAfterRestart(Tenants(200)));

        Assert.InRange(many, one / 2, 2 * one);

        static int StepsAfterRestart(SearchStore store)
        {
            var (restarted, steps) = (new SearchStore(store.Log.Copy()), 0);

            // A batch is applied in pieces that may exceed a step, so the steps are long.
            restarted.Log.State.Indexes.Pace = IndexPace.Default with { StepWork = 1_000_000 };
            while (restarted.Log.State.Indexes.Step(mayBuild: true)) steps++;
            AssertSameIndexes(store, restarted);
            return steps;
        }
    }

    [Fact]
    public void Batches_of_all_indexes_fit_the_share_together()
    {
        var store = Tenants(100);
        var restarted = new SearchStore(store.Log.Copy());
        var indexes = restarted.Log.State.Indexes;
        indexes.Workspace.BytesMax = 500_000;

        while (indexes.Step(mayBuild: true)) Assert.InRange(indexes.WorkingBytes, 0, 500_000);

        AssertSameIndexes(store, restarted);
    }

    [Fact]
    public void Most_of_the_room_goes_to_complete_indexes_if_not_all_fit()
    {
        var store = Tenants(10);
        var restarted = new SearchStore(store.Log.Copy());
        var indexes = restarted.Log.State.Indexes;
        indexes.Workspace.BytesMax = 500_000;
        indexes.MemoryLimits = IndexMemoryLimits.Unlimited with { Rebuilt = store.Log.State.Indexes.MemoryBytes * 55 / 100 };

        restarted.Settle();
        Assert.Equal((5, true), (indexes.Catalog.All.Count(static listed => listed.Index.IsBuilt), indexes.LacksMemory));

        indexes.MemoryLimits = IndexMemoryLimits.Unlimited;
        restarted.Settle();
        AssertSameIndexes(store, restarted);
    }

    [Theory]
    [InlineData("a", 500_000)]
    [InlineData("b", 500_000)]
    [InlineData("c", 500_000)]
    [InlineData("a", 50_000_000)]
    [InlineData("b", 50_000_000)]
    [InlineData("c", 50_000_000)]
    public void Small_index_is_built_beside_those_that_cannot_fit(string small, long workingBytes)
    {
        string[] names = ["a", "b", "c"];
        var store = new SearchStore([.. names.Select(name => $"FT.CREATE {name} SCHEMA {(name == small ? "n NUMERIC" : "w TEXT")}")]);
        foreach (var key in Enumerable.Range(0, 300)) store.Do(["HSET", $"k{key}", "n", "1", "w", SearchStore.Words(key * 100, 100)]);
        store.Settle();
        var restarted = new SearchStore(store.Log.Copy());
        var indexes = restarted.Log.State.Indexes;
        indexes.Workspace.BytesMax = workingBytes;
        indexes.MemoryLimits = IndexMemoryLimits.Unlimited with { Rebuilt = store.Log.State.Indexes.MemoryBytes / 8 };

        restarted.Settle();

        Assert.Equal(small, TestLog.Text(Assert.Single(indexes.Catalog.All, static listed => listed.Index.IsBuilt).Name));
        Assert.True(indexes.LacksMemory);
    }

    [Fact]
    public void Indexes_are_written_queried_and_altered_during_the_pass()
    {
        var (store, random) = (Tenants(20), new Random(1));
        var restarted = new SearchStore(store.Log.Copy());
        restarted.Log.State.Indexes.Workspace.BytesMax = 500_000;
        restarted.Log.State.Indexes.Pace = new IndexPace(EntryWork: 300, StepWork: 10_000, InlineTableBytes: 0);
        var steps = 0;
        for (; restarted.Log.State.Indexes.Step(mayBuild: true); steps++)
        {
            var key = random.Next(Keys);
            var line = steps switch
            {
                50 or 100 or 150 => $"FT.SEARCH i{steps / 50} word WITHSCORES",
                70 => "FT.ALTER i7 SCHEMA ADD u TAG",
                _ => steps % 3 == 0 ? $"DEL k{key % 20}:{key}" : $"HSET k{key % 19}:{key} w `other word` n {steps}",
            };
            if (steps <= 400) Assert.Equal(store.Do(line), restarted.Do(line));
        }

        Assert.True(steps > 400);
        store.Settle();
        restarted.Settle();
        AssertSameIndexes(store, restarted);
    }

    private static void AssertSameIndexes(SearchStore expected, SearchStore actual)
    {
        var queries = expected.Log.State.Indexes.Catalog.All.Select(static (_, i) => $"FT.SEARCH i{i} word WITHSCORES SORTBY n").ToList();
        Assert.Equal(queries.Select(expected.Read), queries.Select(actual.Read));
        Assert.Equal(expected.Log.State.Indexes.MemoryBytes, actual.Log.State.Indexes.MemoryBytes);
    }

    private static SearchStore Tenants(int count)
    {
        var store = new SearchStore([.. Enumerable.Range(0, count).Select(i => $"FT.CREATE i{i} PREFIX 1 k{i}: SCHEMA w TEXT n NUMERIC")]);
        foreach (var batch in Enumerable.Range(0, Keys).Chunk(500))
            store.Log.Run(writer => Array.ForEach(batch, i => writer.Add("HSET", $"k{i % count}:{i}", "n", $"{i}", "w", "a word")));
        store.Settle();
        return store;
    }
}
