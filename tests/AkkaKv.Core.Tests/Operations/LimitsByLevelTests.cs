using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests that level 4 replaces the fixed limits with settings, and that level 3 keeps them as they were released.</summary>
[Trait("Speed", "Slow")]
public sealed class LimitsByLevelTests
{
    private const int MiB = 1024 * 1024;

    private static readonly LargeCommandLimits Default = new(LargeCommandLimits.WorkOf(TimeSpan.FromSeconds(5)), 256 * MiB);

    /// <summary>About 600 KB, with more constants than an instruction can address directly.</summary>
    private static readonly string LongBody =
        $"local t = {{{string.Join(',', Enumerable.Range(1, 100_000))}}} return #t + t[100000] + 0.5 * 2";

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.V4);

    [Theory]
    [InlineData("EVAL # 0", 262_145, "ERR a script cannot have more than 262144 bytes")]
    [InlineData("SCRIPT LOAD #", 262_145, "ERR a script cannot have more than 262144 bytes")]
    [InlineData("FUNCTION LOAD #", 262_145, "ERR a script cannot have more than 262144 bytes")]
    [InlineData("KEYS #", 1025, "ERR pattern is longer than the 1024 bytes allowed")]
    [InlineData("SCAN 0 MATCH #", 1025, "ERR pattern is longer than the 1024 bytes allowed")]
    [InlineData("HSCAN h 0 MATCH #", 1025, "ERR pattern is longer than the 1024 bytes allowed")]
    [InlineData("FUNCTION LIST LIBRARYNAME #", 1025, "ERR pattern is longer than the 1024 bytes allowed")]
    public void A_long_argument_is_valid_only_from_level_4(string command, int length, string released)
    {
        var tokens = command.Replace("#", new string('x', length), StringComparison.Ordinal).Split(' ');
        Assert.Equal(released, TestCommands.ValidateAt(FeatureLevel.V3, tokens));
        Assert.Null(TestCommands.ValidateAt(FeatureLevel.V4, tokens));
    }

    [Theory]
    [InlineData("BLPOP", "")]
    [InlineData("XREAD BLOCK 0 STREAMS", " 0")]
    public void A_blocking_command_with_many_keys_is_valid_only_from_level_4(string command, string suffix)
    {
        var tokens = (command + string.Concat(Enumerable.Repeat(" 0", 40_001)) + suffix).Split(' ');
        Assert.Equal("ERR more than the 32768 arguments allowed here: others would have to wait", TestCommands.ValidateAt(3, tokens));
        Assert.Null(TestCommands.ValidateAt(FeatureLevel.V4, tokens));
    }

    [Fact]
    public void More_than_a_million_arguments_enter_the_log_only_from_level_4()
    {
        var push = new OperationWriter();
        push.Add(["RPUSH", "l", .. Enumerable.Repeat("a", 1_100_000)]);
        var bytes = push.Written;
        Assert.True(new OperationReader().TryRead(ref bytes, out var command));
        var transaction = new OperationWriter();
        Transaction.Begin(transaction, push, watched: 0);
        bytes = transaction.Written;
        Assert.True(new OperationReader().TryRead(ref bytes, out var outer));

        Assert.False(RequestCodec.IsLoggable(command, isInternal: false, Features.V3));
        Assert.False(RequestCodec.IsLoggable(outer, isInternal: false, Features.V3));
        Assert.True(RequestCodec.IsLoggable(outer, isInternal: false, Features.V4));
        Assert.Equal("[1100000]", RunLarge(_log, Default, writer => Transaction.Begin(writer, push, watched: 0)));
    }

    [Fact]
    public void A_long_script_runs_as_a_large_command_whether_or_not_it_is_compiled()
    {
        Assert.Equal(TestLog.TooLarge, _log.Do("SCRIPT", "LOAD", LongBody));
        var sha = RunLarge(Default, "SCRIPT", "LOAD", LongBody).Trim('"');
        Assert.Equal("200001", RunLarge(Default, "EVALSHA", sha, "0"));
        Assert.Equal(TestLog.TooLarge, _log.Do("EVALSHA", sha, "0"));
        Assert.Equal("-" + LargeCommandBudget.MemoryError, RunLarge(Default with { MemoryBytes = 64 * MiB }, "EVALSHA", sha, "0"));
    }

    [Fact]
    public void The_longest_script_replaces_all_cached_ones()
    {
        var longest = "return 1 --".PadRight(Features.V4.ScriptBytesMax);
        _log.Do("EVAL", "return 2", "0");
        Assert.Equal("1", RunLarge(Default with { MemoryBytes = Limits.CommandMemoryBytesMax }, "EVAL", longest, "0"));
        Assert.Equal(1, _log.State.ScriptsKept.Scripts);
        Assert.Equal(LargeCommandBudget.MemoryError, TestCommands.Validate("EVAL", longest + " ", "0"));
    }

    [Theory]
    [InlineData(FeatureLevel.V3, Limits.ScriptsMax)]
    [InlineData(FeatureLevel.V4, Limits.ScriptsMax + 1)]
    public void The_number_of_loaded_scripts_is_limited_only_below_level_4(int level, int stored)
    {
        var log = TestLog.AtLevel(level);
        for (var i = 0; i <= Limits.ScriptsMax; i++) log.Do("SCRIPT", "LOAD", $"return {i}");
        Assert.Equal(stored, log.State.ScriptsKept.Scripts);
    }

    [Fact]
    public void A_long_pattern_matches_within_the_time_limit()
    {
        var member = new string('a', 20_000);
        _log.Do("SADD", "s", member);
        Assert.Equal($"[0, [{member}]]", _log.Do("SSCAN", "s", "0", "MATCH", member[..5000] + "*"));
        Assert.Equal("-" + LargeCommandBudget.TimeError, RunLarge(Default, "SSCAN", "s", "0", "MATCH", "*" + new string('a', 100_000)));
    }

    /// <summary>With a twenty-fifth of the default limits, so that a million entries correspond to 40,000.</summary>
    [Theory]
    [InlineData(FeatureLevel.V3, 40_000)]
    [InlineData(FeatureLevel.V4, 90_000)]
    public void A_consumer_gets_as_many_entries_as_the_limits_allow(int level, int delivered)
    {
        var (log, limits) = (TestLog.AtLevel(level), new LargeCommandLimits(Default.WorkBytes / 25, Limits.CommandMemoryBytesMax / 25));
        log.Do("XGROUP", "CREATE", "s", "g", "0", "MKSTREAM");
        RunLarge(log, Default, static writer => writer.Transaction([], [.. Enumerable.Range(1, 100_000).Select(id => $"XADD s {id} f v")]));

        Assert.Equal(delivered, EntriesOf("XREADGROUP GROUP g a COUNT 90000 STREAMS s >"));
        Assert.Equal(delivered, EntriesOf("XAUTOCLAIM s g b 0 0 COUNT 90000"));
        Assert.Equal($"[{delivered}, 1-0, {delivered}-0, [[b, {delivered}]]]", log.Do("XPENDING", "s", "g"));

        int EntriesOf(string command) => RunLarge(log, limits, writer => writer.Add(command.Split(' '))).AsSpan().Count("[f, v]");
    }

    /// <summary>Empty fields have the longest reply for their stored size.</summary>
    [Theory]
    [InlineData(1, 16, 5000)]
    [InlineData(500, 16, 5000)]
    [InlineData(1, 256, 50)]
    public void A_backlog_beyond_either_limit_is_delivered_in_parts(int fields, int memoryMiB, int milliseconds)
    {
        var (count, pairs) = (fields == 1 ? 50_000 : 3_000, new string(' ', 2 * fields).Split(' ')[1..]);
        _log.Do("XGROUP", "CREATE", "s", "g", "0", "MKSTREAM");
        for (var id = 1; id <= count; id++) _log.Do(["XADD", "s", $"{id}", .. pairs]);
        var limits = new LargeCommandLimits(LargeCommandLimits.WorkOf(TimeSpan.FromMilliseconds(milliseconds)), memoryMiB * MiB);

        var reply = RunLarge(limits, "XREADGROUP", "GROUP", "g", "a", "STREAMS", "s", ">");
        Assert.InRange(reply.AsSpan().Count("-0, "), count / 10, count - 1);
    }

    /// <summary>At the prices of level 5, each of these takes at least twice as long as its steps stand for.</summary>
    [Theory]
    [InlineData(8, "a:find('.-b')")]
    [InlineData(9000, "a:find('^[%d%s%a]*')")]
    [InlineData(3000, "a:find('%f[b]')")]
    [InlineData(30, "a:find('%bab')")]
    [InlineData(50_000, "(''):find(set)")]
    [InlineData(20_000, "ab:find('ababababababaaab', 1, true)")]
    [InlineData(3000, "a:gsub('', '')")]
    public void Pattern_matching_is_priced_by_its_time_from_level_6(int rounds, string call)
    {
        var script = $"local a, ab = ('a'):rep(999), ('ab'):rep(500) local set = '[' .. a .. ']' for i = 1, {rounds} do {call} end";

        Assert.Equal("nil", TestLog.AtLevel(FeatureLevel.V5).Do("EVAL", script, "0"));
        Assert.Equal(TestLog.TooLarge, TestLog.AtLevel(FeatureLevel.V6).Do("EVAL", script, "0"));
    }

    [Fact]
    public void A_compressed_string_above_64_MiB_is_restored_from_level_6()
    {
        const int Runs = 255_000, Length = 1 + (264 * Runs);
        byte[] compressed = [0, 7, .. Enumerable.Repeat<byte[]>([0xE0, 255, 0], Runs).SelectMany(static run => run)];
        byte[] value = [0, 0xC3, .. LengthOf(compressed.Length), .. LengthOf(Length), .. compressed, 9, 0];
        string[] restore = ["RESTORE", "k", "0", TestLog.Text([.. value, .. BitConverter.GetBytes(Crc64.Compute(value))])];
        var log = TestLog.AtLevel(FeatureLevel.V6);

        Assert.Equal("ERR Bad data format", TestCommands.ValidateAt(FeatureLevel.V5, restore));
        Assert.Null(TestCommands.ValidateAt(FeatureLevel.V6, restore));
        var request = new OwnedRequest("restore", [.. restore[1..].Select(TestLog.Bytes)]);
        void Write(OperationWriter writer) => writer.Write(OperationTable.Named("restore"), request.Arguments, 128 * MiB);
        Assert.Equal((TestLog.TooLarge, "OK", $"{Length}"), (log.Run(Write), RunLarge(log, Default, Write), log.Do("STRLEN", "k")));

        static byte[] LengthOf(int length) => [0x80, .. BitConverter.GetBytes(length).AsEnumerable().Reverse()];
    }

    private string RunLarge(LargeCommandLimits limits, params string[] command) => RunLarge(_log, limits, writer => writer.Add(command));

    private static string RunLarge(TestLog log, LargeCommandLimits limits, Action<OperationWriter> write) => log.Run(writer =>
    {
        LargeCommand.Write(writer, limits);
        write(writer);
    });
}
