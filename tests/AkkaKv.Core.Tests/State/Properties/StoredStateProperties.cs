using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>Whatever commands can create comes back whole: from a snapshot, a backup, a slot move and DUMP.</summary>
[Trait("Speed", "Slow")]
public sealed class StoredStateProperties
{
    /// <summary>The variable asks for a longer search.</summary>
    private static readonly int SeedCount =
        int.TryParse(Environment.GetEnvironmentVariable("AKKAKV_PROPERTY_SEEDS"), out var seeds) ? seeds : LongRun.Count(2, 16);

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
            StateCopies.AssertBackupRestores(history.Steady);
            AssertSnapshotSizeIsKnown(history.Steady);
            if (round == 9) StateCopies.AssertSlotsAndDefinitionsMove(history.Steady);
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

    /// <summary>Rule R19. Setting or removing an expiry changes a key's estimate by a few bytes, and must stay possible.</summary>
    [Theory]
    [MemberData(nameof(Groups))]
    public void Commands_that_are_allowed_on_full_disks_add_no_data(string group)
    {
        string[] expiring = ["expire", "pexpire", "expireat", "pexpireat", "getex", "persist"];
        var (log, commands) = (TestLog.AtLevel(FeatureLevel.Current), new RandomCommands(new Random(2), group));
        var growing = new SortedSet<string>();
        for (var step = 0; step < SeedCount * 400; step++)
        {
            var command = step % 200 == 0 ? ["FLUSHALL"] : commands.Next();
            var (operation, before) = (RandomCommands.Find(command)!, ItemBytes());
            log.RunEvenIfLarge(writer => RandomCommands.Write(writer, command, database: 0));

            // A script's commands are checked one by one.
            if (ItemBytes() > before && !Shortage.Disk.Refuses(operation) && !operation.Is(CommandFlags.Script))
                growing.Add(operation.Name);
        }

        Assert.Empty(growing.Except(expiring));

        long ItemBytes() => Enumerable.Range(0, Limits.DatabasesMax).Sum(database => log.State.TableOf(database)?.Files.Size.Bytes ?? 0);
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

    /// <summary>The disk reserve relies on this size (rule R19).</summary>
    private static void AssertSnapshotSizeIsKnown(TestLog source)
    {
        var (full, empty) = (source.Copy(), source.Copy());
        empty.Do("FLUSHALL");
        var written = SnapshotTests.Write(full.State.OpenView()).Length - SnapshotTests.Write(empty.State.OpenView()).Length;

        Assert.Equal(full.State.Size.Bytes, source.State.Size.Bytes);
        Assert.InRange(written, long.MinValue, full.State.Size.Bytes - empty.State.Size.Bytes + 1_000);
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
}
