using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Search;

namespace AkkaKv.Core.Tests.State;

/// <summary>A replay that leaves out commands, or indexing.</summary>
public sealed class SkippedCommandsTests
{
    private const string Skipped = "-" + SkippedCommands.Error;
    private const string Script = "return redis.call('INCR', KEYS[1])";

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly List<bool> _areRetries = [];

    [Fact]
    public void Rest_of_the_request_runs_and_a_second_copy_of_it_does_not()
    {
        SkipInNextEntry(number: 1, skipsRetries: false);
        var expected = $"1 {Skipped} 2";

        Assert.Equal((RequestOutcome.Executed, expected), _log.Request(_log.Session, sequence: 1, low: 1, IncrementThreeTimes));
        Assert.Equal((RequestOutcome.Repeated, expected), _log.Request(_log.Session, sequence: 1, low: 1, IncrementThreeTimes));
        Assert.Equal((RequestOutcome.Executed, "3 4 5"), _log.Request(_log.Session, sequence: 2, low: 2, IncrementThreeTimes));

        static void IncrementThreeTimes(OperationWriter writer)
        {
            for (var i = 0; i < 3; i++) writer.Add("INCR", "count");
        }
    }

    [Fact]
    public void Script_is_recognized_in_an_envelope_and_with_other_keys()
    {
        var script = new OperationWriter();
        script.Add("EVAL", Script, "1", "count");
        Assert.Equal("1", _log.Do("EVAL", Script, "1", "count"));
        SkipInNextEntry(number: 0, skipsRetries: true);

        Assert.Equal(Skipped, _log.Do("EVAL", Script, "1", "count"));
        Assert.Equal(Skipped, _log.Run(writer => ScriptOnAnyKeys.Write(writer, script.Written)));
        Assert.Equal(Skipped, _log.Do("EVAL", Script, "1", "other", "argument"));
        Assert.Equal("2", _log.Do("EVAL", Script + " ", "1", "count"));
        Assert.Equal([false, true, true], _areRetries);
    }

    [Fact]
    public void Other_command_is_a_retry_only_with_the_same_arguments()
    {
        SkipInNextEntry(number: 0, skipsRetries: true);

        Assert.Equal(Skipped, _log.Do("APPEND", "key", "text"));
        Assert.Equal(Skipped, _log.Do("APPEND", "key", "text"));
        Assert.Equal("5", _log.Do("APPEND", "key", "other"));
        Assert.Equal("5", _log.Do("APPEND", "ke", "ytext"));
    }

    [Fact]
    public void Transaction_is_left_out_as_a_whole_and_its_retry_may_watch_other_versions()
    {
        SkipInNextEntry(number: 0, skipsRetries: true);

        Assert.Equal($"{Skipped} 1", _log.Run(static writer =>
        {
            writer.Transaction([], "INCR count", "SET key 1");
            writer.Add("INCR", "count");
        }));
        Assert.Equal(Skipped, _log.Run(static writer => writer.Transaction([("absent", 0)], "INCR count", "SET key 1")));
        Assert.Null(_log.Get("key"));
    }

    [Fact]
    public void Command_that_servers_log_for_themselves_is_never_left_out()
    {
        SkipInNextEntry(number: 0, skipsRetries: true);

        Assert.Equal(_log.Session + 1, _log.OpenSession(ordinal: 1, incarnation: 1));
        Assert.Empty(_areRetries);
    }

    [Fact]
    public void Paused_indexing_reads_no_document_until_a_query_in_the_log_needs_it()
    {
        _log.State.Derived.IsPaused = true;
        var store = new SearchStore(_log);
        store.Do("FT.CREATE i SCHEMA kind TAG");
        for (var count = 1; count <= 2; count++)
        {
            var before = _log.State.Indexes.Catalog.All[0].Index.EntryBytes;
            store.Do($"HSET doc:{count} kind k{count}");
            Assert.False(_log.State.Derived.Step(mayBuild: true));
            Assert.Equal(before, _log.State.Indexes.Catalog.All[0].Index.EntryBytes);

            Assert.Contains($"total_results, {count}", store.Do("FT.SEARCH i * LIMIT 0 0"));
            Assert.NotEqual(before, _log.State.Indexes.Catalog.All[0].Index.EntryBytes);
        }
    }

    private void SkipInNextEntry(int number, bool skipsRetries)
    {
        _log.State.Skipped = new SkippedCommands(skipsRetries, (_, in _, isRetry) => _areRetries.Add(isRetry));
        _log.State.Skipped.Add(new CommandPosition(_log.State.AppliedIndex.Next, number));
    }
}
