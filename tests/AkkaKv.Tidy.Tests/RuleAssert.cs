namespace AkkaKv.Tidy.Tests;

/// <summary>Assertions that report all violations at once, so that they can be fixed in one pass.</summary>
internal static class RuleAssert
{
    public static void NoViolations(string rule, IEnumerable<string> violations)
    {
        var all = violations.ToList();
        Assert.True(all.Count == 0, $"{rule}\n{string.Join('\n', all)}");
    }

    /// <summary>Asserts that no line of the files matches <paramref name="isViolation"/>.</summary>
    public static void NoLineMatches(string rule, IEnumerable<SourceFile> files, Func<string, bool> isViolation) =>
        NoViolations(
            rule,
            from file in files
            from line in file.Lines
            where isViolation(line.Line)
            select $"{file.Path}({line.Number}): {line.Line.Trim()}");
}
