using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Sharding;
using AkkaKv.TestSupport;

namespace AkkaKv.Core.Tests.State;

/// <summary>Whatever commands can create comes back whole: from a snapshot, a backup, a slot move and DUMP.</summary>
public sealed class StoredStateProperties
{
    /// <summary>The variable asks for a longer search.</summary>
    private static readonly int SeedCount =
        int.TryParse(Environment.GetEnvironmentVariable("AKKAKV_PROPERTY_SEEDS"), out var seeds) ? seeds : 8;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, SeedCount)];

    public static TheoryData<string> Groups => [.. RandomCommands.GroupNames];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_random_history_survives_restarts_and_every_copy(int seed)
    {
        var history = new RandomHistory(seed);
        for (var round = 0; round < 10; round++)
        {
            history.Run(steps: 100);
            AssertBackupRestores(history.Steady);
            AssertSnapshotSizeIsKnown(history.Steady);
            if (round == 9) AssertSlotsAndDefinitionsMove(history.Steady);
        }

        Assert.Contains(history.Commits, static reply => reply[0] != '-');
    }

    /// <summary>Without snapshots this runs many more commands, and it sees each key before the next command can remove it.</summary>
    [Theory]
    [MemberData(nameof(Groups))]
    public void Every_key_that_a_command_writes_can_be_staged_and_dumped(string group)
    {
        var (source, target) = (TestLog.AtLevel(FeatureLevel.Current), TestLog.AtLevel(FeatureLevel.Current));
        var (commands, offset) = (new RandomCommands(new Random(1), group), 0);
        target.Do("STAGE", "BEGIN", "1", "REPLACE");
        for (var step = 0; step < SeedCount * (group == "stream" ? 4000 : 300); step++)
        {
            var command = step % 100 == 0 ? ["FLUSHALL"] : commands.Next();
            source.RunEvenIfLarge(writer => RandomCommands.Write(writer, command, database: 0));
            var written = source.State.AppliedIndex;
            foreach (var key in command.Take(4).Where(key => source.State.Find(TestLog.Bytes(key))?.Version == written).ToList())
            {
                offset = AssertStages(target, offset, source.State.Find(TestLog.Bytes(key))!);
                AssertDumpRestores(source, key, target);
            }
        }

        Assert.True(offset > 0);
    }

    /// <summary>Until every server is upgraded, snapshots have the format of the last release.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_random_history_survives_restarts_at_level_5(int seed)
    {
        var history = new RandomHistory(seed, FeatureLevel.V5) { Restores = false };

        history.Run(steps: 2000);

        Assert.NotNull(history.Steady.State.Users);
    }

    [Fact]
    public void Every_write_command_is_generated()
    {
        var commands = new RandomCommands(new Random(1));
        var generated = Enumerable.Range(0, 30_000).Select(_ => RandomCommands.Find(commands.Next())!).ToHashSet();

        // The history and the deployment compose the others.
        var missing = OperationTable.All.Where(operation => operation.Is(CommandFlags.Write) && !generated.Contains(operation)
            && !operation.Is(CommandFlags.Internal | CommandFlags.Staging) && operation.Group != "transactions"
            && operation is not Core.Operations.Scripts.ScriptEnvelope);
        Assert.Empty(missing.Select(static operation => operation.Name));
    }

    private static void AssertBackupRestores(TestLog source)
    {
        var target = TestLog.AtLevel(FeatureLevel.Current);

        Assert.Equal($"{source.State.Count}", TestRestore.Of(source.State).RunOn(target));
        Assert.Equal(KeysOf(source.State), KeysOf(target.State));
        AssertSameDefinitions(source.State, target.State);
    }

    /// <summary>The disk reserve relies on this size (rule R19).</summary>
    private static void AssertSnapshotSizeIsKnown(TestLog source)
    {
        var (full, empty) = (source.Copy(), source.Copy());
        empty.Do("FLUSHALL");
        var written = SnapshotTests.Write(full.State.OpenView()).Length - SnapshotTests.Write(empty.State.OpenView()).Length;

        Assert.Equal(full.State.SnapshotBytes, source.State.SnapshotBytes);
        Assert.InRange(written, long.MinValue, full.State.SnapshotBytes - empty.State.SnapshotBytes + 1_000);
    }

    /// <summary>Stages a key as a restore or a slot move does. Returns the offset at which the area continues.</summary>
    private static int AssertStages(TestLog target, int offset, Item item)
    {
        var records = new ArrayBufferWriter<byte>();
        new RecordWriter((record, _) => records.Write(record)).Write(0, item);
        var reply = target.Do("STAGE", "APPEND", "1", $"{offset}", TestLog.Text(records.WrittenSpan));

        Assert.Equal($"{offset + records.WrittenCount}", reply);
        var staged = target.State.Staging.Area!.Databases.First.LookupForWrite(item.Key, timestamp: 0).Item!;
        Assert.Equal(SnapshotTests.Describe(item), SnapshotTests.Describe(staged));
        return offset + records.WrittenCount;
    }

    private static void AssertDumpRestores(TestLog source, string key, TestLog target)
    {
        if (source.Do("DUMP", key) is not ['"', .. var dump, '"']) return;
        var reply = TestCommands.Validate("RESTORE", key, "0", dump) ?? target.Do("RESTORE", key, "0", dump, "REPLACE");

        if (reply != "OK") Assert.Fail($"{reply}: {source.Do("XINFO", "STREAM", key, "FULL")}");
        Assert.Equal(source.Do("TYPE", key), target.Do("TYPE", key));
    }

    private static void AssertSlotsAndDefinitionsMove(TestLog source)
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
        Assert.Equal(KeysOf(unmoved.State, onlyVisible: true), KeysOf(second.State, onlyVisible: true));
        AssertSameDefinitions(source.State, second.State);
    }

    private static void AssertSameDefinitions(KeyValueState expected, KeyValueState actual)
    {
        Assert.Equal(RandomHistory.CodeOf(expected), RandomHistory.CodeOf(actual));
        Assert.Equal(expected.Users?.ToString(), actual.Users?.ToString());
        Assert.True(expected.Users?.IsSameAs(actual.Users!) ?? true);
    }

    private static List<string> KeysOf(KeyValueState state, bool onlyVisible = false)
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
