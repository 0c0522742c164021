using System.Text.RegularExpressions;

namespace AkkaKv.Tidy.Tests;

/// <summary>Checks the formatting rules that apply to all text files.</summary>
public sealed partial class TextTests
{
    private const int LineLengthMax = 140;

    private static IEnumerable<SourceFile> Texts =>
        Repository.WithExtension(".cs", ".conf", ".md", ".csproj", ".props", ".targets", ".json", ".yml", ".sh", ".txt");

    [Fact]
    public void Repository_scan_finds_sources_and_skips_build_output()
    {
        Assert.Contains(Repository.Files, file => file.Path == "src/AkkaKv.Core/AkkaKv.Core.csproj");
        Assert.DoesNotContain(Repository.Files, file => file.Path.Contains("/obj/", StringComparison.Ordinal));
    }

    [Fact]
    public void Lines_of_code_are_within_the_length_limit() => RuleAssert.NoLineMatches(
        $"Lines are at most {LineLengthMax} characters long.",
        Repository.WithExtension(".cs"), static line => line.Length > LineLengthMax);

    [Fact]
    public void Files_contain_no_tabs() =>
        RuleAssert.NoLineMatches("No tabs.", Texts, static line => line.Contains('\t', StringComparison.Ordinal));

    [Fact]
    public void Lines_have_no_trailing_whitespace() =>
        RuleAssert.NoLineMatches(
            "Lines must not end with whitespace or a carriage return.",
            Texts, static line => line.Length > 0 && char.IsWhiteSpace(line[^1]));

    [Fact]
    public void Files_end_with_one_line_feed_and_have_no_byte_order_mark() => RuleAssert.NoViolations(
        "A text ends with one line feed, is not empty, and has no byte order mark.",
        from file in Texts
        where file.Bytes is [] or [0xEF, 0xBB, 0xBF, ..] or [.., not (byte)'\n'] or [.., (byte)'\n', (byte)'\n']
        select file.Path);

    [Fact]
    public void Files_contain_no_unfinished_work_markers() => RuleAssert.NoLineMatches(
        "Finish the work, or explain the limitation in a comment.", OtherTexts, static line => UnfinishedWorkMarker().IsMatch(line));

    // Excludes this file, which contains the markers.
    private static IEnumerable<SourceFile> OtherTexts =>
        Texts.Where(file => !file.Path.EndsWith("/TextTests.cs", StringComparison.Ordinal));

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b")]
    private static partial Regex UnfinishedWorkMarker();
}
