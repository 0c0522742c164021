using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>A restore merges scripts and libraries that take most of the heap (rule R26).</summary>
public sealed class StagedCodeTests
{
    private static readonly string Padding = new('x', 10_000);

    [Theory]
    [InlineData(100, 3)]
    [InlineData(3, 100)]
    public void Only_the_smaller_side_is_copied_and_the_result_is_that_of_level_7(int own, int staged)
    {
        var (store, before) = (Filled(FeatureLevel.Current, "own", own), Filled(FeatureLevel.V7, "own", own));
        var source = Filled(FeatureLevel.V7, "staged", staged);
        var commit = Stage(source, store);
        LeaveNoRoom(store);

        Assert.Equal("0", store.Do(commit));

        Assert.Equal("0", before.Do(Stage(source, before)));
        store.Reload();
        Assert.Equal(RandomHistory.CodeOf(before.State), RandomHistory.CodeOf(store.State));
        Assert.Equal(("\"staged\"", "-ERR Function not found"), (before.Do("FCALL", "staged", "0"), before.Do("FCALL", "own", "0")));
    }

    [Theory]
    [InlineData("SCRIPT")]
    [InlineData("FUNCTION")]
    public void Merge_that_does_not_fit_changes_nothing_and_succeeds_after_a_flush(string flushed)
    {
        var store = Filled(FeatureLevel.Current, "own", 25);
        var commit = Stage(Filled(FeatureLevel.Current, "staged", 40), store);
        LeaveNoRoom(store);
        var before = RandomHistory.CodeOf(store.State);

        Assert.Equal("-" + StagedCode.MemoryError, store.Do(commit));
        Assert.Equal(before, RandomHistory.CodeOf(store.State));

        Assert.Equal("OK", store.Do(flushed, "FLUSH"));
        Assert.Equal("0", store.Do(commit));
    }

    [Fact]
    public void Short_scripts_count_with_the_pages_that_their_insertion_copies()
    {
        var store = TestLog.AtLevel(FeatureLevel.Current);
        for (var i = 0; i < 500; i++) store.Do("SCRIPT", "LOAD", $"return {i}");
        var commit = Stage(Filled(FeatureLevel.Current, "staged", 100), store);
        LeaveNoRoom(store);

        Assert.Equal("-" + StagedCode.MemoryError, store.Do(commit));
    }

    /// <summary>Returns a store with scripts and libraries of 10 KB, and a library that every such store has in another version.</summary>
    private static TestLog Filled(int level, string name, int count)
    {
        var log = TestLog.AtLevel(level);
        Load("both", name);
        for (var i = 0; i < count; i++)
        {
            Load($"{name}{i}", $"{name}{i}");
            log.Do("SCRIPT", "LOAD", $"return '{name}{i}' --{Padding}");
        }

        return log;

        void Load(string library, string function)
        {
            var source = $"#!lua name={library}\nredis.register_function('{function}', function() return '{name}' end) --{Padding}";
            Assert.Equal($"\"{library}\"", log.Do("FUNCTION", "LOAD", source));
        }
    }

    /// <summary>Returns the command that commits the staged data.</summary>
    private static string[] Stage(TestLog source, TestLog store) =>
        new TestRestore(1, [], TestRestore.RecordsOf(source.State)).StageIn(store).Commit;

    /// <summary>Makes the store full. A commit may then copy 400 KB.</summary>
    private static void LeaveNoRoom(TestLog log)
    {
        var servers = new ServerLimits(0, 0, 0, new HeapLimit(log.State.StoredBytes, CommandBytes: 100_000));
        log.RunInternal(writer => SetMemoryLimits.Write(writer, new MemoryLimits(servers, EvictionPolicy.NoEviction, 0, 0, 0)));
    }
}
