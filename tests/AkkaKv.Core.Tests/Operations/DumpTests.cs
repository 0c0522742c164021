using System.Buffers.Binary;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

public sealed class DumpTests
{
    private const string BadPayload = "ERR DUMP payload version or checksum are wrong";
    private const string BadFormat = "ERR Bad data format";
    private const string CountedNames = "\u0002\u0001a\u00C0\u0005";
    private const string PackedNames = "\u000C\u000C\0\0\0\u0002\0\u0081a\u0002\u0005\u0001\u00FF";
    private const string PackedValues = "\u000E\u000E\0\0\0\u0003\0\u0009\u0001\u0081x\u0002\u0007\u0001\u00FF";

    private readonly TestLog _log = new();

    /// <summary>The example in Redis's documentation, as dumped by Redis 2.6 and Redis 7.</summary>
    [Theory]
    [InlineData("\0\u00C0\n\u0006\0\u00F8r?\u00C5\u00FB\u00FB_(")]
    [InlineData("\0\u00C0\n\n\0n\u009FWE\u000E\u00AEc\u00BB")]
    public void Redis_dump_is_restored(string dump)
    {
        Assert.Equal("OK", _log.Do("RESTORE", "k", "0", dump));
        Assert.Equal("10", _log.Get("k"));
        Assert.Equal("\"\0\u00C0\n\u0006\0\u00F8r?\u00C5\u00FB\u00FB_(\"", _log.Do("DUMP", "k"));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("-128", 0)]
    [InlineData("128", 0)]
    [InlineData("-32769", 0)]
    [InlineData("2147483648", 0)]
    [InlineData("007", 0)]
    [InlineData("text", 63)]
    [InlineData("text", 64)]
    [InlineData("text", 16_383)]
    [InlineData("text", 16_384)]
    public void String_round_trips(string value, int length)
    {
        value = value.PadRight(length, '.');
        _log.Do("SET", "k", value);
        Assert.Equal("OK", _log.Do("RESTORE", "copy", "0", _log.Do("DUMP", "k")[1..^1]));
        Assert.Equal(value, _log.Get("copy"));
    }

    /// <summary>The names are packed (0) or counted (1). The values are packed after an id (29), or are strings (31).</summary>
    [Theory]
    [InlineData($"\u001D\0{PackedNames}{PackedValues}", true)]
    [InlineData($"\u001D\u0001{CountedNames}{PackedValues}", true)]
    [InlineData($"\u001F\0{PackedNames}\u0001x\u00C0\u0007", true)]
    [InlineData($"\u001F\u0001{CountedNames}\u0001x\u00C0\u0007", true)]
    [InlineData($"\u001F\u0002{CountedNames}\u0001x\u00C0\u0007", false)]
    [InlineData($"\u001F\u0001{CountedNames}\u0001x\u0001y\u0001z", false)]
    [InlineData($"\u001D\u0001\u0001\u0001a{PackedValues}", false)]
    [InlineData("\u001F\u0001\u0002\u0001a\u0001a\u0001x\u0001y", false)]
    [InlineData("\u001F\u0001\0", false)]
    public void Compact_hash_of_Redis_8_10_is_restored_from_level_8(string content, bool isValid)
    {
        var log = AtLevel(FeatureLevel.V8);
        for (var length = 1; isValid && length < content.Length; length++) Assert.Equal(BadFormat, RestoreIn(log, content[..length]));
        Assert.Equal(BadFormat, RestoreIn(AtLevel(FeatureLevel.V7), content));

        Assert.Equal(isValid ? "OK" : BadFormat, RestoreIn(log, content));

        Assert.Equal(isValid ? "[x, 7]" : "[nil, nil]", log.Do("HMGET", "k", "a", "5"));

        static string RestoreIn(TestLog log, string content)
        {
            string[] command = ["RESTORE", "k", "0", WithChecksum(content, version: 15)];
            return TestCommands.ValidateAt(log.State.Level, command) ?? log.Do(command).TrimStart('-');
        }
    }

    [Theory]
    [InlineData(long.MaxValue, 1000, DumpedElements.BadFormat)]
    [InlineData(3999, 0, LegacyErrors.TooMuchWork)]
    public void Names_of_a_compact_hash_are_paid_for_even_if_it_has_no_values(long workMax, long work, string error)
    {
        var limits = DumpLimits.Import with { WorkMax = workMax, Meter = new DumpMeter() };
        byte[] names = [1, 0x43, 0xE8, .. new byte[1000]];

        Assert.Equal(error, new DumpedElements(DumpType.NamesAndValues, ItemType.Hash, names, limits).Check());

        Assert.InRange(limits.Meter.Work, work, work + 4);
    }

    [Theory]
    [InlineData("\t@\u00B3\u0001aa\u00E0\u00A6\0\u0001aa", 179, "a")]
    [InlineData("\u0007\u0012\u0002abc\u00E0\u0006\u0002", 18, "abc")]
    public void Compressed_string_is_decompressed(string packed, int length, string repeated)
    {
        Assert.Equal("OK", Restore("\0\u00C3" + packed));
        Assert.Equal(string.Concat(Enumerable.Repeat(repeated, length / repeated.Length)), _log.Get("k"));
    }

    /// <summary>Covers the encodings of Redis 7.0 and other versions, and the older encodings that all of them still read.</summary>
    [Theory]
    [InlineData(
        "120102c3404a408b1f8b0000000f0081610200017f01c08002dfff02d00002cfff02f1ffef03f1ff7f0b03f2ff7fff04f2ffff7f04f3200401ff0520"
            + "0503ff7f05f44005200304ff09e04678e03c000148ff",
        10,
        "LRANGE k 0 -2 = [a, 0, 127, 128, -1, -4096, 4095, -4097, 32767, -32769, 8388607, -8388609, 2147483647, -2147483649]")]
    [InlineData(
        "1203020a0a0000000100816102ff01c3123c0a3031323334353637383930e02609013839020a0a0000000100816202ff",
        10,
        "LRANGE k 0 -1 = [a, 012345678901234567890123456789012345678901234567890123456789, b]")]
    [InlineData("10121200000004008166020101816702817602ff", 10, "HGETALL k = ~[f, 1, g, v]")]
    [InlineData("0b0e0200000003000000feff01002c01", 10, "SMEMBERS k = ~[1, 300, -2]")]
    [InlineData("0b200800000003000000feffffffffffffff0100000000000000005ed0b200000000", 10, "SMEMBERS k = ~[1, -2, 3000000000]")]
    [InlineData("04010166c3094064017878e05700017878", 10, "HSTRLEN k f = 100")]
    [InlineData("02020161c005", 6, "SMEMBERS k = ~[a, 5]")]
    [InlineData("01020161c005", 6, "LRANGE k 0 -1 = [a, 5]")]
    [InlineData(
        "0a404646000000420000000e0000016103f102fd02fe0d03feff03fe8003c0800004c0008004f000800005f000008005d00000800006d00000008006"
            + "e000000000000000800a017aff",
        6,
        "LRANGE k 0 -1 = [a, 0, 12, 13, -1, -128, 128, -32768, 32768, -8388608, 8388608, -2147483648, -9223372036854775808, z]")]
    [InlineData("0e0210100000000d000000020000016103f6ff0e0e0000000a0000000100000162ff", 7, "LRANGE k 0 -1 = [a, 5, b]")]
    [InlineData("0d161600000012000000040000016603f2020167030176ff", 6, "HGETALL k = ~[f, 1, g, v]")]
    [InlineData("140c0c00000002008161020501ff", 11, "SMEMBERS k = ~[a, 5]")]
    [InlineData(
        "050301610000000000000840016200000000000004c0c005000000000000f07f", 8, "ZRANGE k 0 -1 WITHSCORES = [[b, -2.5], [a, 3], [5, inf]]")]
    [InlineData("0303016101330162042d322e350163fe", 6, "ZRANGE k 0 -1 WITHSCORES = [[b, -2.5], [a, 3], [c, inf]]")]
    [InlineData(
        "0c21210000001b000000060000016203042d322e3506016103f40201630303696e66ff",
        6,
        "ZRANGE k 0 -1 WITHSCORES = [[b, -2.5], [a, 3], [c, inf]]")]
    [InlineData("1834440f0000000000030001610131010162013241f501630133", 12, "HPTTL k FIELDS 3 a b c = [-1, 500, 1000]")]
    [InlineData(
        "1934440f000000000027270000000900816202813202f334440f0005816302813302f328460f00058161028131020001ff",
        12,
        "HPTTL k FIELDS 3 a b c = [-1, 500, 1000]")]
    [InlineData(
        "160301610131ffffffffffffffff0162013234440f00000000000163013328460f0000000000",
        80,
        "HPTTL k FIELDS 3 a b c = [-1, 500, 1000]")]
    public void Collections_of_Redis_are_restored(string content, byte version, string reply)
    {
        Assert.Equal("OK", _log.Do("RESTORE", "k", "0", WithChecksum(Text(Convert.FromHexString(content)), version)));
        Transcript.Verify(_log, reply);
    }

    [Theory]
    [InlineData("RPUSH", "a", "12", "", "-5", "a", "3000000000")]
    [InlineData("SADD", "a", "12", "", "-5", "3000000000")]
    [InlineData("ZADD", "1", "a", "-1.5", "12", "inf", "", "0.1", "b", "1e300", "c")]
    [InlineData("HSET", "a", "1", "b", "", "", "x", "-300", "5")]
    public void Collection_round_trips(string command, params string[] elements)
    {
        _log.Do([command, "k", .. elements]);
        if (command == "HSET") _log.Do("HPEXPIRE", "k", "500", "FIELDS", "1", "a");
        Assert.Equal("OK", _log.Do("RESTORE", "copy", "900", _log.Do("DUMP", "k")[1..^1]));
        var (one, other) = ((CollectionItem)_log.State.Find("k"u8)!, (CollectionItem)_log.State.Find("copy"u8)!);
        Assert.Equal(Elements(one.Elements), Elements(other.Elements));
        Assert.Equal(Elements(one.Times?.Times.Order ?? default), Elements(other.Times?.Times.Order ?? default));
        Assert.Equal(_log.Timestamp + 900, other.ExpireAt);

        static IEnumerable<string> Elements(Tree tree)
        {
            var elements = new List<string>();
            for (var cursor = tree.First; cursor.IsFound; cursor.MoveNext()) elements.Add($"{Text(cursor.Key)}:{Text(cursor.Value)}");
            return elements;
        }
    }

    [Fact]
    public void Expired_fields_are_neither_dumped_nor_restored()
    {
        Transcript.Verify(_log, "HSET k a 1 b 2 c 3 = 3\nHPEXPIRE k 10 FIELDS 1 a = [1]\nHPEXPIRE k 20 FIELDS 1 b = [1]");
        var before = _log.Do("DUMP", "k")[1..^1];
        _log.Timestamp += 10;
        var after = _log.Do("DUMP", "k")[1..^1];
        _log.Timestamp += 5;
        _log.Do("RESTORE", "before", "0", before);
        _log.Do("RESTORE", "after", "0", after);
        Transcript.Verify(_log, "HGETALL before = ~[b, 2, c, 3]\nHGETALL after = ~[b, 2, c, 3]\nHPTTL after FIELDS 2 b c = [5, -1]");
    }

    [Fact]
    public void Restore_options_control_expiry_and_replacement()
    {
        _log.Do("SET", "a", "v");
        var dump = _log.Do("DUMP", "a")[1..^1];
        Assert.Equal("nil", _log.Do("DUMP", "none"));
        Assert.Equal("OK", _log.Do("RESTORE", "b", "500", dump));
        Assert.Equal(_log.Timestamp + 500, _log.State.Find("b"u8)!.ExpireAt);
        Assert.Equal("-BUSYKEY Target key name already exists.", _log.Do("RESTORE", "b", "0", dump));
        Assert.Equal("OK", _log.Do("RESTORE", "b", $"{_log.Timestamp + 7}", dump, "ABSTTL", "REPLACE", "IDLETIME", "5", "FREQ", "9"));
        Assert.Equal(_log.Timestamp + 7, _log.State.Find("b"u8)!.ExpireAt);
        Assert.Equal("OK", _log.Do("RESTORE", "b", "5", dump, "ABSTTL", "REPLACE"));
        Assert.Null(_log.Get("b"));
    }

    [Theory]
    [InlineData("RESTORE k -1 x", "ERR Invalid TTL value, must be >= 0")]
    [InlineData("RESTORE k x x", "ERR value is not an integer or out of range")]
    [InlineData("RESTORE k 0 x FREQ 256", "ERR Invalid FREQ value, must be >= 0 and <= 255")]
    [InlineData("RESTORE k 0 x IDLETIME -1", "ERR Invalid IDLETIME value, must be >= 0")]
    [InlineData("RESTORE k 0 x IDLETIME", "ERR syntax error")]
    [InlineData("RESTORE k 0 x", BadPayload)]
    [InlineData("RESTORE k 0 \0\u00C0\n\u0006\0\u00F8r?\u00C5\u00FB\u00FB_)", BadPayload)]
    public void Invalid_arguments_are_rejected(string command, string error) =>
        Assert.Equal(error, TestCommands.Validate(command.Split(' ')));

    /// <summary>The checksums are valid, so only the parser can reject these payloads.</summary>
    [Theory]
    [InlineData("\u0007\u0001a")] // A module type.
    [InlineData("\0")]
    [InlineData("\0\u0002a")]
    [InlineData("\0\u0001ab")]
    [InlineData("\0\u00C1a")]
    [InlineData("\0\u0081\u00FF\u00FF\u00FF\u00FF\u00FF\u00FF\u00FF\u00FFa")]
    [InlineData("\0\u00C3\u0002\u0002\0a")] // Decompresses to one byte instead of two.
    [InlineData("\0\u00C3\u0002\u0003\u0020\0")] // A back reference to data that does not exist.
    [InlineData("\0\u00C3\u0001\u0003\u00E0")]
    [InlineData("\0\u00C3\u0002\u0080\u00FF\u00FF\u00FF\u00FF\0a")]
    public void Malformed_payloads_are_rejected_before_logging(string content) =>
        Assert.Equal(BadFormat, TestCommands.Validate("RESTORE", "k", "0", WithChecksum(content)));

    [Fact]
    public void Decompressed_size_is_limited()
    {
        var bomb = WithChecksum("\0\u00C3\u0005\u0041\u0009\0a\u00E0\u00FF\0");
        Assert.Equal("-ERR string exceeds maximum allowed size (proto-max-bulk-len)", RunWithValueLimit(264));
        Assert.Equal("OK", RunWithValueLimit(265));

        string RunWithValueLimit(int bytes) => _log.Run(writer =>
        {
            writer.Begin(TestCommands.Find("RESTORE"), 3, valueBytesMax: bytes);
            foreach (var argument in new[] { "k", "0", bomb }) writer.Add(Bytes(argument));
        });
    }

    /// <summary>The corrupted payloads have valid checksums. None of them may crash a server.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Corrupted_payloads_are_rejected_or_restored(int seed)
    {
        var random = new TestRandom((ulong)seed);
        string[] contents =
        [
            "01020161c005", "02020161c005", "040201610131016201c005",
            "0e0210100000000d000000020000016103f6ff0e0e0000000a0000000100000162ff",
            "0d161600000012000000040000016603f2020167030176ff", "0b0e0200000003000000feff01002c01", "140c0c00000002008161020501ff",
            "1203020a0a0000000100816102ff01c3123c0a3031323334353637383930e02609013839020a0a0000000100816202ff",
            "1834440f0000000000030001610131010162013241f501630133", "1934440f00000000000c0c00000003008162028132020101ff",
            "160301610131ffffffffffffffff0162013234440f00000000000163013328460f0000000000",
        ];
        var restored = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var bytes = Convert.FromHexString(contents[random.Below(contents.Length)].Replace(" ", "", StringComparison.Ordinal));
            for (var flips = 1 + random.Below(3); flips > 0; flips--) bytes[random.Below(bytes.Length)] = (byte)random.Next();
            var dump = WithChecksum(Text(bytes), (byte)random.Pick(11, 12, 80));
            if (TestCommands.Validate("RESTORE", "k", "0", dump, "REPLACE") is not null) continue;
            if (_log.Do("RESTORE", "k", "0", dump, "REPLACE") == "OK") restored++;
        }

        Assert.InRange(restored, 1_000, 19_000);
    }

    /// <summary>The payloads either expand greatly when decompressed (8 bytes to 265 per element) or exceed the element limit.</summary>
    [Theory]
    [InlineData(1, "\u00C3\u0005\u0041\u0009\0a\u00E0\u00FF\0", 255_000)]
    [InlineData(1, "\u0001a", Limits.RestoredElementsMax + 1)]
    [InlineData(2, "\u0001a", (Limits.RestoredElementsMax / 4) + 1)]
    public void Oversized_collection_is_rejected_before_logging_below_level_3(byte type, string element, int count)
    {
        var header = $"{(char)type}\u0080\0{(char)(count >> 16)}{(char)((count >> 8) & 0xFF)}{(char)(count & 0xFF)}";
        var dump = WithChecksum(header + string.Concat(Enumerable.Repeat(element, count)));
        var error = TestCommands.ValidateAt(FeatureLevel.V2, "RESTORE", "k", "0", dump);
        Assert.StartsWith("ERR too much work", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Crc64_matches_the_standard_check_value() => Assert.Equal(0xe9c6d914c4b8d9caUL, Crc64.Compute("123456789"u8));

    internal static string WithChecksum(string content, byte version = 6)
    {
        var bytes = Bytes($"{content}{(char)version}\0");
        var checksum = new byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(checksum, Crc64.Compute(bytes));
        return Text(bytes) + Text(checksum);
    }

    private string Restore(string content) => _log.Do("RESTORE", "k", "0", WithChecksum(content));
}
