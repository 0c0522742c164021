using System.Text;

namespace AkkaKv.Tidy.Tests;

/// <summary>A file of the repository. Its path is relative to the root and uses forward slashes.</summary>
internal sealed record SourceFile(string Path, byte[] Bytes)
{
    public string Text => Encoding.UTF8.GetString(Bytes);

    /// <summary>The lines with their one-based numbers.</summary>
    public IEnumerable<(int Number, string Line)> Lines => Text.Split('\n').Select((line, i) => (i + 1, line));
}

/// <summary>All files in the repository except generated ones.</summary>
internal static class Repository
{
    private static readonly HashSet<string> GeneratedFolders =
        [".git", ".vs", ".idea", "bin", "obj", "data", "artifacts", "TestResults", "BenchmarkDotNet.Artifacts"];

    public static string Root => Checkout.Root;

    public static IReadOnlyList<SourceFile> Files { get; } = [.. FilesBelow(Root).OrderBy(file => file.Path, StringComparer.Ordinal)];

    public static IEnumerable<SourceFile> WithExtension(params string[] extensions) =>
        Files.Where(file => extensions.Contains(System.IO.Path.GetExtension(file.Path)));

    /// <summary>Returns the C# files under a folder.</summary>
    public static IEnumerable<SourceFile> CSharp(string folder) =>
        WithExtension(".cs").Where(file => file.Path.StartsWith(folder + "/", StringComparison.Ordinal));

    private static IEnumerable<SourceFile> FilesBelow(string folder)
    {
        foreach (var path in Directory.EnumerateFiles(folder))
            yield return new SourceFile(System.IO.Path.GetRelativePath(Root, path).Replace('\\', '/'), File.ReadAllBytes(path));

        foreach (var child in Directory.EnumerateDirectories(folder).Where(
            path => !GeneratedFolders.Contains(System.IO.Path.GetFileName(path))))
        {
            foreach (var file in FilesBelow(child))
                yield return file;
        }
    }
}
