using System.Globalization;
using System.Text;
using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Tests.Operations.Json;

public sealed class JsonTextTests
{
    [Theory]
    [InlineData(" {\n\t\"b\" : [ 1 , { } ] , \"a\" :null } ", """{"b":[1,{}],"a":null}""")]
    [InlineData("[1.0,1.50,100,1e2,1E-2,-0,-0.0,0.00001,0.000001]", "[1.0,1.5,100,100.0,0.01,-0.0,-0.0,0.00001,1e-6]")]
    [InlineData("[1e15,1e16,1.25e+300,5e-324,1e-999]", "[1000000000000000.0,1e16,1.25e300,5e-324,0.0]")]
    [InlineData("[18446744073709551615,18446744073709551616]", "[18446744073709551615,1.8446744073709552e19]")]
    [InlineData("[-9223372036854775808,-9223372036854775809]", "[-9223372036854775808,-9.223372036854776e18]")]
    [InlineData("""["\u00e9\/\ud83d\ude00\u0001\u000A\"\\ é"]""", """["é/😀\u0001\n\"\\ é"]""")]
    [InlineData("""{"a":1,"b":{"a":2,"\u0061":3},"a":[{"c":4,"c":5}]}""", """{"a":[{"c":5}],"b":{"a":3}}""")]
    public void Text_is_stored_in_the_form_that_Redis_prints(string input, string expected)
    {
        var store = new JsonStore(input);

        Assert.Equal(expected, store.Get());
        store.AssertElementsAreExact();
        Assert.False(JsonParser.IsCompact(Encoding.UTF8.GetBytes(" " + expected)));
    }

    [Theory]
    [InlineData("", "expected valid JSON at line 1 column 1")]
    [InlineData("{\n\"a\":1,\n}", "expected valid JSON at line 2 column 6")]
    [InlineData("1 2", "expected valid JSON at line 1 column 2")]
    [InlineData("[01]", "expected valid JSON at line 1 column 2")]
    [InlineData("\"a\nb\"", "expected valid JSON at line 1 column 1")]
    [InlineData("\uFEFF{}", "expected valid JSON at line 1 column 1")]
    [InlineData("[1e999]", "number out of range at line 1 column 2")]
    [InlineData("[\"\\ud800\"]", "lone surrogate in hex escape at line 1 column 2")]
    public void Invalid_text_is_refused_with_its_position(string input, string problem)
    {
        var store = new JsonStore("1");

        Assert.Equal("-ERR " + problem, store.Do("SET", "$", input));
        Assert.Equal("1", store.Get());
    }

    [Fact]
    public void Doubles_keep_their_bits_and_their_text()
    {
        var random = new Random(1);
        for (var i = 0; i < 20_000; i++)
        {
            var number = i % 2 == 0
                ? BitConverter.Int64BitsToDouble(random.NextInt64(0x7FF0_0000_0000_0000))
                : random.NextInt64(1L << random.Next(1, 50)) / Math.Pow(10, random.Next(20));
            var text = Compact(number.ToString("E16", CultureInfo.InvariantCulture));

            Assert.Equal(number, double.Parse(text, CultureInfo.InvariantCulture));
            Assert.Equal(text, Compact(text));
            if (i % 2 == 1) Assert.Equal(text, Compact(number.ToString("F40", CultureInfo.InvariantCulture)));
        }
    }

    [Fact]
    public void Long_fraction_is_kept_without_formatting_only_if_formatting_would_keep_it()
    {
        var (random, count, kept) = (new Random(1), LongRun.Count(5_000, 300_000), 0);
        for (var i = 0; i < count; i++)
        {
            var number = Math.ScaleB(i % 16 == 0 ? 1 + (random.Next(-2, 3) * 1e-16) : random.NextDouble() - 0.5, random.Next(-20, 56));
            var text = (i % 2 == 0 ? number : (float)number).ToString("R", CultureInfo.InvariantCulture);
            kept += ShortestDecimal.Matches(Encoding.ASCII.GetBytes(text)) ? 1 : 0;
            if (!text.Contains('.', StringComparison.Ordinal) || text.Contains('E', StringComparison.Ordinal)) continue;

            // With an exponent, a number is always parsed and formatted.
            foreach (var variant in (string[])[text, $"{text[..^1]}{random.Next(10)}", $"{text}{random.Next(10)}"])
                Assert.Equal(Compact(variant + "e0"), Compact(variant));
        }

        Assert.True(kept > count / 2, $"{kept}");
    }

    [Fact]
    public void Mutated_text_is_refused_or_becomes_compact()
    {
        var (random, accepted) = (new Random(1), 0);
        for (var i = 0; i < 3_000; i++)
        {
            var text = Encoding.ASCII.GetBytes(JsonSamples.Value(random).Replace("xx", "", StringComparison.Ordinal));
            text[random.Next(text.Length)] = random.Pick("\"\\,:[]{} 0e-.u\0"u8.ToArray().Append((byte)0xC3).ToArray());
            if (JsonParser.Parse(text, WorkBudget.Unlimited(), out var value) is not null) continue;
            Assert.True(JsonParser.IsCompact(value.Text));
            accepted++;
        }

        Assert.InRange(accepted, 200, 2_000);
    }

    [Theory]
    [InlineData("FP16", """{"v":[1,0.3,2049],"mixed":[0.12345,null]}""", """{"v":[1.0,0.3,2048.0],"mixed":[0.12345,null]}""")]
    [InlineData("BF16", "[[3.14159,257]]", "[[3.14,256.0]]")]
    [InlineData("FP32", "[0.10000000149011612,16777217]", "[0.1,16777216.0]")]
    [InlineData("fp64", "[0.10000000149011612,1]", "[0.10000000149011612,1.0]")]
    public void Arrays_of_numbers_are_rounded_to_a_format(string format, string input, string expected)
    {
        var store = new JsonStore();

        Assert.Equal("OK", store.Do("SET", "$", input, "FPHA", format));
        Assert.Equal("-ERR value out of range for FP16", store.Do("SET", "$", "[1e5]", "FPHA", "FP16"));
        Assert.Equal(expected, store.Get());
    }

    private static string Compact(string text)
    {
        Assert.Null(JsonParser.Parse(Encoding.ASCII.GetBytes(text), WorkBudget.Unlimited(), out var value));
        return Encoding.ASCII.GetString(value.Text);
    }
}
