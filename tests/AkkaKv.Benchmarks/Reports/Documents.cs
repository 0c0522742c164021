namespace AkkaKv.Benchmarks.Reports;

/// <summary>
/// Markdown documents with generated blocks. A block is the text between the lines <c>&lt;!-- name --&gt;</c> and
/// <c>&lt;!-- /name --&gt;</c>.
/// </summary>
internal sealed class Documents
{
    private readonly IReadOnlyList<string> _files;

    /// <param name="files">The paths of the documents. A document does not need to contain every block.</param>
    /// <exception cref="ArgumentException">A file does not exist. This is checked first so that a long run is not wasted.</exception>
    public Documents(IReadOnlyList<string> files)
    {
        if (files.FirstOrDefault(file => !File.Exists(file)) is { } missing)
            throw new ArgumentException($"--update: file '{missing}' does not exist.");
        _files = files;
    }

    /// <summary>Replaces a block in every document that contains it, and warns if none does.</summary>
    /// <param name="name">The name of the block.</param>
    /// <param name="render">Returns the new content. It receives the document's directory, for relative links.</param>
    public void Update(string name, Func<string, string> render)
    {
        if (!TryUpdate(name, render) && _files.Count > 0)
            Console.Error.WriteLine($"No document contains the markers <!-- {name} --> and <!-- /{name} -->.");
    }

    /// <summary>Replaces an optional block, and returns whether any document contains it.</summary>
    public bool TryUpdate(string name, Func<string, string> render)
    {
        var isFound = false;
        foreach (var file in _files)
        {
            var text = File.ReadAllText(file);
            var (begin, end) = ($"<!-- {name} -->\n", $"<!-- /{name} -->");
            var from = text.IndexOf(begin, StringComparison.Ordinal);
            var to = text.IndexOf(end, StringComparison.Ordinal);
            if (from < 0 || to < from)
                continue;

            var block = render(Path.GetDirectoryName(Path.GetFullPath(file))!).Trim('\n');
            File.WriteAllText(file, $"{text[..(from + begin.Length)]}{block}\n{text[to..]}");
            isFound = true;
        }

        return isFound;
    }
}
