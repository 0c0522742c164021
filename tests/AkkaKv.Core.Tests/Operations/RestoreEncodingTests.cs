using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>RESTORE reads the encodings of Redis 8.8 and Valkey 9 from level 3 on.</summary>
public sealed class RestoreEncodingTests
{
    /// <summary>From Redis 8.8: one entry of an idempotent producer, one pending and one released by XNACK.</summary>
    private const string StreamOfType27 = """
        1b01100000000000000001000000000000000139390000001400030100010101816102000102010001000101010401020101010001020104010201f41209cbb1
        a201000009dfff0203010401ff0381000001a2b1cb09130001010000030101670201020200000000000000010000000000000001000000000000000001000000
        000000000200000000000000011009cbb1a20100000101067265616465721009cbb1a20100001009cbb1a2010000010000000000000002000000000000000101
        0000000000000001000000000000000180000151804064010870726f647563657201076d65737361676581000001a2b1cb09130001000e00d07e98974d4ebb80
        """;

    private static readonly string Stream = TestLog.Text(Convert.FromHexString(StreamOfType27.ReplaceLineEndings("")));

    [Fact]
    public void Stream_of_type_27_keeps_its_entries_and_pending_entries()
    {
        var log = TestLog.AtLevel(FeatureLevel.V3);

        Assert.Equal("OK", log.Do("RESTORE", "k", "0", Stream));

        Assert.Equal("3", log.Do("XLEN", "k"));
        Assert.Equal("[2, 1-1, 2-1, [[, 1], [reader, 1]]]", log.Do("XPENDING", "k", "g"));
    }

    [Fact]
    public void Stream_of_type_27_is_rejected_below_level_3() =>
        Assert.Equal("[ERR Bad data format]", TestLog.AtLevel(FeatureLevel.V2).Do(
            "EVAL", "return {redis.pcall('RESTORE', 'k', 0, ARGV[1]).err}", "0", Stream));

    [Fact]
    public void Truncated_stream_of_type_27_is_rejected()
    {
        for (var length = 1; length < Stream.Length - 10; length++)
            Assert.Equal("ERR Bad data format", TestCommands.Validate("RESTORE", "k", "0", DumpTests.WithChecksum(Stream[..length], 14)));
    }

    /// <summary>The first element takes 16,383 bytes with its header. Below level 3 the short form misreads the second element.</summary>
    [Theory]
    [InlineData(FeatureLevel.V3, "\0\u00FF\u00FF", "y")]
    [InlineData(FeatureLevel.V3, "\u007F\u00FF", "y")]
    [InlineData(FeatureLevel.V2, "\0\u00FF\u00FF", "y")]
    [InlineData(FeatureLevel.V2, "\u007F\u00FF", "121")]
    public void Listpack_back_length_at_a_size_boundary_has_two_forms(int level, string backLength, string expected)
    {
        var elements = $"\u00F0\u00FA\u003F\0\0{new string('x', 16_378)}{backLength}\u0081y\u0002\u00FF";
        var (high, low) = ((char)((elements.Length + 6) >> 8), (char)((elements.Length + 6) & 0xFF));
        var dump = DumpTests.WithChecksum($"\u0012\u0001\u0002\u0080\0\0{high}{low}{low}{high}\0\0\u0002\0{elements}", 11);
        var log = TestLog.AtLevel(level);

        Assert.Equal("OK", log.Do("RESTORE", "k", "0", dump));
        Assert.Equal($"\"{expected}\"", log.Do("LINDEX", "k", "1"));
    }
}
