using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests that a command beyond the ordinary budget is refused without effect, and then runs as a large one (rule R27).</summary>
[Trait("Speed", "Slow")]
public sealed class LargeOperationTests
{
    private const int MiB = 1024 * 1024;

    private static readonly LargeCommandLimits Default = new(LargeCommandLimits.WorkOf(TimeSpan.FromSeconds(5)), 256 * MiB);

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.V3);

    [Fact]
    public void A_list_takes_a_million_arguments_and_is_edited_at_three_million_elements()
    {
        Assert.Equal("1000000", Large(["RPUSH", "l", .. Enumerable.Repeat("a", 1_000_000)]));
        Assert.Equal("3000000", Large("SORT", "l", "BY", "nosort", "GET", "#", "GET", "#", "GET", "#", "STORE", "l"));
        _log.Do("RPUSH", "l", "last");
        Assert.Equal("3000002", Large("LINSERT", "l", "BEFORE", "last", "b"));
        Assert.Equal("3000000", Large("LREM", "l", "0", "a"));
        Assert.Equal("[b, last]", _log.Do("LRANGE", "l", "0", "-1"));
    }

    [Theory]
    [InlineData("SADD k", 1, "SCARD k")]
    [InlineData("HSET k", 2, "HLEN k")]
    [InlineData("ZADD k", 2, "ZCARD k")]
    [InlineData("MSET", 2, "EVAL return(redis.call('dbsize')) 0")]
    [InlineData("EVAL redis.call('set',KEYS[1],#ARGV) 1 k", 1, "INCRBY k 0")]
    public void Commands_take_more_arguments_than_an_ordinary_one(string command, int step, string count)
    {
        var numbers = Numbers(140_000 / step).SelectMany(number => Enumerable.Repeat(number, step));
        Large([.. command.Split(' '), .. numbers]);
        Assert.Equal($"{140_000 / step}", _log.Do(count.Split(' ')));
    }

    [Fact]
    public void A_script_passes_as_many_values_to_a_command_as_in_Redis()
    {
        const string Push = "local t = {} for i = 1, ARGV[1] do t[i] = i end return redis.call('rpush', KEYS[1], unpack(t))";
        Assert.Equal("7900", _log.Do("EVAL", Push, "1", "l", "7900"));
        Assert.Contains("too many results to unpack", _log.Do("EVAL", Push, "1", "l", "8000"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_transaction_takes_half_a_million_commands()
    {
        var queued = Enumerable.Repeat("INCR n", 500_000).ToArray();
        Assert.EndsWith(", 500000]", Large(writer => writer.Transaction([], queued)), StringComparison.Ordinal);
        Assert.Equal("500000", _log.Get("n"));
    }

    [Fact]
    public void A_pop_is_one_cut_however_many_elements_it_removes()
    {
        Large(["RPUSH", "l", .. Numbers(100_000)]);
        Assert.Equal("99999", _log.Do("EVAL", "return #redis.call('lpop', KEYS[1], 99999)", "1", "l"));
    }

    [Theory]
    [InlineData("RPUSH k", "LPOP k 9")]
    [InlineData("SADD k", "SPOP k 9")]
    [InlineData("SADD k", "SUNIONSTORE d k k")]
    [InlineData("SADD k", "SDIFFSTORE d k none")]
    [InlineData("SADD k", "ZINTERSTORE d 2 k k")]
    [InlineData("ZADD k 1", "ZPOPMIN k 9")]
    [InlineData("ZADD k 1", "ZUNIONSTORE d 1 k")]
    [InlineData("RPUSH k", "SORT k BY nosort STORE d")]
    public void A_result_beyond_the_memory_limit_is_refused(string add, string command)
    {
        for (var i = 0; i < 3; i++) _log.Do([.. add.Split(' '), i + new string('x', MiB)]);
        var before = _log.State.Find("k"u8)!.Version;
        var reply = RunLarge(Default with { MemoryBytes = 2 * MiB }, writer => writer.Add(command.Split(' ')));
        Assert.Equal("-" + LargeCommandBudget.MemoryError, reply);
        Assert.Equal((before, "0"), (_log.State.Find("k"u8)!.Version, _log.Do("EXISTS", "d")));
    }

    [Fact]
    public void Copying_a_long_string_is_a_large_command()
    {
        RunLarge(Default, static writer => writer.Add("SETRANGE", "k", $"{33 * MiB}", "x"));
        Assert.Equal($"{(33 * MiB) + 1}", Large("BITOP", "NOT", "d", "k"));

        RunLarge(Default, static writer =>
        {
            writer.Begin(TestCommands.Find("SETRANGE"), 3, Limits.UploadedValueBytesMax);
            writer.Add("k"u8);
            writer.Add(65 * MiB);
            writer.Add("x"u8);
        });
        foreach (var command in new[] { "GET k", "GETDEL k", "GETEX k EX 9", "GETSET k v", "SET k v GET" })
            Assert.Equal(TestLog.TooLarge, _log.Do(command.Split(' ')));
        Assert.Equal($"{(65 * MiB) + 1} -1", $"{_log.Do("STRLEN", "k")} {_log.Do("TTL", "k")}");
    }

    [Fact]
    public void Popping_a_whole_large_sorted_set_is_a_large_command()
    {
        Large(["ZADD", "z", .. Numbers(270_000).SelectMany(static number => new[] { number, number })]);
        Assert.EndsWith("[270000, 270000]]", Large("ZPOPMIN", "z", "999999"), StringComparison.Ordinal);
    }

    [Fact]
    public void Consumers_get_as_many_entries_as_they_ask_for()
    {
        AddEntries("s", 30_000);
        Assert.Equal(25_000, Entries(Large("XREADGROUP", "GROUP", "g", "a", "COUNT", "25000", "STREAMS", "s", ">")));
        Assert.Equal(5_000, Entries(_log.Do("XREADGROUP", "GROUP", "g", "a", "STREAMS", "s", ">")));
        Assert.Equal(30_000, Entries(Large("XREADGROUP", "GROUP", "g", "a", "STREAMS", "s", "0")));
        Assert.Equal(20_000, Entries(Large("XAUTOCLAIM", "s", "g", "b", "0", "0", "COUNT", "20000")));
        Assert.Equal(15_000, Entries(Large(["XCLAIM", "s", "g", "c", "0", .. Numbers(15_000)])));
        Assert.Equal("30000", Large(["XACK", "s", "g", .. Numbers(30_000)]));
        Assert.Equal("30000", Large("XTRIM", "s", "MAXLEN", "0", "ACKED"));
    }

    [Fact]
    public void A_refused_read_of_several_streams_delivers_nothing()
    {
        AddEntries("one", 5);
        AddEntries("two", 10_000);
        Assert.Equal(10_005, Entries(Large("XREADGROUP", "GROUP", "g", "a", "STREAMS", "one", "two", ">", ">")));
    }

    [Fact]
    public void A_backlog_beyond_the_memory_limit_is_delivered_in_parts()
    {
        AddEntries("s", 12_000);
        var limits = Default with { MemoryBytes = 8 * MiB };
        var first = Entries(RunLarge(limits, static writer => writer.Add("XREADGROUP", "GROUP", "g", "a", "STREAMS", "s", ">")));
        Assert.InRange(first, 2_000, 11_999);
        Assert.Equal(12_000 - first, Entries(_log.Do("XREADGROUP", "GROUP", "g", "a", "STREAMS", "s", ">")));
    }

    [Fact]
    public void Trimming_acknowledged_entries_does_not_scan_the_unread_ones()
    {
        AddEntries("s", 130_000);
        Assert.Equal("\"130001-0\"", _log.Do("XADD", "s", "MAXLEN", "10", "ACKED", "130001", "f", ""));
    }

    [Fact]
    public void A_dump_of_two_million_elements_is_restored()
    {
        var dump = ListDump(2_000_000, "\u0001a");
        Assert.Equal("-" + LargeCommandBudget.MemoryError, RunLarge(Default with { MemoryBytes = 16 * MiB }, Restore));
        Assert.Equal("OK", Large(Restore));
        Assert.Equal("2000000", _log.Do("LLEN", "k"));

        void Restore(OperationWriter writer) => writer.Add("RESTORE", "k", "0", dump);
    }

    [Fact]
    public void Damage_beyond_the_validated_part_of_a_dump_is_an_error_reply()
    {
        Assert.Equal("-ERR Bad data format", Large("RESTORE", "k", "0", ListDump(1_100_000, "\u0001a", surplus: "x")));
        Assert.Equal("0", _log.Do("EXISTS", "k"));
    }

    [Fact]
    public void Scans_visit_as_many_elements_as_COUNT_asks_for()
    {
        _log.Do(["SADD", "s", .. Numbers(30_000)]);
        _log.Do(["MSET", .. Numbers(30_000).SelectMany(static number => new[] { number, "" })]);
        Assert.Equal("30000", _log.Do("EVAL", "return #redis.call('sscan', 's', 0, 'count', 50000)[2]", "0"));
        Assert.Equal("30001", _log.Do("EVAL", "return #redis.call('scan', 0, 'count', 50000)[2]", "0"));
    }

    [Theory]
    [InlineData("SINTERCARD 12 s s s s s s s s s s s s", ":100000")]
    [InlineData("ZUNION 2 s s", "*100000")]
    [InlineData("LCS text text LEN", ":20000")]
    public void A_read_beyond_the_ordinary_budget_succeeds_with_the_limits_of_a_large_one(string command, string expected)
    {
        Large(["SADD", "s", .. Numbers(100_000)]);
        _log.Do("SET", "text", new string('t', 20_000));
        Assert.Equal("-" + LargeCommandBudget.TimeError, Read(command, null));
        Assert.Equal(expected, Read(command, Default));
    }

    [Theory]
    [InlineData("SUNION s s")]
    [InlineData("SORT s")]
    [InlineData("SMEMBERS s")]
    [InlineData("DUMP s")]
    [InlineData("LCS text text")]
    public void A_read_beyond_the_memory_limit_gets_an_error_that_names_it(string command)
    {
        _log.Do(["SADD", "s", .. Numbers(30_000)]);
        _log.Do("SET", "text", new string('t', 2_000));
        Assert.Equal("-" + LargeCommandBudget.MemoryError, Read(command, Default with { MemoryBytes = 50_000 }));
    }

    private static IEnumerable<string> Numbers(int count) => Enumerable.Range(1, count).Select(static number => $"{number}");

    private static int Entries(string reply) => reply.AsSpan().Count("[f, ");

    private static string ListDump(int count, string element, string surplus = "")
    {
        var writer = new DumpWriter();
        writer.WriteType(DumpType.List);
        writer.WriteNumber(count);
        writer.WriteBytes(TestLog.Bytes(string.Concat(Enumerable.Repeat(element, count)) + surplus));
        return TestLog.Text(writer.Complete(version: 6));
    }

    private void AddEntries(string key, int count)
    {
        _log.Do("XGROUP", "CREATE", key, "g", "0", "MKSTREAM");
        var commands = Numbers(count).Select(id => $"XADD {key} {id} f v").ToArray();
        RunLarge(Default, writer => writer.Transaction([], commands));
    }

    private string Large(params string[] command) => Large(writer => writer.Add(command));

    /// <summary>Asserts that the ordinary attempt is refused, and returns the reply of the large command.</summary>
    private string Large(Action<OperationWriter> write)
    {
        Assert.Equal(TestLog.TooLarge, _log.Run(write));
        return RunLarge(Default, write);
    }

    private string RunLarge(LargeCommandLimits limits, Action<OperationWriter> write) => _log.Run(writer =>
    {
        LargeCommand.Write(writer, limits);
        write(writer);
    });

    /// <summary>Runs a read as the thread pool does, and returns the first line of its reply.</summary>
    private string Read(string command, LargeCommandLimits? limits)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        var written = writer.Written;
        Assert.True(new OperationReader().TryRead(ref written, out var frame));
        using var readSet = ReadSet.Of(frame.Operation, frame.Arguments, _log.State);
        using var reply = new ReplyWriter();
        var environment = new ReadEnvironment((int)(limits?.MemoryBytes ?? Limits.OrdinaryMemoryBytesMax)) { LargeLimits = limits };
        var isDone = frame.Operation.ReadPinned(frame.Arguments, readSet, reply, environment) == ExceededLimit.None;
        var bytes = reply.Written.Span;
        Assert.Equal(isDone, bytes[0] != '-');
        return TestLog.Text(bytes[..bytes.IndexOf((byte)'\r')]);
    }
}
