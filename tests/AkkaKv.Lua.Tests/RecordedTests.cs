using System.Globalization;

namespace AkkaKv.Lua.Tests;

/// <summary>
/// Compares results, including error messages, with those recorded from Redis 7.0. The data files alternate between a script and its result
/// as <see cref="Scripts"/> formats it. The README of AkkaKv.Lua lists the deliberate differences.
/// </summary>
public sealed class RecordedTests
{
    public static TheoryData<string, string> RecordedResults()
    {
        var data = new TheoryData<string, string>();
        foreach (var file in new[] { "language.txt", "libraries.txt" })
        {
            var lines = Scripts.Lines(file);
            for (var i = 0; i < lines.Length; i += 2) data.Add(lines[i], lines[i + 1][2..]);
        }

        return data;
    }

    [Theory]
    [MemberData(nameof(RecordedResults))]
    public void Result_matches_Redis(string script, string result) => Assert.Equal(result, Scripts.Evaluate(script));

    /// <summary>The file holds correctly rounded results, computed with 100 digits of precision.</summary>
    [Fact]
    public void Math_functions_are_correctly_rounded()
    {
        var mismatches = new List<string>();
        foreach (var line in Scripts.Lines("math.txt"))
        {
            var fields = line.Split(' ');
            var x = Array.ConvertAll(fields[1..], static field => double.Parse(field, CultureInfo.InvariantCulture));
            var result = fields[0] switch
            {
                "exp" => PreciseMath.Exp(x[0]),
                "log" => PreciseMath.Log(x[0]),
                "log10" => PreciseMath.Log10(x[0]),
                "pow" => PreciseMath.Power(x[0], x[1]),
                "sin" => PreciseMath.Sin(x[0]),
                "cos" => PreciseMath.Cos(x[0]),
                "tan" => PreciseMath.Tan(x[0]),
                "atan" => PreciseMath.Atan2(x[0], 1),
                "asin" => PreciseMath.Asin(x[0]),
                "acos" => PreciseMath.Acos(x[0]),
                "sinh" => PreciseMath.Sinh(x[0]),
                "cosh" => PreciseMath.Cosh(x[0]),
                "tanh" => PreciseMath.Tanh(x[0]),
                _ => throw new InvalidDataException(line),
            };
            if (result != x[^1]) mismatches.Add($"{line}, not {result:R}");
        }

        Assert.Empty(mismatches);
    }
}
