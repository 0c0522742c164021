using AkkaKv.Core.Replication;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Two servers, one of them an entry behind, ask each other for a value (rule R38).</summary>
public sealed class ValueResponderTests
{
    private const string Script = "for db = 0, 1 do redis.call('SELECT', db) redis.call('SET', KEYS[1], string.rep(db, 1000)) end";

    [Theory]
    [InlineData("SET other value", true)]
    [InlineData("SWAPDB 1 2", true)]
    [InlineData("SWAPDB 0 1", false)]
    [InlineData("APPEND page x", false)]
    [InlineData("EVAL redis.call('FLUSHALL');redis.call('SET',KEYS[1],string.rep('x',1000)) 1 page", false)]
    public void Either_answers_unless_the_entry_has_changed_the_value(string command, bool answers)
    {
        var (behind, ahead) = Create(FeatureLevel.Current, static log => log.Do("EVAL", Script, "1", "page"));

        Assert.DoesNotMatch("^[-(]", ahead.Do(command.Split(' ')));

        Assert.Equal((answers, answers), (Answers(behind, asking: ahead), Answers(ahead, asking: behind)));
    }

    [Fact]
    public void Neither_answers_across_a_restore_whose_key_has_the_same_version()
    {
        var source = TestLog.AtLevel(FeatureLevel.Current);
        source.Do("SET", "page", new string('r', 1000));
        var restore = TestRestore.Of(source.State);
        var (behind, ahead) = Create(FeatureLevel.Current, log => log.Run(writer =>
        {
            writer.Add(restore.Begin);
            writer.Add(restore.Append(0, restore.Records.Length));
            writer.Add(["SET", "page", new string('0', 1000)]);
        }));

        Assert.Equal("1", ahead.Do(restore.Commit));

        Assert.Equal(VersionOf(behind), VersionOf(ahead));
        Assert.Equal((false, false), (Answers(behind, asking: ahead), Answers(ahead, asking: behind)));
    }

    [Fact]
    public void Neither_answers_at_a_level_that_records_no_swaps()
    {
        var (behind, ahead) = Create(FeatureLevel.V2, static log => log.Do("EVAL", Script, "1", "page"));

        Assert.Equal("OK", ahead.Do("SWAPDB", "0", "1"));

        Assert.Equal(VersionOf(behind), VersionOf(ahead));
        Assert.Equal((false, false), (Answers(behind, asking: ahead), Answers(ahead, asking: behind)));
    }

    private static (TestLog Behind, TestLog Ahead) Create(int level, Action<TestLog> write)
    {
        var logs = (Behind: TestLog.AtLevel(level), Ahead: TestLog.AtLevel(level));
        write(logs.Behind);
        write(logs.Ahead);
        return logs;
    }

    private static LogIndex VersionOf(TestLog log) => log.State.Find("page"u8)!.Version;

    private static bool Answers(TestLog server, TestLog asking)
    {
        var (ready, state) = (new Ready(), asking.State);
        var responder = new ValueResponder(ready);
        var request = new StoreMessage.RequestValue(
            default, Id: 1, state.Removals.ReplacedAt(0), state.AppliedIndex, Database: 0, "page"u8.ToArray(), VersionOf(asking));

        responder.OnRequest(default, request);
        responder.Step(server.State, default);
        responder.Step(server.State, default);
        return ready.Send.Count > 0;
    }
}
