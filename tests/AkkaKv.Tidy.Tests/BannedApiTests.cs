using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace AkkaKv.Tidy.Tests;

/// <summary>The build enforces the lists of banned APIs, but its analyzer ignores a name that is misspelled.</summary>
public sealed class BannedApiTests
{
    [Fact]
    public void Every_banned_API_exists_and_has_a_reason()
    {
        // Under Wine 8, the search pattern "System.*.dll" matches no file.
        var runtime = Directory.GetFiles(Path.GetDirectoryName(typeof(object).Assembly.Location)!, "*.dll")
            .Where(path => Path.GetFileName(path).StartsWith("System.", StringComparison.Ordinal));
        var compilation = CSharpCompilation.Create("bans", references: runtime.Select(path => MetadataReference.CreateFromFile(path)));
        var lists = Repository.Files.Where(file => file.Path.Contains("/BannedSymbols.", StringComparison.Ordinal)).ToList();

        Assert.NotEmpty(lists);
        RuleAssert.NoLineMatches("A line has a documentation id, a semicolon and a reason:", lists, line => line is not ("" or ['/', ..])
            && (line.Split(';') is not [var id, not ""] || DocumentationCommentId.GetSymbolsForDeclarationId(id, compilation).IsEmpty));
    }

    [Fact]
    public void Only_BoundedText_suppresses_a_ban_on_decoding() => RuleAssert.NoLineMatches(
        "Use BoundedText instead of suppressing the analyzer:", Sources(except: "/BoundedText.cs"),
        line => line.Contains("RS0030", StringComparison.Ordinal));

    /// <summary>Clients read whole replies, and earlier feature levels have fixed the replies that quote a whole string.</summary>
    [Fact]
    public void Only_clients_and_legacy_code_decode_without_a_bound() => RuleAssert.NoLineMatches(
        "Decode with a bound:", Sources(except: ["/RespValue.cs", "/Legacy/", "/ScriptReplies.cs"]),
        line => line.Contains("BoundedText.Unbounded", StringComparison.Ordinal));

    private static IEnumerable<SourceFile> Sources(params string[] except) => Repository.Files.Where(file =>
        file.Path.StartsWith("src/", StringComparison.Ordinal) && !except.Any(part => file.Path.Contains(part, StringComparison.Ordinal)));
}
