using AkkaKv.Core.Tests.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the bitmap commands, including the examples in Redis's documentation.</summary>
public sealed class BitmapTests
{
    private const string BadOffset = "-ERR bit offset is not an integer or out of range";

    private const string BadType =
        "-ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";

    private readonly TestLog _log = new();

    [Theory]
    [InlineData("SETBIT k 7 1 | SETBIT k 7 0 | GET k", "0 1 \"\0\"")]
    [InlineData("SETBIT k 2 1 | SETBIT k 3 1 | SETBIT k 13 1 | GET k", "0 0 0 \"0\u0004\"")]
    [InlineData("SETBIT k 7 1 | GETBIT k 0 | GETBIT k 7 | GETBIT k 100 | GETBIT none 5", "0 0 1 0 0")]
    [InlineData("SET k foobar | BITCOUNT k | BITCOUNT k 0 0 | BITCOUNT k 1 1", "OK 26 4 6")]
    [InlineData("SET k foobar | BITCOUNT k 1 1 BYTE | BITCOUNT k 5 30 BIT", "OK 6 17")]
    [InlineData("SET k foobar | BITCOUNT k 4 | BITCOUNT k -1 | BITCOUNT k 0 -5", "OK 7 4 10")]
    [InlineData("SET k foobar | BITCOUNT k 9 99 | BITCOUNT k -2 -7 | BITCOUNT none", "OK 0 0 0")]
    [InlineData("SET k \u00FF\u00F0\0 | BITPOS k 0", "OK 12")]
    [InlineData("SET k \0\u00FF\u00F0 | BITPOS k 1 0 | BITPOS k 1 2 | BITPOS k 1 2 -1 BYTE", "OK 8 16 16")]
    [InlineData("SET k \0\u00FF\u00F0 | BITPOS k 1 7 15 BIT | BITPOS k 1 7 -3 BIT", "OK 8 8")]
    [InlineData("SET k \u00FF\u00FF | BITPOS k 0 | BITPOS k 0 1 | BITPOS k 0 0 -1 | BITPOS k 0 5", "OK 16 16 -1 -1")]
    [InlineData("SET k \0\0\0 | BITPOS k 1 | BITPOS none 0 | BITPOS none 1", "OK -1 0 -1")]
    [InlineData("SET a foobar | SET b abcdef | BITOP AND d a b | GET d", "OK OK 6 \"`bc`ab\"")]
    [InlineData("MSET a \u00F0\u00F0 b \u003C | BITOP AND d a b | GET d | BITOP OR d a b | GET d", "OK 2 \"0\0\" 2 \"\u00FC\u00F0\"")]
    [InlineData("MSET a \u00F0\u00F0 b \u003C | BITOP XOR d a b | GET d | BITOP NOT d b | GET d", "OK 2 \"\u00CC\u00F0\" 1 \"\u00C3\"")]
    [InlineData("MSET a \u00F0\u00F0 b \u003C | BITOP DIFF d a b | GET d | BITOP DIFF1 d a b | GET d", "OK 2 \"\u00C0\u00F0\" 2 \"\f\0\"")]
    [InlineData("MSET a \u00F0\u00F0 b \u003C | BITOP ANDOR d a b none | GET d | BITOP ONE d a b a | GET d", "OK 2 \"0\0\" 2 \"\f\0\"")]
    [InlineData("SET d old | BITOP OR d none | EXISTS d", "OK 0 0")]
    public void Bits_are_set_counted_found_and_combined(string commands, string replies) => Assert.Equal(replies, Run(commands));

    [Theory]
    [InlineData("BITFIELD k INCRBY i5 100 1 GET u4 0", "[1, 0]")]
    [InlineData("BITFIELD k SET i8 #0 100 SET i8 #1 200 | BITFIELD_RO k GET i8 0 GET i8 #1 GET u16 4", "[0, 0] [100, -56, 19584]")]
    [InlineData("BITFIELD k SET i64 3 -1 GET i64 3 GET u63 4", "[0, -1, 9223372036854775807]")]
    [InlineData("BITFIELD k SET i64 3 -1 INCRBY i64 3 -9223372036854775808", "[0, 9223372036854775807]")]
    [InlineData("BITFIELD k OVERFLOW SAT SET u8 0 -1 SET i8 8 -200 INCRBY i8 8 -1 GET u8 0", "[0, 0, -128, 255]")]
    [InlineData("BITFIELD none GET u8 0 | EXISTS none | BITFIELD none", "[0] 0 []")]
    [InlineData("BITFIELD_RO none OVERFLOW SAT GET u8 0 OVERFLOW SAT OVERFLOW FAIL OVERFLOW WRAP | BITFIELD_RO none", "[0] []")]
    public void Numbers_of_any_width_are_read_and_written(string commands, string replies) => Assert.Equal(replies, Run(commands));

    [Fact]
    public void Bitfield_overflow_wraps_saturates_or_fails()
    {
        var replies = Enumerable.Range(0, 4).Select(_ => Run("BITFIELD k INCRBY u2 100 1 OVERFLOW SAT INCRBY u2 102 1"));
        Assert.Equal(["[1, 1]", "[2, 2]", "[3, 3]", "[0, 3]"], replies);
        Assert.Equal("[nil]", Run("BITFIELD k OVERFLOW FAIL INCRBY u2 102 1"));
    }

    [Theory]
    [InlineData("SETBIT k -1 1", BadOffset)]
    [InlineData("SETBIT k 4294967296 1", BadOffset)]
    [InlineData("GETBIT k x", BadOffset)]
    [InlineData("SETBIT k 0 2", "-ERR bit is not an integer or out of range")]
    [InlineData("BITCOUNT k 0 x", "-ERR value is not an integer or out of range")]
    [InlineData("BITCOUNT k 0 1 WORD", "-ERR syntax error")]
    [InlineData("BITCOUNT k 0 1 BIT BIT", "-ERR syntax error")]
    [InlineData("BITPOS k 2", "-ERR The bit argument must be 1 or 0.")]
    [InlineData("BITOP NAND d a", "-ERR syntax error")]
    [InlineData("BITOP DIFF1 d a", "-ERR BITOP DIFF1 must be called with at least two source keys.")]
    [InlineData("BITOP NOT d a b", "-ERR BITOP NOT must be called with a single source key.")]
    [InlineData("BITFIELD k GET u64 0", BadType)]
    [InlineData("BITFIELD k GET i65 0", BadType)]
    [InlineData("BITFIELD k GET x8 0", BadType)]
    [InlineData("BITFIELD k GET u8 #536870912", BadOffset)]
    [InlineData("BITFIELD k SET u8 0 x", "-ERR value is not an integer or out of range")]
    [InlineData("BITFIELD k OVERFLOW CLIP GET u8 0", "-ERR Invalid OVERFLOW type specified")]
    [InlineData("BITFIELD k GET u8", "-ERR syntax error")]
    [InlineData("BITFIELD_RO k SET u8 0 1", "-ERR BITFIELD_RO only supports the GET subcommand")]
    public void Invalid_arguments_return_the_errors_of_Redis(string command, string error) =>
        Assert.Equal(error, "-" + TestCommands.Validate(command.Split(' ')));

    [Fact]
    public void Bit_writes_grow_a_value_up_to_the_limit_in_the_command()
    {
        Assert.Equal("0", RunWithValueLimit("SETBIT", "k", "39", "1"));
        Assert.Equal(BadOffset, RunWithValueLimit("SETBIT", "k", "40", "1"));
        Assert.Equal("[1]", RunWithValueLimit("BITFIELD", "k", "SET", "u8", "32", "7"));
        Assert.Equal(BadOffset, RunWithValueLimit("BITFIELD", "k", "SET", "u8", "33", "7"));
        Assert.Equal("\0\0\0\0\u0007", _log.Get("k"));
    }

    [Fact]
    public void Setting_bits_of_a_large_value_allocates_little()
    {
        _log.Do("SETBIT", "k", $"{(8L * 8 * 1024 * 1024) - 1}", "1");
        var before = GC.GetAllocatedBytesForCurrentThread();
        var replies = _log.Run(writer =>
        {
            for (var i = 0; i < 1000; i++) writer.Add("SETBIT", "k", $"{i * 8}", "1");
        });
        Assert.Equal(1000, replies.Split(' ').Length);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1024 * 1024);
        Assert.Equal("1001", _log.Do("BITCOUNT", "k"));
    }

    [Fact]
    public void Bitop_beyond_the_work_limit_is_rejected()
    {
        _log.Run(static writer => writer.Set("k"u8, new byte[8 * 1024 * 1024]));
        Assert.Equal("8388608", _log.Do(["BITOP", "OR", "d", .. Enumerable.Repeat("k", 16)]));
        Assert.Equal(
            "-ERR too much work for one command: others would have to wait", _log.Do(["BITOP", "OR", "d", .. Enumerable.Repeat("k", 17)]));
    }

    /// <summary>The model stores each bitmap as an array of '0' and '1' characters.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_commands_match_the_model(int seed)
    {
        var random = new TestRandom((ulong)seed);
        var bitmaps = new Dictionary<string, char[]> { ["a"] = [], ["b"] = [], ["c"] = [] };
        for (var step = 0; step < 5_000; step++)
        {
            var key = random.Pick("a", "b", "c");
            var (bits, offset, bit) = (bitmaps[key], random.Below(1500), random.Pick("0", "1"));
            var (start, end) = (random.Below(1600), random.Below(1600));
            switch (random.Below(6))
            {
                case 0 or 1:
                    Assert.Equal(offset < bits.Length ? $"{bits[offset]}" : "0", _log.Do("SETBIT", key, $"{offset}", bit));
                    bitmaps[key] = [.. bits, .. Enumerable.Repeat('0', Math.Max(0, ((offset / 8) + 1) * 8 - bits.Length))];
                    bitmaps[key][offset] = bit[0];
                    break;
                case 2:
                    Assert.Equal($"{Part(bits, start, end).Count(c => c == '1')}", _log.Do("BITCOUNT", key, $"{start}", $"{end}", "BIT"));
                    break;
                case 3 when bits.Length > 0:
                    var found = new string(Part(bits, start, end)).IndexOf(bit[0], StringComparison.Ordinal);
                    Assert.Equal($"{(found < 0 ? -1 : found + start)}", _log.Do("BITPOS", key, bit, $"{start}", $"{end}", "BIT"));
                    break;
                case 4:
                    var (operation, other) = (random.Pick("AND", "OR", "XOR"), bitmaps[random.Pick("a", "b")]);
                    var name = ReferenceEquals(other, bitmaps["a"]) ? "a" : "b";
                    bitmaps["c"] = Combine(operation, bits, other);
                    Assert.Equal($"{bitmaps["c"].Length / 8}", _log.Do("BITOP", operation, "c", key, name));
                    break;
                default:
                    var width = 1 + random.Below(63);
                    var text = new string([.. bits.Skip(offset).Take(width)]).PadRight(width, '0');
                    Assert.Equal($"[{Convert.ToInt64(text, 2)}]", _log.Do("BITFIELD_RO", key, "GET", $"u{width}", $"{offset}"));
                    break;
            }
        }
    }

    private static char[] Part(char[] bits, int start, int end) =>
        start > end || start >= bits.Length ? [] : bits[start..Math.Min(bits.Length, end + 1)];

    private static char[] Combine(string operation, char[] left, char[] right)
    {
        var result = new char[Math.Max(left.Length, right.Length)];
        for (var i = 0; i < result.Length; i++)
        {
            var (a, b) = (i < left.Length && left[i] == '1', i < right.Length && right[i] == '1');
            result[i] = (operation == "AND" ? a && b : operation == "OR" ? a || b : a != b) ? '1' : '0';
        }

        return result;
    }

    private string Run(string commands) => string.Join(' ', commands.Split(" | ").Select(command => _log.Do(command.Split(' '))));

    /// <summary>Runs a command as if it came from a server that limits values to five bytes.</summary>
    private string RunWithValueLimit(string name, params string[] arguments) => _log.Run(writer =>
    {
        writer.Begin(TestCommands.Find(name), arguments.Length, valueBytesMax: 5);
        foreach (var argument in arguments) writer.Add(Bytes(argument));
    });
}
