using System.IO.Compression;

namespace AkkaKv.Compatibility.Tests;

/// <summary>The files of one release's fixture, in a directory. README.md describes them.</summary>
internal sealed class Fixture(string root)
{
    /// <summary>The release that had only strings, and no backups.</summary>
    public const string FirstRelease = "3d2f6b6";

    public string Root => root;

    public string DataDirectory => Path.Combine(root, "data");

    public string Backup => Path.Combine(root, "backup");

    public string Keys => Path.Combine(root, "keys.txt");

    public string Users => Path.Combine(root, "users.txt");

    public string Functions => Path.Combine(root, "functions.txt");

    public string Results => Path.Combine(root, "results.txt");

    /// <summary>The names of the releases that have a fixture.</summary>
    public static IEnumerable<string> Releases =>
        Directory.GetFiles(Archives, "*.zip").Select(static path => Path.GetFileNameWithoutExtension(path)).Order();

    private static string Archives => Path.Combine(AppContext.BaseDirectory, "Fixtures");

    public static Fixture Extract(string release, string directory)
    {
        ZipFile.ExtractToDirectory(Path.Combine(Archives, $"{release}.zip"), directory);
        return new Fixture(directory);
    }
}
