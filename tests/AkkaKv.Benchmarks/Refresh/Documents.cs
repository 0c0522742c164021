using System.Text.RegularExpressions;
using AkkaKv.Benchmarks.Reports;

namespace AkkaKv.Benchmarks.Refresh;

/// <summary>
/// The performance page with its charts, and the other pages that show measurements. A generated block is the text between the lines
/// <c>&lt;!-- name --&gt;</c> and <c>&lt;!-- /name --&gt;</c>.
/// </summary>
/// <param name="root">The directory of the README.</param>
internal sealed partial class Documents(string root)
{
    /// <summary>The block that a refresh keeps, because its run takes too long. It names its own build and machine.</summary>
    public const string EnduranceBlock = "endurance";

    private static readonly string[] OtherPages = ["README.md", "docs/sizing.md", "tests/AkkaKv.Benchmarks/README.md"];

    private readonly string _page = Path.Combine(root, "docs", "performance.md");
    private readonly string[] _otherPages = Array.ConvertAll(OtherPages, page => Path.Combine(root, page));
    private readonly string _files = Path.Combine(root, "docs", Output.FilesDirectory);

    /// <summary>Checks that each block has a place, and that the page has no other block, which would keep old figures.</summary>
    /// <exception cref="ArgumentException">A document or a block is missing, or a block is unknown.</exception>
    public void Check(IReadOnlyCollection<string> blocks)
    {
        var inPage = BlocksIn(_page);
        if (blocks.Except(inPage).Except(_otherPages.SelectMany(BlocksIn)).ToList() is [_, ..] missing)
            throw new ArgumentException($"No page in {root} has the markers of these blocks: {string.Join(", ", missing)}.");
        if (inPage.Except([.. blocks, EnduranceBlock]).ToList() is [_, ..] unknown)
            throw new ArgumentException($"No part fills these blocks of {_page}: {string.Join(", ", unknown)}. Remove them.");
    }

    /// <summary>Replaces all blocks, charts and raw results. Nothing is replaced until every new file has been written.</summary>
    public void Write(Output output)
    {
        Check(output.Blocks.Keys);
        var outdated = Directory.CreateDirectory(_files).GetFiles()
            .Where(file => file.Extension is ".svg" or ".jsonl" && !output.Files.ContainsKey(file.Name)).ToList();
        Update(output);
        outdated.ForEach(static file => file.Delete());
    }

    /// <summary>Replaces the blocks and files that the output has, and keeps the others.</summary>
    public void Update(Output output)
    {
        var texts = output.Files.ToDictionary(file => Path.Combine(_files, file.Key), static file => file.Value);
        foreach (var document in _otherPages.Prepend(_page))
        {
            texts[document] = Block().Replace(File.ReadAllText(document), block =>
                block.Groups["name"].Value is var name && output.Blocks.TryGetValue(name, out var markdown)
                    ? $"<!-- {name} -->\n{markdown.Trim('\n')}\n<!-- /{name} -->"
                    : block.Value);
        }

        foreach (var (path, text) in texts)
            File.WriteAllText($"{path}.new", text);
        foreach (var path in texts.Keys)
            File.Move($"{path}.new", path, overwrite: true);
    }

    private static List<string> BlocksIn(string document) => File.Exists(document)
        ? [.. Block().Matches(File.ReadAllText(document)).Select(static block => block.Groups["name"].Value)]
        : throw new ArgumentException($"{document} does not exist.");

    [GeneratedRegex(@"<!-- (?<name>[\w-]+) -->\n.*?<!-- /\k<name> -->", RegexOptions.Singleline)]
    private static partial Regex Block();
}
