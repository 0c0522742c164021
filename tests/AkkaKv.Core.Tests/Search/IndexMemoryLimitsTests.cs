using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Tests that what an entry deletes makes no room for search indexes until the entry has ended (rule R34).</summary>
public sealed class IndexMemoryLimitsTests
{
    private const int PartBytes = 1_000_000, DataBytes = 10 * PartBytes, RecordBytes = 3_000, ObjectBytes = 100_000;
    private const string Create = "FT.CREATE i PREFIX 1 d SCHEMA t TAG";
    private const string Delete = "for i = 1, #KEYS do redis.call('DEL', KEYS[i]) end ";

    private readonly SearchStore _store = new(Create);

    private KeyValueState State => _store.Log.State;

    [Theory]
    [InlineData(RecordBytes, false)]
    [InlineData(RecordBytes, true)]
    [InlineData(ObjectBytes, true)]
    public void Copies_of_deleted_documents_take_only_the_room_that_was_free_before(int documentBytes, bool isCold)
    {
        var keys = Add("d", DataBytes, documentBytes);
        if (isCold) _store.Log.Disk = new ColdDisk();
        _store.Do("SET other 1");
        var heap = _store.Fill(PartBytes);
        var workingBytes = 0L;
        State.Observers.OnCommand = (_, _, _) => workingBytes = Math.Max(workingBytes, State.Indexes.WorkingBytes);

        _store.Do(["EVAL", Delete, $"{keys.Length}", .. keys]);

        Assert.Equal(1, State.Count);
        Assert.InRange(workingBytes, heap.Limit.CommandBytes, heap.LimitOf(HeapShare.Command) + heap.LimitOf(HeapShare.Indexing));
        _store.Settle();
        Assert.Equal("[0]", _store.Read("FT.SEARCH i *"));
    }

    [Fact]
    public void Large_resident_documents_need_no_room_because_they_are_not_copied()
    {
        string[] keys = [.. Add("d", DataBytes - PartBytes, ObjectBytes), .. Add("dd", PartBytes, RecordBytes)];
        _store.Fill(PartBytes);
        var wasDiscarded = false;
        State.Observers.OnCommand = (_, _, _) => wasDiscarded |= !State.Indexes.IsBuilt;

        Assert.Equal($"{keys.Length}", _store.Do(["DEL", .. keys]));

        Assert.False(wasDiscarded);
    }

    [Theory]
    [InlineData(FeatureLevel.V6, "1")]
    [InlineData(FeatureLevel.V7, "-OOM the index 'i' does not fit")]
    public void A_query_does_not_count_on_what_its_script_has_deleted(int level, string expected)
    {
        const string Query = "return redis.call('FT.SEARCH', 'i', '*')[1]";
        var store = new SearchStore(TestLog.AtLevel(level));
        foreach (var line in (string[])[Create, "HSET d t a", $"SETRANGE long {PartBytes} x"]) store.Do(line);
        var limits = new MemoryLimits(new ServerLimits(0, 0, 0, new HeapTable().Limit, 0), EvictionPolicy.NoEviction, 0, 0, 0);
        if (level >= FeatureLevel.V7) store.Log.RunInternal(writer => SetMemoryLimits.Write(writer, limits));
        store.Log.State.Indexes.MemoryLimits = store.Log.State.Indexes.MemoryLimits with { Ceiling = PartBytes };
        store.Settle();

        Assert.StartsWith(expected, store.Do(["EVAL", Delete + Query, "1", "long"]), StringComparison.Ordinal);
        Assert.Equal("1", store.Do(["EVAL", Delete + Query, "1", "long"]));
    }

    private string[] Add(string prefix, int totalBytes, int documentBytes)
    {
        string[] keys = [.. Enumerable.Range(0, totalBytes / documentBytes).Select(key => $"{prefix}{key}")];
        foreach (var key in keys) _store.Do(["HSET", key, "t", "a", "text", new string('v', documentBytes)]);
        return keys;
    }
}
