using System.Globalization;

namespace AkkaKv.Testing;

/// <summary>Generates compact JSON in ASCII, and paths that often match it. Some containers are large enough to be split.</summary>
internal static class JsonSamples
{
    private static readonly string[] Names = ["a", "b", "c", "d"];

    private static readonly string[] Scalars = ["null", "true", "false", "0", "7", "-2.5", "1e30", "\"\"", "\"text\"", "\"a\\\"],\\\\\""];

    private static readonly string[] Steps =
    [
        ".a", ".a", ".b", ".b", ".c", ".d", "[0]", "[1]", "[-1]", ".*", "..a", "..b", "..*", "[0,0,-1]", "[1:]", "[::2]", "['a','c']",
        "[?(@>0)]", "[?(@.a)]", "[?(@=~'t.x'||@==$.c)]",
    ];

    /// <summary>Returns an object with an array and an object in it.</summary>
    public static string Document(Random random) =>
        $$"""{"a":{{Array(random, 3)}},"b":{{Object(random, 3)}},"c":{{Value(random, 0)}}}""";

    /// <param name="depth">The deepest nesting of containers.</param>
    public static string Value(Random random, int depth = 2) => random.Next(depth > 0 ? 20 : 10) switch
    {
        0 => $"\"{new string('x', random.Pick([30, 900, 2100, 4100]))}\"",
        1 or 2 => random.Next(1000).ToString(CultureInfo.InvariantCulture),
        < 10 => random.Pick(Scalars),
        < 15 => Array(random, depth),
        _ => Object(random, depth),
    };

    public static string Path(Random random)
    {
        var steps = string.Concat(Enumerable.Range(0, random.Pick([0, 1, 1, 1, 2, 2, 2, 3])).Select(_ => random.Pick(Steps)));
        return random.Next(5) > 0 ? "$" + steps : steps.Length > 0 ? steps : ".";
    }

    private static string Array(Random random, int depth) =>
        $"[{string.Join(',', Enumerable.Range(0, random.Next(6)).Select(_ => Value(random, depth - 1)))}]";

    private static string Object(Random random, int depth) =>
        $"{{{string.Join(',', Names.Where(_ => random.Next(3) > 0).Select(name => $"\"{name}\":{Value(random, depth - 1)}"))}}}";
}
