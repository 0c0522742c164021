using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>Rule R38: what does not change a cold value neither reads it nor has it written again.</summary>
public sealed class ExpiryChangeTests
{
    private const int MiB = 1 << 20;

    private readonly TestLog _resident = TestLog.AtLevel(FeatureLevel.Current);
    private readonly TestLog _cold = TestLog.AtLevel(FeatureLevel.Current);
    private readonly ColdDisk _disk = new();

    public ExpiryChangeTests()
    {
        _cold.Disk = _disk;
        var heap = new HeapTable(432 * MiB, 304 * MiB).Limit;
        var servers = ServerLimits.Of(heap.DataBytes, lowestMax: 0, heap, dataMax: 1L << 40);
        foreach (var log in (TestLog[])[_resident, _cold])
            log.RunInternal(writer => SetMemoryLimits.Write(writer, new MemoryLimits(servers, EvictionPolicy.NoEviction, 0, 0, 0)));
    }

    [Theory]
    [InlineData("SET key LONG", 2_000)]
    [InlineData("SET key LONG", 200_000)]
    [InlineData("HSET key field LONG", 300)]
    [InlineData("ZADD key 1 a 2 LONG", 2_000)]
    [InlineData("XADD key * field LONG", 470_000)]
    [InlineData("JSON.SET key $ \"LONG\"", 50_000)]
    public void Expiry_of_a_cold_value_changes_without_a_read_or_a_write(string create, int length)
    {
        Run(create.Replace("LONG", new string('v', length)).Split(' '));
        var address = Stub.Address;

        Run("EXPIRE", "key", "100");
        Run("PEXPIREAT", "key", "9000000000000", "GT");
        Run("TOUCH", "key");
        Run("PERSIST", "key");
        Run("EVAL", "return redis.call('EXPIRE', 'key', 500)", "0");

        Assert.Equal((0, address), (_disk.Values.Reads, Stub.Address));
        Assert.Equal("500", Run("TTL", "key"));
        Run("DUMP", "key");
    }

    [Fact]
    public void Short_string_is_read_only_for_an_expiry_that_could_make_it_a_lock()
    {
        Run("SET", "key", $"1 akkakv-lock:{new string('0', 32)} {new string('o', 300)}");

        Run("EXPIRE", "key", "100");
        var reads = _disk.Values.Reads;
        Run("EXPIRE", "key", "200");

        Assert.Equal((1, 1, true), (reads, _disk.Values.Reads, Stub.IsLock));
        Run("PERSIST", "key");
        Assert.False(Stub.IsLock);
    }

    [Theory]
    [InlineData(SizeClass.BlockBytesMax)]
    [InlineData(DataFileFormat.SeparateBytesMax - 150)]
    public void Expiry_that_changes_how_a_string_is_stored_gives_the_same_sizes(int limit)
    {
        for (var length = limit - 56; length <= limit + 56; length += 8)
        {
            Run("SETRANGE", "key", $"{length}", "x");
            Run("EXPIRE", "key", "100");
            Run("PERSIST", "key");
        }
    }

    [Fact]
    public void Value_that_an_entry_has_loaded_gets_the_expiry_of_its_later_commands()
    {
        Run("SET", "key", new string('v', 2_000));

        Run(writer => writer.Transaction([], "STRLEN key", "EXPIRE key 100", "APPEND key x", "TTL key"));

        Assert.Equal(("100", "2001", 1), (Run("TTL", "key"), Run("STRLEN", "key"), _disk.Values.Rewrites));
    }

    [Fact]
    public void Values_count_as_loaded_after_their_expiry_has_changed()
    {
        const string Script = "for _, name in ipairs{'EXPIRE', 'APPEND'} do for i = 1, 40 do redis.call(name, 'key' .. i, 100) end end";
        for (var key = 1; key <= 40; key++) Run("SETRANGE", $"key{key}", $"{2 * MiB}", "x");

        Assert.StartsWith("-OOM", Run("EVAL", Script, "0"));
    }

    [Fact]
    public void Rollback_leaves_keys_where_they_were()
    {
        const string Script = "for i = 1, 20 do redis.call(i % 2 == 0 and 'DEL' or 'PERSIST', 'key' .. i) end string.rep('x', 2^29)";
        for (var key = 1; key <= 20; key++) Run("SET", $"key{key}", new string('v', 5_000), "EX", "100");

        Assert.StartsWith("-", Run("EVAL", Script, "0"));

        // A checkpoint reads each dirty stub to write it again.
        Assert.Equal((0, 20, "100"), (_disk.Values.Reads, _cold.State.Count, Run("TTL", "key1")));
    }

    [Fact]
    public void Small_keys_in_the_same_file_cost_no_memory_for_a_new_expiry()
    {
        const string Script = "for i = 1, 10000 do redis.call('SET', i, i % 100 == 0 and ARGV[1] or 'v', 'EX', 100) end";
        Run("EVAL", Script, "0", new string('v', 1_000));

        Run("EVAL", "for i = 100, 10000, 100 do redis.call('EXPIRE', i, 200) end", "0");

        Assert.InRange(_cold.State.Tiers.OverrideBytes, 100 * 16, 100 * 64);
    }

    [Fact]
    public void Checkpoint_keeps_the_expiry_of_its_own_time_and_its_copy_is_counted()
    {
        Run("SET", "key", new string('v', 2_000));
        Run("EXPIRE", "key", "100");
        var (state, expiry, bytes) = (_cold.State, Stub.ExpireAt, _cold.State.Tiers.OverrideBytes);
        var limits = new CleaningLimits(FileBytesMax: MiB, CopiedBytesMax: 0, IsSpaceLow: false);
        var (view, tables) = state.OpenCheckpoint(new CleaningPlan(state, limits, static _ => true));
        var kept = tables.SelectMany(table => table.KeptFiles).Single(file => file.Overrides is not null);
        _cold.Disk = null;

        _cold.RunEvenIfLarge(writer => writer.Add("EXPIRE", "key", "200"), 1L << 32, 128 * MiB);

        Assert.Equal((expiry, true), (kept.Overrides![0].ExpireAt, Stub.ExpireAt > expiry));
        Assert.InRange(state.Tiers.OverrideBytes, bytes + 16, 2 * bytes);
        using (view) tables.ForEach(table => table.End(isDurable: false));
        Assert.Equal(bytes, state.Tiers.OverrideBytes);
    }

    private ColdItem Stub => Assert.IsType<ColdItem>(_cold.State.Peek("key"u8, 0, ItemAccess.View));

    private string Run(params string[] command) => Run(writer => writer.Add(command));

    private string Run(Action<OperationWriter> write)
    {
        var reply = _cold.RunEvenIfLarge(write, 1L << 32, 128 * MiB);
        Assert.Equal(_resident.RunEvenIfLarge(write, 1L << 32, 128 * MiB), reply);
        Assert.Equal(FiguresOf(_resident.State), FiguresOf(_cold.State));
        return reply;

        static object FiguresOf(KeyValueState state) =>
            (state.Checksum, state.WorkDone, state.StoredBytes, state.Tiers.OffloadableBytes, state.LockBytes);
    }
}
