using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests that indexing takes its memory from the logged limits, alike on all replicas (rule R34).</summary>
public sealed class DocumentMemoryTests
{
    private const long MiB = 1024 * 1024;

    /// <summary>For a text of 1 MB, the filter builds a string of 6 MB, and holds 19 MB on the way.</summary>
    private const string Filter = "strlen(format(\"%s%s%s%s%s%s\",@text,@text,@text,@text,@text,@text))>0";

    [Theory]
    [InlineData(FeatureLevel.V7, 16, 64)]
    [InlineData(FeatureLevel.Current, 1, 8)]
    [InlineData(FeatureLevel.Current, 16, 8)]
    [InlineData(FeatureLevel.Current, 47, 16)]
    [InlineData(FeatureLevel.Current, 127, 32)]
    [InlineData(FeatureLevel.Current, 5000, 64)]
    public void LimitFollowsFromTheMemoryOfACommand(int level, long commandMiB, long documentMiB) =>
        Assert.Equal(documentMiB * MiB, DocumentMemory.Of(Features.At(level), LimitsOf(commandMiB)));

    [Fact]
    public void DocumentThatNeedsMoreThanTheHeapsAllowIsLeftOut()
    {
        var store = StoreAt(FeatureLevel.Current, commandMiB: 16);
        var before = GC.GetAllocatedBytesForCurrentThread();

        store.Do(["HSET", "d:long", "text", new string('x', 1_000_000), "kind", "a"]);
        store.Settle();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 3 * DocumentMemory.BytesMin);
        Assert.Equal("d:short", store.Keys("*"));
        Assert.Contains("more than the 8388608 bytes that the heaps allow", store.Read("FT.INFO i"), StringComparison.Ordinal);
    }

    [Fact]
    public void IndexThatHasFollowedTheLimitsEqualsOneThatIsBuiltFromNothing()
    {
        var store = StoreAt(FeatureLevel.V7, commandMiB: 16);
        store.Do(["HSET", "d:long", "text", new string('x', 1_000_000), "kind", "a"]);
        AssertDocuments(2);
        var plain = store.Log.State.Indexes.Catalog.Find("plain"u8)!.Index.Content.Lineage;

        store.Log.RaiseTo(FeatureLevel.Current);
        AssertDocuments(1);
        store.Log.RunInternal(writer => SetMemoryLimits.Write(writer, LimitsOf(commandMiB: 64)));
        AssertDocuments(2);
        store.Log.RunInternal(writer => SetMemoryLimits.Write(writer, LimitsOf(commandMiB: 16)));
        store.Do("HSET d:long kind b");
        AssertDocuments(1);

        Assert.Same(plain, store.Log.State.Indexes.Catalog.Find("plain"u8)!.Index.Content.Lineage);

        void AssertDocuments(int count)
        {
            foreach (var replica in new[] { new SearchStore(store.Log.Copy()), store })
            {
                replica.Settle();
                Assert.Contains($"total_results, {count},", replica.Do("FT.SEARCH i * LIMIT 0 0"), StringComparison.Ordinal);
            }
        }
    }

    private static MemoryLimits LimitsOf(long commandMiB) =>
        new(new ServerLimits(0, 0, 0, new HeapLimit(1024 * MiB, commandMiB * MiB), 0), EvictionPolicy.NoEviction, 0, 0, 0);

    private static SearchStore StoreAt(int level, long commandMiB)
    {
        var store = new SearchStore(TestLog.AtLevel(level));
        store.Log.RunInternal(writer => SetMemoryLimits.Write(writer, LimitsOf(commandMiB)));
        store.Do(["FT.CREATE", "i", "PREFIX", "1", "d:", "FILTER", Filter, "SCHEMA", "kind", "TAG"]);
        store.Do("FT.CREATE plain PREFIX 1 d: SCHEMA kind TAG");
        store.Do("HSET d:short text x kind a");
        store.Settle();
        return store;
    }
}
