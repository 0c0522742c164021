using System.Text;
using System.Text.RegularExpressions;

namespace AkkaKv.Transfer;

/// <summary>The manifest in the <c>appendonlydir</c> of Redis 7 and later: one line of name and value pairs for each file.</summary>
internal static partial class AofManifest
{
    public const string Extension = ".manifest";

    /// <summary>Returns the base file, if there is one, followed by the incremental files in order.</summary>
    /// <param name="path">The manifest or its directory.</param>
    /// <exception cref="IOException">There is no single valid manifest.</exception>
    public static List<string> Read(string path)
    {
        var manifest = Directory.Exists(path) ? Find(path) : path;
        var files = new List<string>();
        foreach (var line in File.ReadLines(manifest).Where(static line => line.Trim() is not ("" or ['#', ..])))
        {
            var tokens = Token().Matches(line).Select(static token => Unquote(token.Value)).ToList();
            var name = ValueOf(tokens, "file");
            var type = ValueOf(tokens, "type");
            if (name is null || name != Path.GetFileName(name) || type is not ("b" or "i" or "h"))
                throw new IOException($"{manifest} has an invalid line: {line}");
            if (type != "h") // A history file has been replaced by a rewrite.
                files.Insert(type == "b" ? 0 : files.Count, Path.Combine(Path.GetDirectoryName(manifest) ?? "", name));
        }

        return files.Count > 0 ? files : throw new IOException($"{manifest} lists no files.");
    }

    private static string Find(string directory)
    {
        var manifests = Directory.GetFiles(directory, "*" + Extension)
            .Where(static file => !Path.GetFileName(file).StartsWith("temp-", StringComparison.Ordinal)).ToList();
        return manifests is [var only]
            ? only
            : throw new IOException($"{directory} holds {manifests.Count} AOF manifests. Name one manifest, RDB file or append-only file.");
    }

    private static string? ValueOf(List<string> tokens, string name) =>
        tokens.Chunk(2).FirstOrDefault(pair => pair.Length == 2 && pair[0] == name)?[1];

    /// <summary>A name with spaces or non-ASCII bytes is quoted, with C escapes for single bytes.</summary>
    private static string Unquote(string token)
    {
        if (token is not ['"', .. var escaped, '"'])
            return token;
        try
        {
            return Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(Regex.Unescape(escaped)));
        }
        catch (ArgumentException e)
        {
            throw new IOException($"The AOF manifest has an invalid file name: {token}", e);
        }
    }

    [GeneratedRegex("""
        "(\\.|[^"\\])*"|\S+
        """)]
    private static partial Regex Token();
}
