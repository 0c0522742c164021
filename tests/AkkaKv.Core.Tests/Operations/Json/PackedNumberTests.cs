using System.Formats.Cbor;
using System.Globalization;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Json;

/// <summary>The arrays of numbers that Redis 8.8 saves in a binary form.</summary>
[Trait("Speed", "Slow")]
public sealed class PackedNumberTests
{
    private const int HalfTag = 84;
    private const int SingleTag = 85;
    private const int BrainTag = 0x10000;

    [Theory]
    [InlineData(HalfTag)]
    [InlineData(BrainTag)]
    public void Every_16_bit_float_is_restored_exactly_and_FPHA_shortens_only_fractions(int tag)
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        foreach (var chunk in Enumerable.Range(0, 1 << 16).Where(bits => double.IsFinite(ValueOf(bits))).Chunk(512))
        {
            var restored = Restore(log, tag, [.. chunk.SelectMany(static bits => BitConverter.GetBytes((ushort)bits))]);
            Assert.Equal(chunk.Select(ValueOf).Select(AsStored), restored[1..^1].Split(',').Select(Parse));

            Assert.Equal("OK", log.Do("JSON.SET", "k", "$", restored, "FPHA", tag == HalfTag ? "FP16" : "BF16"));
            var numbers = log.Do("JSON.GET", "k").Trim('"')[1..^1].Split(',');
            Assert.Equal(chunk.Length, numbers.Length);
            foreach (var (bits, text) in chunk.Zip(numbers))
            {
                // Redis divides tiny numbers by an inexact power of ten, which changes their last bits.
                var expected = Expected(bits & 0x7FFF);
                Assert.Equal(expected, Math.Abs(Parse(text)), tolerance: expected < 1e-19 ? expected * 1e-15 : 0);
                Assert.Equal(bits > 0x7FFF, text[0] == '-');
            }
        }

        double ValueOf(int bits) =>
            tag == HalfTag ? (double)BitConverter.UInt16BitsToHalf((ushort)bits) : BitConverter.Int32BitsToSingle(bits << 16);

        double Expected(int bits)
        {
            var value = ValueOf(bits);
            if (double.IsInteger(value)) return value;
            var parts = value.ToString("E14", CultureInfo.InvariantCulture).Split('E');
            var significand = decimal.Parse(parts[0], CultureInfo.InvariantCulture);
            return Enumerable.Range(0, 5).Select(places => Math.Round(significand, places, MidpointRounding.AwayFromZero))
                .Select(digits => Parse(string.Create(CultureInfo.InvariantCulture, $"{digits}E{parts[1]}")))
                .First(shorter => 2 * shorter > value + ValueOf(bits - 1) && 2 * shorter < value + ValueOf(bits + 1));
        }
    }

    [Theory]
    [InlineData(HalfTag, "086C0074B15C", "[4128.0,16384.0,300.3]", "[4130.0,16380.0,300.2]")]
    [InlineData(BrainTag, "80490300", "[1048576.0,2.9999999999999998e-40]", "[1050000.0,3e-40]")]
    [InlineData(SingleTag, "010000000000004F", "[1e-45,2147483600.0]", "[1.4013e-45,2147483600.0]")]
    public void Restore_and_FPHA_keep_their_results_below_level_7(int tag, string packed, string expected, string earlier)
    {
        foreach (var (level, text) in new[] { (FeatureLevel.V7, expected), (FeatureLevel.V6, earlier) })
        {
            var log = TestLog.AtLevel(level);
            var format = tag switch { HalfTag => "FP16", BrainTag => "BF16", _ => "FP32" };

            if (level == FeatureLevel.V6) Assert.Equal(text, Restore(log, tag, Convert.FromHexString(packed)));
            Assert.Equal("OK", log.Do("JSON.SET", "rounded", "$", expected, "FPHA", format));
            Assert.Equal(text, log.Do("JSON.GET", "rounded").Trim('"'));
        }
    }

    [Theory]
    [InlineData(64, "FF", "[255]")]
    [InlineData(69, "FEFF", "[65534]")]
    [InlineData(70, "FEFFFFFF", "[4294967294]")]
    [InlineData(71, "FEFFFFFFFFFFFFFF", "[18446744073709551614]")]
    [InlineData(72, "807F", "[-128,127]")]
    [InlineData(77, "0180", "[-32767]")]
    [InlineData(78, "01000080", "[-2147483647]")]
    [InlineData(79, "0100000000000080", "[-9223372036854775807]")]
    [InlineData(86, "343333333333D33F", "[0.30000000000000004]")]
    [InlineData(SingleTag, "0000004FCDCCCC3D", "[2147483648.0,0.10000000149011612]")]
    public void Other_numbers_are_exact(int tag, string packed, string expected) =>
        Assert.Equal(expected, Restore(TestLog.AtLevel(FeatureLevel.Current), tag, Convert.FromHexString(packed)));

    /// <summary>The runtime prints 2^-25 as its lower neighbour. Applied entries depend on that, so a change must be noticed.</summary>
    private static double AsStored(double value) =>
        Math.Abs(value) == Math.ScaleB(1, -25) ? Math.CopySign(Math.BitDecrement(Math.Abs(value)), value) : value;

    private static double Parse(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    private static string Restore(TestLog log, int tag, byte[] packed)
    {
        var cbor = new CborWriter();
        cbor.WriteTag((CborTag)tag);
        cbor.WriteByteString(packed);
        Assert.Equal("OK", log.Do("RESTORE", "k", "0", JsonStorageTests.Payload(version: 4, cbor.Encode()), "REPLACE"));
        return log.Do("JSON.GET", "k").Trim('"');
    }
}
