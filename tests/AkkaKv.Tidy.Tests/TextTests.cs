using System.Text.RegularExpressions;

namespace AkkaKv.Tidy.Tests;

/// <summary>Checks the formatting rules that apply to all text files.</summary>
public sealed partial class TextTests
{
    private const int LineLengthMax = 140;

    private static IEnumerable<SourceFile> Texts =>
        Repository.WithExtension(".cs", ".conf", ".md", ".csproj", ".props", ".targets", ".json", ".yml", ".sh", ".txt");

    [Fact]
    public void There_are_files_to_look_at()
    {
        Assert.Contains(Repository.Files, file => file.Path == "src/AkkaKv.Core/Limits.cs");
        Assert.DoesNotContain(Repository.Files, file => file.Path.Contains("/obj/", StringComparison.Ordinal));
    }

    [Fact]
    public void Lines_of_code_fit_the_page() => Findings.NoLine(
        $"Lines are at most {LineLengthMax} characters long.",
        Repository.WithExtension(".cs"), static line => line.Length > LineLengthMax);

    [Fact]
    public void Indentation_is_made_of_spaces() =>
        Findings.NoLine("No tabs.", Texts, static line => line.Contains('\t', StringComparison.Ordinal));

    [Fact]
    public void Nothing_invisible_ends_a_line() =>
        Findings.NoLine(
            "No blanks and no carriage returns at the ends of lines.",
            Texts, static line => line.Length > 0 && char.IsWhiteSpace(line[^1]));

    [Fact]
    public void Files_end_with_one_line_feed_and_begin_without_a_mark() => Findings.None(
        "A text ends with one line feed, is not empty, and has no byte order mark.",
        from file in Texts
        where file.Bytes is [] or [0xEF, 0xBB, 0xBF, ..] or [.., not (byte)'\n'] or [.., (byte)'\n', (byte)'\n']
        select file.Path);

    [Fact]
    public void Nothing_is_left_for_later() => Findings.NoLine(
        "Do it, or say in words why it is not done.", OtherTexts, static line => LeftForLater().IsMatch(line));

    [Fact]
    public void Nothing_depends_on_the_machine_it_was_written_on() => Findings.NoLine(
        "No folders of somebody's machine, and no names of tools that wrote a text.",
        OtherTexts, static line => OfOneMachine().IsMatch(line));

    // Excludes this file, which contains the forbidden patterns.
    private static IEnumerable<SourceFile> OtherTexts =>
        Texts.Where(file => !file.Path.EndsWith("/TextTests.cs", StringComparison.Ordinal));

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b")]
    private static partial Regex LeftForLater();

    [GeneratedRegex(@"(?<![\w.])/(work|home|root|Users)/\w|\b(Claude|Anthropic|ChatGPT|Copilot)\b", RegexOptions.IgnoreCase)]
    private static partial Regex OfOneMachine();
}
