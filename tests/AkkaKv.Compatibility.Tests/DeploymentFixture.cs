namespace AkkaKv.Compatibility.Tests;

/// <summary>The files of a deployment that one release has written, in a directory. README.md describes them.</summary>
internal sealed class DeploymentFixture(string root)
{
    /// <summary>The last shard has been removed, and has no keys.</summary>
    public const int ShardCount = 3;

    private const string Folder = "Deployments";

    /// <summary>The names of the releases that have such a fixture.</summary>
    public static IEnumerable<string> Releases => Fixture.ReleasesIn(Folder);

    /// <summary>The backup, the keys, the users and the functions of the whole deployment.</summary>
    public Fixture Whole { get; } = new(root);

    /// <summary>The data directory, the keys and the results of each shard.</summary>
    public IReadOnlyList<Fixture> Shards { get; } =
        [.. Enumerable.Range(0, ShardCount).Select(shard => new Fixture(Path.Combine(root, $"shard-{shard}")))];

    public static DeploymentFixture Extract(string release, string directory) => new(Fixture.Extract(release, directory, Folder).Root);
}
