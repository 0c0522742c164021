using System.Text.RegularExpressions;

namespace AkkaKv.Tidy.Tests;

/// <summary>Checks the links between the pages of the manual.</summary>
public sealed partial class LinkTests
{
    private const string Index = "docs/README.md";
    private const string InternalsIndex = "docs/internals/README.md";

    [Fact]
    public void Every_link_leads_to_a_file_and_to_one_of_its_headings() => RuleAssert.NoViolations(
        "These links are broken:",
        from file in Repository.WithExtension(".md")
        from link in LinksOf(file)
        where !Path.Exists(link.Path) || (link.Anchor != "" && !AnchorsOf(link.Path).Contains(link.Anchor))
        select $"{file.Path}: {Path.GetRelativePath(Repository.Root, link.Path)}#{link.Anchor}");

    /// <summary>The operations page only forwards the readers of earlier releases' messages.</summary>
    [Fact]
    public void Index_lists_every_page()
    {
        var listed = Repository.Files.Where(static file => file.Path is Index or InternalsIndex)
            .SelectMany(LinksOf).Select(static link => link.Path).ToHashSet();
        RuleAssert.NoViolations(
            $"Neither {Index} nor {InternalsIndex} links to these pages:",
            from file in Repository.WithExtension(".md")
            where file.Path.StartsWith("docs/", StringComparison.Ordinal) && file.Path is not (Index or "docs/operations.md")
            where !listed.Contains(Path.GetFullPath(file.Path, Repository.Root))
            select file.Path);
    }

    private static IEnumerable<(string Path, string Anchor)> LinksOf(SourceFile file)
    {
        var own = Path.GetFullPath(file.Path, Repository.Root);
        foreach (Match link in RelativeLink().Matches(file.Text))
        {
            var target = link.Groups["path"].Value;
            yield return (target == "" ? own : Path.GetFullPath(target, Path.GetDirectoryName(own)!), link.Groups["anchor"].Value);
        }
    }

    /// <summary>Derives the anchors from the headings as GitHub does.</summary>
    private static IEnumerable<string> AnchorsOf(string page) => Heading().Matches(File.ReadAllText(page))
        .Select(static heading => Punctuation().Replace(heading.Groups[1].Value.ToLowerInvariant(), "").Replace(' ', '-'));

    [GeneratedRegex(@"\]\((?<path>[^)\s#:]*)(#(?<anchor>[^)\s]+))?\)")]
    private static partial Regex RelativeLink();

    [GeneratedRegex("^#+ (.*)", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Punctuation();
}
