using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests the logged memory limits of servers that all have tiering (rules R23 and R38).</summary>
public sealed class TieredLimitTests
{
    private const int MemoryMax = 1_000_000, DataMax = 5_000_000, CommandBytes = 500_000, Keys = 100;

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly ColdDisk _disk = new();

    public static TheoryData<string, string> CheapWrites => new()
    {
        { "SETRANGE # 20000 x", "APPEND # y" }, { "SETRANGE # 100000 x", "SETBIT # 0 1" }, { "SETRANGE # 20000 x", "GETEX # EX 999" },
        { "SETRANGE # 100000 x", "RENAME # #2" }, { "SETRANGE # 100000 x", "MOVE # 1" }, { "SETRANGE # 100000 x", "COPY # #2" },
        { "RPUSH # a LONG", "LPOP #" }, { "HSET # a LONG", "HEXPIRE # 999 FIELDS 1 a" },
    };

    [Theory]
    [InlineData(20_000, DataMax)]
    [InlineData(100, MemoryMax * 3 / 4)]
    public void Writes_end_at_max_data_or_when_what_stays_resident_fills_three_quarters_of_max_memory(int length, long expected)
    {
        Limit(DataMax, EvictionPolicy.NoEviction);
        var (count, value) = (0, new string('v', length));

        while (count < 99_999 && _log.Do("SET", $"key{count}", value) == "OK") count++;

        Assert.StartsWith("-OOM", _log.LastResults);
        Assert.InRange(_log.State.StoredBytes, expected - 1_000, expected + 30_000);
        Assert.Equal("20", _log.Do(["DEL", .. Enumerable.Range(0, 20).Select(static key => $"key{key}")]));
        Assert.Equal("OK", _log.Do("SET", "key0", value));
    }

    [Fact]
    public void A_cache_evicts_only_beyond_max_data_and_reads_no_value_for_it()
    {
        Fill("SETRANGE # 20000 x");
        Assert.True(Limit(DataMax, EvictionPolicy.AllKeysLru) is { Excess: < 0, Pressure: MemoryPressure.None });
        Assert.True(Limit(2 * MemoryMax, EvictionPolicy.AllKeysLru) is { Excess: > 0, Pressure: MemoryPressure.Evicting });

        for (var key = 0; key < Keys / 2; key++)
        {
            var stub = Assert.IsType<ColdItem>(_log.State.Peek(TestLog.Bytes($"key{key}:"), 0, ItemAccess.View));
            _log.RunInternal(writer => RemovalIfUnchanged.Write<EvictIfUnchanged>(writer, stub, database: 0));
        }

        Assert.Equal("OK", _log.Do("SET", "new", "1"));
        Assert.Equal(0, _disk.Values.Reads);
    }

    [Theory]
    [MemberData(nameof(CheapWrites))]
    public void One_entry_makes_a_bounded_amount_of_cold_data_resident(string create, string change)
    {
        var count = create.Contains(" 20000 ", StringComparison.Ordinal) ? 10 * Keys : 2 * Keys;
        Fill(create, count);
        Limit(1L << 40, EvictionPolicy.NoEviction);
        var (commands, before) = (ForAllKeys(change, count), _log.State.ResidentBytes);
        var call = $"'{change.Replace(" ", "','").Replace("#", "key' .. i .. ':")}'";
        Action<OperationWriter>[] atomic =
        [
            writer => writer.Transaction([], commands),
            writer => writer.Add("EVAL", $"for i = 0, {count - 1} do redis.pcall({call}) end", "0"),
        ];

        foreach (var entry in atomic)
            Assert.Equal($"-{MemoryErrors.TieredCommand}", _log.RunEvenIfLarge(entry, workBytes: 1 << 30));

        Assert.DoesNotMatch("^-", _log.Run(writer => Array.ForEach(commands, line => writer.Add(line.Split(' ')))));
        Assert.InRange(_disk.ResidentAfterEntry - before, CommandBytes / 2, 2 * CommandBytes);
    }

    [Theory]
    [InlineData("HSET # a x b LONG", "DEL #other|HGETEX # EX 999 FIELDS 1 a")]
    [InlineData("HSET #PADDING a SHORT b SHORT", "HDEL #PADDING a")]
    public void Values_that_can_no_longer_be_cold_stay_within_the_hard_limit(string create, string change)
    {
        Fill(Expand(create));
        Fill("SETRANGE #other 2000 x");
        var use = Limit(1L << 40, EvictionPolicy.NoEviction, new HeapLimit(2 * MemoryMax, CommandBytes));

        var replies = Array.ConvertAll(ForAllKeys(Expand(change)), line => _log.RunEvenIfLarge(writer =>
        {
            if (line.Contains('|')) writer.Transaction([], line.Split('|'));
            else writer.Add(line.Split(' '));
        }));

        Assert.DoesNotMatch("^-", replies[0]);
        Assert.Equal($"-{MemoryErrors.HardLimit}", replies[^1]);
        Assert.InRange(new MemoryUse(_log.State, _log.State.MemoryLimits!.Value).HeapBytes, use.Heap.DataBytes, use.Heap.CeilingBytes);
        Assert.Equal("1", _log.Do("DEL", ForAllKeys(Expand(create))[^1].Split(' ')[1]));

        static string Expand(string line) => line.Replace("PADDING", new string('k', 8000)).Replace("SHORT", new string('v', 20_000));
    }

    /// <summary>Job queues and the journal do this. If the script were refused once, its collections could never grow again.</summary>
    [HeavyTheory]
    [InlineData("'XADD', key, '*', 'f', v")]
    [InlineData("'RPUSH', key, v")]
    [InlineData("'SADD', key, v")]
    [InlineData("'ZADD', key, 1, v")]
    [InlineData("'HSET', key, v, 1")]
    public void A_script_can_grow_several_collections_beyond_the_memory_of_a_command(string call)
    {
        const int MiB = 1 << 20;
        _log.Disk = _disk;
        Limit(1L << 40, EvictionPolicy.NoEviction, new HeapLimit(100 * MiB, CommandBytes: 6 * MiB));
        var script = "for _, key in ipairs(KEYS) do for i = 1, 40 do "
            + $"local v = ARGV[1] .. ':' .. i .. string.rep('v', 1000) redis.call({call}) end end return 1";

        for (var round = 0; _log.State.MemoryBytes < 12 * MiB; round++)
            Assert.Equal("1", _log.RunEvenIfLarge(writer => writer.Add("EVAL", script, "4", "a", "b", "c", "d", $"{round}")));
    }

    [Theory]
    [InlineData("SET key LONG", true)]
    [InlineData("JSON.SET key $ [\"LONG\"]", true)]
    [InlineData("HSET key FIELDS", true)]
    [InlineData("HSET key FIELDS another 1", false)]
    [InlineData("RPUSH key LONG", false)]
    [InlineData("XADD key * f LONG", false)]
    public void Only_a_string_or_a_document_of_more_than_a_megabyte_becomes_cold(string create, bool isCold)
    {
        var fields = Enumerable.Range(0, DataFileFormat.DocumentFieldsMax).Select(static field => $"f{field} {new string('v', 10_000)}");
        var line = create.Replace("LONG", new string('v', 1_200_000)).Replace("FIELDS", string.Join(' ', fields));
        Assert.DoesNotMatch("^-", _log.RunEvenIfLarge(writer => writer.Add(line.Split(' '))));
        _log.Disk = _disk;

        _log.Do("SET", "other", "1");

        Assert.Equal(isCold, _log.State.Peek("key"u8, 0, ItemAccess.View) is ColdItem);
        Assert.Equal(isCold, _log.State.TableOf(0)!.Files.OffloadableBytes > 1_000_000);
    }

    [Theory]
    [InlineData("SETRANGE # 20000 x", "SORT names BY * ALPHA")]
    [InlineData("SETRANGE # 100000 x", "SORT names BY * ALPHA")]
    [InlineData("HSET # a LONG", "SORT names BY *->a ALPHA")]
    public void Sort_cannot_keep_more_cold_values_than_its_memory_holds(string create, string command)
    {
        Fill(create);
        _log.Do(["RPUSH", "names", .. ForAllKeys("#")]);
        Limit(1L << 40, EvictionPolicy.NoEviction);

        Assert.Matches("^-.*memory", _log.RunEvenIfLarge(writer => writer.Add(command.Split(' '))));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(DataMax * 10)]
    public void A_script_reads_the_values_that_it_alternates_between_once(long dataMax)
    {
        Fill("HSET # a LONG");
        if (dataMax > 0) Limit(dataMax, EvictionPolicy.NoEviction);

        Assert.Equal("1", _log.Do("EVAL", "for i = 1, 999 do redis.call('HLEN', 'key' .. i % 2 .. ':') end return 1", "0"));
        Assert.Equal(2, _disk.Values.Reads);
    }

    [Theory]
    [InlineData("EVAL|for i = 1, 3000 do redis.call('HLEN', 'key' .. i % 100 .. ':') end|0")]
    [InlineData("SORT|names|BY|*->absent")]
    public void Reading_more_values_than_an_entry_keeps_counts_as_work(string command)
    {
        Fill("HSET # a LONG");
        _log.Do(["RPUSH", "names", .. Enumerable.Range(0, 30).SelectMany(static _ => ForAllKeys("#"))]);
        Limit(1L << 40, EvictionPolicy.NoEviction);

        Assert.Equal(TestLog.TooLarge, _log.Do(command.Split('|')));
        Assert.InRange(_disk.Values.Reads, 10, 200);
    }

    [Fact]
    public void A_value_counts_once_however_many_commands_derive_keys_from_it()
    {
        Fill("RPUSH # a LONG");
        Limit(1L << 40, EvictionPolicy.NoEviction);

        _log.RunEvenIfLarge(static writer => writer.Transaction([], ForAllKeys("SORT key0: BY nosort LIMIT 0 1 STORE #first", 2 * Keys)));

        Assert.Equal(3 * Keys, _log.State.TableOf(0)!.Count);
    }

    [Fact]
    public void A_value_counts_again_when_it_may_have_been_loaded_again()
    {
        Fill("RPUSH # a LONG");
        Limit(1L << 40, EvictionPolicy.NoEviction);
        var round = Enumerable.Range(1, 6).Select(static key => $"LLEN key{key}:").Append("SORT key0: BY nosort LIMIT 0 1 STORE first");
        string[] commands = [.. Enumerable.Repeat(round, 2 * Keys).SelectMany(static all => all)];

        Assert.Matches("^-.*memory", _log.RunEvenIfLarge(writer => writer.Transaction([], commands), workBytes: 1 << 30));
    }

    [Theory]
    [InlineData("RPUSH # a LONG", "BLPOP absent KEYS 0")]
    [InlineData("RPUSH # a LONG", "LMPOP 200 KEYS LEFT")]
    [InlineData("ZADD # 1 a 2 LONG", "BZPOPMIN KEYS 0")]
    [InlineData("ZADD # 1 a 2 LONG", "ZMPOP 200 KEYS MIN")]
    [InlineData("JSON.SET # $ [1,\"LONG\"]", "JSON.MGET KEYS $[0]")]
    [InlineData("XADD # 1-1 f LONG", "XREAD STREAMS KEYS IDS")]
    public void A_command_that_uses_one_value_at_a_time_may_name_more_than_its_memory_holds(string create, string command)
    {
        Fill(create);
        Limit(1L << 40, EvictionPolicy.NoEviction);
        var line = command.Replace("KEYS", string.Join(' ', ForAllKeys("# #"))).Replace("IDS", string.Join(' ', ForAllKeys("1-1 1-1")));

        Assert.DoesNotMatch("^-", _log.RunEvenIfLarge(writer => writer.Add(line.Split(' ')), workBytes: 1 << 28));
    }

    [Theory]
    [InlineData("HSET # a LONG b x", "FT.SEARCH index * RETURN 1 b")]
    [InlineData("HSET # a LONG b x", "FT.AGGREGATE index * LOAD 1 b")]
    [InlineData("XADD # 1-1 f v|XADD # 2-1 f LONG", "XREAD COUNT 1 STREAMS key0: key1: key2: key3: 0 0 0 0")]
    public void A_pinned_read_needs_memory_for_its_largest_cold_value(string create, string command)
    {
        _log.Do("FT.CREATE index SCHEMA b TAG".Split(' '));
        foreach (var line in create.Split('|')) Fill(line);
        Limit(1L << 40, EvictionPolicy.NoEviction);
        var reads = _disk.Values.Reads;

        Assert.False(Fits(90_000));
        Assert.Equal(reads, _disk.Values.Reads);
        Assert.True(Fits(200_000));
        Assert.InRange(_disk.Values.Reads - reads, 4, Keys);

        bool Fits(long bytes)
        {
            var (operation, request) = (TestCommands.FindFor(command.Split(' ')), command.Split(' '));
            using var reply = new ReplyWriter();
            using var readSet = ReadSet.Of(operation, RandomCommands.ArgumentsOf(request), _log.State);
            return operation.ReadPinned(RandomCommands.ArgumentsOf(request), readSet, reply, new(1 << 20) { MemoryBytesMax = bytes })
                == ExceededLimit.None;
        }
    }

    [Fact]
    public void A_destination_in_another_database_is_not_read()
    {
        Fill("HSET # a LONG");
        const string Script = "redis.call('SELECT', 1) redis.call('RPUSH', 'key0:', 'new') "
            + "return redis.call('MOVE', 'key0:', 0) .. redis.call('COPY', 'key0:', 'key1:', 'DB', 0, 'REPLACE')";

        Assert.Contains("01", _log.Do("EVAL", Script, "0"));

        Assert.Equal(0, _disk.Values.Reads);
        Assert.Equal("1", _log.Do("LLEN", "key1:"));
    }

    private static string[] ForAllKeys(string command, int count = Keys) =>
        [.. Enumerable.Range(0, count).Select(key => command.Replace("#", $"key{key}:"))];

    private void Fill(string command, int count = Keys)
    {
        foreach (var line in ForAllKeys(command, count)) _log.Do(line.Replace("LONG", new string('v', 100_000)).Split(' '));
        _log.Disk = _disk;
    }

    private MemoryUse Limit(long dataMax, EvictionPolicy policy) => Limit(dataMax, policy, new HeapLimit(MemoryMax, CommandBytes));

    private MemoryUse Limit(long dataMax, EvictionPolicy policy, HeapLimit heap)
    {
        var limits = new MemoryLimits(new ServerLimits(heap.DataBytes, 0, 0, heap, dataMax), policy, 0, 0, 0);
        Assert.Equal("OK", _log.RunInternal(writer => SetMemoryLimits.Write(writer, limits)));
        return new MemoryUse(_log.State, limits);
    }
}
