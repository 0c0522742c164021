namespace AkkaKv.Tidy.Tests;

/// <summary>Assertions that report all violations at once, so that they can be fixed in one pass.</summary>
internal static class Findings
{
    public static void None(string rule, IEnumerable<string> findings)
    {
        var all = findings.ToList();
        Assert.True(all.Count == 0, $"{rule}\n{string.Join('\n', all)}");
    }

    /// <summary>Asserts that no line of the files matches <paramref name="isBad"/>.</summary>
    public static void NoLine(string rule, IEnumerable<SourceFile> files, Func<string, bool> isBad) =>
        None(
            rule,
            from file in files
            from line in file.Lines
            where isBad(line.Line)
            select $"{file.Path}({line.Number}): {line.Line.Trim()}");
}
