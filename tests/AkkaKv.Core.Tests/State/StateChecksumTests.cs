using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;

namespace AkkaKv.Core.Tests.State;

/// <summary>The running checksum (rule R25) differs when results differ, and only then.</summary>
[Trait("Speed", "Slow")]
public sealed class StateChecksumTests
{
    [Fact]
    public void The_calculation_is_frozen()
    {
        var checksum = default(StateChecksum).WithResult(RequestOutcome.Executed, "+OK\r\n"u8, work: 10)
            .WithEntry(new LogIndex(7), keys: 3);

        Assert.Equal("03f245ed193863b6", checksum.ToString());
    }

    [Fact]
    public void Every_input_changes_the_checksum()
    {
        static StateChecksum Of(
            ulong start = 0, RequestOutcome outcome = RequestOutcome.Executed, byte reply = 0, long work = 0, long index = 0, long keys = 0)
            => new StateChecksum(start).WithResult(outcome, [reply], work).WithEntry(new LogIndex(index), keys);

        Assert.Distinct([Of(), Of(start: 1), Of(outcome: RequestOutcome.Repeated), Of(reply: 1), Of(work: 1), Of(index: 1), Of(keys: 1)]);
    }

    [Fact]
    public void The_checksum_starts_at_level_3_and_is_stored_in_snapshots()
    {
        var log = TestLog.AtLevel(FeatureLevel.V2);
        log.Do("SET", "key", "value");
        Assert.Null(Reload(log.State).Checksum);

        log.RaiseTo(FeatureLevel.V3);

        Assert.NotEqual(default, log.State.Checksum!.Value);
        Assert.Equal(log.State.Checksum, Reload(log.State).Checksum);
    }

    [Fact]
    public void A_different_reply_changes_all_later_checksums()
    {
        var (one, other) = (TestLog.AtLevel(FeatureLevel.V3), TestLog.AtLevel(FeatureLevel.V3));
        one.Do("SET", "key", "1");
        other.Do("SET", "key", "2");

        foreach (var command in (string[][])[["INCR", "key"], ["FLUSHALL"], ["SET", "key", "1"]])
        {
            one.Do(command);
            other.Do(command);
            Assert.NotEqual(one.State.Checksum, other.State.Checksum);
        }
    }

    /// <summary>A false alarm would take a healthy server out of service.</summary>
    [SkippableTheory]
    [InlineData(1, FeatureLevel.V3)]
    [InlineData(2, FeatureLevel.V3)]
    [InlineData(3, FeatureLevel.Current)]
    public void No_command_depends_on_snapshots_captures_or_memory_layout(int seed, int level)
    {
        LongRun.SkipIf(seed == 2);
        var random = new TestRandom((ulong)seed);
        var (plain, busy) = (TestLog.AtLevel(level), TestLog.AtLevel(level).State);
        var commands = OneOfEach.Operations.Select(static line => line.Split(' '))
            .Where(arguments => TestCommands.FindFor(arguments) is { IsInternal: false } operation && operation.Level <= level).ToArray();
        PointInTimeView? view = null;
        BlockHold? hold = null;
        for (var sequence = 1; sequence <= 2_000; sequence++)
        {
            if (random.OneIn(20)) busy = Reload(busy);
            if (random.OneIn(3)) hold?.Dispose();
            if (random.OneIn(5) && hold?.IsClosed != false) hold = busy.HoldRecords();
            if (random.OneIn(3)) view?.Dispose();
            if (random.OneIn(5)) view = busy.OpenView();
            if (random.OneIn(3)) busy.Find("key"u8)?.Pin();
            busy.SetTime(new Instant(sequence * 1_000_000_000L));
            plain.Timestamp += random.Below(3);

            var arguments = random.OneIn(3) ? NextWrite(random) : commands[random.Below(commands.Length)];
            var entry = plain.NextEntry(plain.RequestBytes(plain.Session, sequence, sequence, writer => Write(writer, arguments, random)));
            foreach (var state in (KeyValueState[])[plain.State, busy])
            {
                state.MarkPending(entry);
                state.Apply(entry, plain);
            }

            Assert.True(plain.State.Checksum == busy.Checksum, $"request {sequence}: {string.Join(' ', arguments.Take(5))}");
        }

        Assert.Contains("inspected", TestLog.AtLevel(FeatureLevel.V3).Do("EVAL", Inspection, "0"), StringComparison.Ordinal);
    }

    /// <summary>Writes the command, and then a script whose reply shows whatever could differ between replicas.</summary>
    private static void Write(OperationWriter writer, string[] arguments, TestRandom random)
    {
        writer.Add(arguments);
        if (!random.OneIn(2)) return;
        var script = new OperationWriter();
        script.Add("EVAL", Inspection, "0");
        ScriptOnAnyKeys.Write(writer, script.Written);
    }

    private static string[] NextWrite(TestRandom random)
    {
        var key = random.Pick("key", "other");
        string Text() => $"{random.Below(500)}".PadLeft(random.Pick(1, 1, 40, 600), '0');
        IEnumerable<string> Pairs() => Enumerable.Range(0, random.Pick(1, 20, 200)).SelectMany(i => (string[])[$"{i}", Text()]);
        return random.Below(8) switch
        {
            0 => ["SET", key, Text()],
            1 => ["MSET", .. Pairs()],
            2 => ["HSET", key, "field", "1", .. Pairs()],
            3 => ["SADD", key, "member", .. Pairs()],
            4 => ["ZADD", key, .. Pairs()],
            5 => ["RPUSH", key, "pivot", .. Pairs()],
            6 => ["XADD", key, "*", .. Pairs()],
            _ => ["DEL", key],
        };
    }

    private static KeyValueState Reload(KeyValueState state) => TestStorage.Decode(TestStorage.Encode(state));

    private const string Inspection = """
        return {redis.pcall('memory', 'usage', 'key'), redis.pcall('object', 'encoding', 'key'), redis.pcall('object', 'idletime', 'key'),
            redis.pcall('dump', 'key'), redis.call('randomkey'), redis.call('scan', 0), redis.call('keys', '1*'), redis.call('dbsize'),
            redis.pcall('ft.search', 'index', '*'), redis.pcall('ft.tagvals', 'index', 'field'), redis.pcall('ft.info', 'index'),
            redis.call('time'), math.random(1000), tostring({}), tostring(tostring), 'inspected'}
        """;
}
