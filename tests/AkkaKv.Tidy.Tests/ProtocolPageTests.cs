using System.Text.RegularExpressions;

namespace AkkaKv.Tidy.Tests;

/// <summary>
/// Comments cite the protocol by id, such as rule R4 or hazard H22. Checks that the protocol page defines every cited id.
/// </summary>
public sealed partial class ProtocolPageTests
{
    private const string Folder = "docs/internals/";

    /// <summary>The ids that the page defines: those that start a heading or stand alone in bold.</summary>
    private static HashSet<string> Explained =>
        [.. Repository.Files.Where(static file => file.Path.StartsWith(Folder, StringComparison.Ordinal))
            .SelectMany(static file => Explanation().Matches(file.Text)).Select(static match => match.Groups["name"].Value)];

    [Fact]
    public void Every_cited_rule_hazard_and_invariant_is_defined()
    {
        var explained = Explained;
        RuleAssert.NoViolations(
            $"{Folder} has no heading and no name in bold for these:",
            from file in Repository.WithExtension(".cs")
            where OurCode().IsMatch(file.Path)
            from line in file.Lines
            from cited in Name().Matches(line.Line).Select(static match => match.Value).Distinct()
            where !explained.Contains(cited)
            select $"{cited}: {file.Path}({line.Number}): {line.Line.Trim()}");
    }

    [Fact]
    public void Protocol_page_defines_the_first_ids() => Assert.Superset(new HashSet<string> { "R1", "H1", "I1" }, Explained);

    [GeneratedRegex(@"^(src/AkkaKv\.|tests/AkkaKv\.)")]
    private static partial Regex OurCode();

    [GeneratedRegex(@"\b[RHI]\d+\b")]
    private static partial Regex Name();

    [GeneratedRegex(@"^#+ (?<name>[RHI]\d+)\b|\*\*(?<name>[RHI]\d+)\*\*", RegexOptions.Multiline)]
    private static partial Regex Explanation();
}
