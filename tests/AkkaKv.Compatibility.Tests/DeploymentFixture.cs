using System.IO.Compression;

namespace AkkaKv.Compatibility.Tests;

/// <summary>The files of a deployment that one release has written, in a directory. README.md describes them.</summary>
internal sealed class DeploymentFixture(string root)
{
    public const int ShardCount = 2;

    /// <summary>The names of the releases that have such a fixture.</summary>
    public static IEnumerable<string> Releases =>
        Directory.GetFiles(Archives, "*.zip").Select(static path => Path.GetFileNameWithoutExtension(path)).Order();

    /// <summary>The backup, the users and the functions of the whole deployment.</summary>
    public Fixture Whole { get; } = new(root);

    /// <summary>The data directory, the keys and the results of each shard.</summary>
    public IReadOnlyList<Fixture> Shards { get; } =
        [.. Enumerable.Range(0, ShardCount).Select(shard => new Fixture(Path.Combine(root, $"shard-{shard}")))];

    private static string Archives => Path.Combine(AppContext.BaseDirectory, "Fixtures", "Deployments");

    public static DeploymentFixture Extract(string release, string directory)
    {
        ZipFile.ExtractToDirectory(Path.Combine(Archives, $"{release}.zip"), directory);
        return new DeploymentFixture(directory);
    }
}
