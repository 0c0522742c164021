using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Tests.State;
using static AkkaKv.Core.Tests.Operations.DumpTests;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

[Trait("Speed", "Slow")]
public sealed class StreamDumpTests
{
    /// <summary>Five entries, one of them deleted. All Redis versions encode them identically.</summary>
    private const string Entries =
        "011000000000000003e800000000000000014069690000002600040101010201816602816702000102010001000101018374776f040501030100"
        + "010101c12c028001050100010501dfff020101856f746865720681780206010201c3e8020601dffb02f27011010405010001c7d002dfff020101"
        + "8161028162020601ff";

    /// <summary>The same stream with two consumer groups, keyed by the Redis version that dumped it.</summary>
    private static readonly Dictionary<int, string> Dumps = new()
    {
        [5] = "0f" + Entries
            + "044bb8000202673147d0070200000000000003ed00000000000000001a010598a20100000100000000000007d000000000000000072c010598a2"
            + "010000010303616e6e1a010598a20100000100000000000003ed000000000000000003626f622c010598a20100000100000000000007d0000000"
            + "00000000070469646c650b010598a20100000002673243ed000000",
        [7] = "13" + Entries
            + "044bb80043e80143e802050202673147d00781ffffffffffffffff0200000000000003ed00000000000000001a010598a2010000010000000000"
            + "0007d000000000000000072c010598a2010000010303616e6e1a010598a20100000100000000000003ed000000000000000003626f622c010598"
            + "a20100000100000000000007d000000000000000070469646c650b010598a20100000002673243ed0081ffffffffffffffff0000",
        [8] = "15" + Entries
            + "044bb80043e80143e802050202673147d00781ffffffffffffffff0200000000000003ed00000000000000001a010598a2010000010000000000"
            + "0007d000000000000000072c010598a2010000010303616e6e1a010598a201000032fd0498a20100000100000000000003ed0000000000000000"
            + "03626f622c010598a201000044fd0498a20100000100000000000007d000000000000000070469646c650b010598a201000023fd0498a2010000"
            + "0002673243ed0081ffffffffffffffff0000",
    };

    private readonly TestLog _log = new() { Timestamp = 1_797_846_795_000 };

    [Fact]
    public void An_overflowed_stream_is_restored_from_level_6_and_refused_as_released_below()
    {
        var (before, after) = (AtLevel(FeatureLevel.V5), AtLevel(FeatureLevel.V6));
        after.Do("XADD", "k", "1-1", "f", "v");
        after.Do("XSETID", "k", "1-1", "ENTRIESADDED", $"{long.MaxValue}");
        after.Do("XGROUP", "CREATE", "k", "g", "0", "ENTRIESREAD", "7");
        after.Do("XADD", "k", "1-2", "f", "v");
        var dump = after.Do("DUMP", "k")[1..^1];
        before.Do("SET", "copy", "1");

        Assert.Equal("ERR Bad data format", TestCommands.ValidateAt(FeatureLevel.V5, "RESTORE", "copy", "0", dump));
        Assert.Equal("-ERR Bad data format", before.Do("RESTORE", "copy", "0", dump));
        Assert.Equal("OK", after.Do("RESTORE", "copy", "0", dump));
        Assert.Equal(after.Do("XINFO", "GROUPS", "k"), after.Do("XINFO", "GROUPS", "copy"));
    }

    [Theory]
    [InlineData(5, "3 2", 0)]
    [InlineData(7, "nil nil", 0)]
    [InlineData(8, "nil nil", 1000)]
    public void Streams_of_Redis_are_restored(int version, string read, int offset)
    {
        Assert.Equal("OK", _log.Do("RESTORE", "k", "0", WithChecksum(Text(Convert.FromHexString(Dumps[version])), 11)));
        var (first, second) = (read.Split(' ')[0], read.Split(' ')[1]);
        Transcript.Verify(_log, $"""
            XRANGE k - + = [[1000-1, [f, 1, g, two]], [1005-0, [other, x]], [2000-7, [f, -5, g, 70000]], [3000-0, [a, b]]]
            XPENDING k g1 = [2, 1005-0, 2000-7, [[ann, 1], [bob, 1]]]
            XPENDING k g1 - + 9 bob = [[2000-7, bob, 460, 1]]
            """);
        Transcript.Verify(_log, "XINFO GROUPS k = "
            + $"[[name, g1, consumers, 3, pending, 2, last-delivered-id, 2000-7, entries-read, {first}, lag, 1], "
            + $"[name, g2, consumers, 0, pending, 0, last-delivered-id, 1005-0, entries-read, {second}, lag, 2]]");
        Transcript.Verify(_log, "XINFO CONSUMERS k g1 = "
            + $"[[name, ann, pending, 1, idle, 478, inactive, {478 + offset}], "
            + $"[name, bob, pending, 1, idle, 460, inactive, {460 + offset}], "
            + $"[name, idle, pending, 0, idle, 493, inactive, {493 + offset}]]");
    }

    [Fact]
    public void Stream_round_trips()
    {
        for (var i = 1; i <= 250; i++)
        {
            var name = i % 50 == 0 ? "other" : "text";
            _log.Do("XADD", "k", $"{i * i * 100_000L}-{i % 3}", "name", $"{i}", name, new string('x', i * i / 10));
        }

        _log.Do("XADD", "k", "18446744073709551615-18446744073709551614", "", "", "5", "-129");
        Transcript.Verify(_log, """
            XDEL k 400000-2 = 1
            XGROUP CREATE k a 0 = OK
            XGROUP CREATE k b 18446744073709551615-3 = OK
            """);
        foreach (var consumer in new[] { "one", "two", "three", "four" })
        {
            _log.Timestamp += 100;
            _log.Do("XREADGROUP", "GROUP", "a", consumer, "COUNT", "50", "STREAMS", "k", ">");
        }

        _log.Do("XTRIM", "k", "MAXLEN", "230");
        AssertIsRestored();
        _log.Do("XTRIM", "k", "MAXLEN", "0");
        AssertIsRestored();
    }

    /// <summary>The corrupted payloads have valid checksums. None of them may crash a server.</summary>
    [HeavyFact]
    public void Corrupted_payloads_are_rejected_or_restored()
    {
        var random = new TestRandom(7);
        var restored = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var bytes = Convert.FromHexString(Dumps[(int)random.Pick(5, 7, 8)]);
            for (var flips = 1 + random.Below(3); flips > 0; flips--) bytes[random.Below(bytes.Length)] = (byte)random.Next();
            var dump = WithChecksum(Text(bytes), 11);
            if (TestCommands.Validate("RESTORE", "k", "0", dump, "REPLACE") is not null) continue;
            if (_log.Do("RESTORE", "k", "0", dump, "REPLACE") != "OK") continue;
            restored++;
            _log.Do("XINFO", "STREAM", "k", "FULL", "COUNT", "0");
            _log.Do("XREADGROUP", "GROUP", "g1", "ann", "STREAMS", "k", "0");
        }

        Assert.InRange(restored, 1_000, 19_000);
    }

    [Theory]
    [InlineData(FeatureLevel.V7, "x\0\u00FF\u00FF")]
    [InlineData(FeatureLevel.V8, "x\u007F\u00FF")]
    public void String_at_a_boundary_of_the_back_length_is_dumped_as_by_Redis_8_from_level_8(int level, string end)
    {
        var (log, value) = (AtLevel(level), new string('x', 16_378));
        log.Do("XADD", "k", "1-1", "f", value);

        var dump = log.Do("DUMP", "k")[1..^1];

        Assert.Contains(end, dump, StringComparison.Ordinal);
        Assert.Equal("OK", log.Do("RESTORE", "copy", "0", dump));
        Assert.Equal(log.Do("XRANGE", "k", "-", "+"), log.Do("XRANGE", "copy", "-", "+"));
    }

    /// <summary>A dump stores field names once, but they count toward the limit for every entry that uses them.</summary>
    [Theory]
    [InlineData(50, null)]
    [InlineData(70, "ERR too much work")]
    public void Shared_field_names_count_toward_the_work_limit(int entries, string? error)
    {
        var pack = new ListPackWriter();
        foreach (var number in new[] { entries, 0, 1 }) pack.WriteNumber(number);
        pack.WriteString(new byte[1_000_000]);
        pack.WriteNumber(0);
        for (var i = 1; i <= entries; i++)
        {
            foreach (var number in new[] { 2, i, 0, 7, 4 }) pack.WriteNumber(number);
        }

        var dump = new DumpWriter();
        dump.WriteType(DumpType.Stream);
        dump.WriteNumber(1);
        dump.WriteString(new byte[16]);
        dump.WriteString(pack.Complete());
        foreach (var number in new[] { entries, entries, 0, 1, 0, 0, 0, entries, 0 }) dump.WriteNumber(number);
        var found = TestCommands.ValidateAt(FeatureLevel.V2, "RESTORE", "k", "0", Text(dump.Complete(10)));
        Assert.Equal(error, found?[..(error?.Length ?? 0)]);
    }

    /// <summary>Each consumer takes only a few bytes in the dump, but microseconds to restore.</summary>
    [Fact]
    public void Too_many_consumers_are_refused_before_they_are_logged()
    {
        var dump = new DumpWriter();
        dump.WriteType(DumpType.Stream);
        foreach (var number in new[] { 0, 0, 0, 0, 0, 0, 0, 0, 0, 1 }) dump.WriteNumber(number);
        dump.WriteString("group"u8);
        foreach (var number in new[] { 0, 0, 0, 0, 100_000 }) dump.WriteNumber(number);
        for (var i = 0; i < 100_000; i++)
        {
            dump.WriteString(Bytes($"{i}"));
            dump.WriteInt64(0);
            dump.WriteNumber(0);
        }

        var error = TestCommands.ValidateAt(FeatureLevel.V2, "RESTORE", "k", "0", Text(dump.Complete(10)));
        Assert.StartsWith("ERR too much work", error, StringComparison.Ordinal);
    }

    private void AssertIsRestored()
    {
        Assert.Equal("OK", _log.Do("RESTORE", "copy", "0", _log.Do("DUMP", "k")[1..^1], "REPLACE"));
        Assert.Equal(_log.Do("XINFO", "STREAM", "k", "FULL", "COUNT", "0"), _log.Do("XINFO", "STREAM", "copy", "FULL", "COUNT", "0"));
    }
}
