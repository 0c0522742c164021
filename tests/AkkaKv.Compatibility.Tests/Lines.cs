namespace AkkaKv.Compatibility.Tests;

internal static class Lines
{
    private const int Context = 200;

    /// <summary>Fails at the first difference, with the start of the line and the text around the difference.</summary>
    public static void AssertEqual(IReadOnlyList<string> expected, IReadOnlyList<string> actual, string subject)
    {
        Assert.NotEmpty(expected);
        foreach (var (wanted, found) in expected.Zip(actual).Where(static pair => pair.First != pair.Second))
        {
            var start = Math.Max(0, wanted.AsSpan().CommonPrefixLength(found) - Context);
            Assert.Fail(
                $"{subject} differ at: {Excerpt(wanted, 0, 60)}\n"
                + $"expected: {Excerpt(wanted, start, 2 * Context)}\nactual:   {Excerpt(found, start, 2 * Context)}");
        }

        Assert.True(expected.Count == actual.Count, $"{subject}: expected {expected.Count} lines, found {actual.Count}.");
    }

    private static string Excerpt(string line, int start, int length) => line.Substring(start, Math.Min(length, line.Length - start));
}
