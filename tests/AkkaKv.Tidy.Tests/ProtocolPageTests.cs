using System.Text.RegularExpressions;

namespace AkkaKv.Tidy.Tests;

/// <summary>
/// Comments cite the protocol by id, such as rule R4 or hazard H22. Checks that the pages on internals define every cited id once.
/// </summary>
public sealed partial class ProtocolPageTests
{
    private const string Folder = "docs/internals/";

    /// <summary>The pages that define each id. An id is defined where it starts a heading or stands alone in bold.</summary>
    private static ILookup<string, string> Definitions => (
        from file in Repository.WithExtension(".md")
        where file.Path.StartsWith(Folder, StringComparison.Ordinal)
        from id in Definition().Matches(file.Text).Select(static match => match.Groups["name"].Value)
        select (Id: id, Page: file.Path)).ToLookup(static found => found.Id, static found => found.Page);

    [Fact]
    public void Every_cited_rule_hazard_and_invariant_is_defined()
    {
        var definitions = Definitions;
        RuleAssert.NoViolations(
            $"{Folder} has no heading and no name in bold for these:",
            from file in Repository.WithExtension(".cs")
            where OurCode().IsMatch(file.Path)
            from line in file.Lines
            from cited in Name().Matches(line.Line).Select(static match => match.Value).Distinct()
            where !definitions.Contains(cited)
            select $"{cited}: {file.Path}({line.Number}): {line.Line.Trim()}");
    }

    [Fact]
    public void No_id_is_defined_twice() => RuleAssert.NoViolations(
        "These ids have several definitions:",
        from pages in Definitions
        where pages.Count() > 1
        select $"{pages.Key}: {string.Join(", ", pages)}");

    [Fact]
    public void Pages_define_the_first_ids() => Assert.Superset(
        new HashSet<string> { "R1", "M1", "S1", "H1", "I1" }, Definitions.Select(static pages => pages.Key).ToHashSet());

    [GeneratedRegex(@"^(src/AkkaKv\.|tests/AkkaKv\.)")]
    private static partial Regex OurCode();

    [GeneratedRegex(@"\b[RMSHI]\d+\b")]
    private static partial Regex Name();

    [GeneratedRegex(@"^#+ (?<name>[RMSHI]\d+)\b|\*\*(?<name>[RMSHI]\d+)\.?\*\*", RegexOptions.Multiline)]
    private static partial Regex Definition();
}
