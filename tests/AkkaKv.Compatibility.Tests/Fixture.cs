using System.IO.Compression;
using AkkaKv.Core.State;

namespace AkkaKv.Compatibility.Tests;

/// <summary>The files of one release's fixture, in a directory. README.md describes them.</summary>
internal sealed class Fixture(string root)
{
    /// <summary>The release that had only strings, and no backups.</summary>
    public const string FirstRelease = "3d2f6b6";

    /// <summary>Release 0.2.0.</summary>
    public const string SecondVersion = "375347b";

    /// <summary>The fixtures of builds between releases, and of the working tree.</summary>
    public static IEnumerable<string> Unreleased => ["d039320", "dcb6dba", "current"];

    public string Root => root;

    public string DataDirectory => Path.Combine(root, "data");

    public string Backup => Path.Combine(root, "backup");

    public string Keys => Path.Combine(root, "keys.txt");

    public string Users => Path.Combine(root, "users.txt");

    public string Functions => Path.Combine(root, "functions.txt");

    public string Indexes => Path.Combine(root, "indexes.txt");

    public string Results => Path.Combine(root, "results.txt");

    public string SnapshotDirectory => Path.Combine(root, "snapshots");

    /// <summary>The paths of the snapshots that were taken for a <see cref="Situation"/>.</summary>
    public IEnumerable<string> Snapshots => Directory.GetFiles(SnapshotDirectory).Order();

    /// <summary>The names of the releases that have a fixture.</summary>
    public static IEnumerable<string> Releases => ReleasesIn("");

    public static IEnumerable<string> ReleasesWithMaintenance => ReleasesIn("Maintenance");

    public static IEnumerable<string> ReleasesIn(string folder) =>
        Directory.GetFiles(Archives(folder), "*.zip").Select(static path => Path.GetFileNameWithoutExtension(path)).Order();

    /// <param name="folder">The subfolder of <c>Fixtures</c> that has the archive.</param>
    public static Fixture Extract(string release, string directory, string folder = "")
    {
        ZipFile.ExtractToDirectory(Path.Combine(Archives(folder), $"{release}.zip"), directory);
        return new Fixture(directory);
    }

    public static Fixture ExtractMaintenance(string release, string directory) => Extract(release, directory, "Maintenance");

    /// <summary>Extracts the stores of a release that have <see cref="Snapshots"/>.</summary>
    public static IReadOnlyList<Fixture> ExtractWithSnapshots(string release, string directory) =>
    [
        ExtractMaintenance(release, Path.Combine(directory, "maintenance")),
        .. DeploymentFixture.Extract(release, Path.Combine(directory, "deployment")).Shards,
    ];

    /// <summary>Loads a backup, or one of the <see cref="Snapshots"/>.</summary>
    public static KeyValueState Load(string snapshot)
    {
        var reader = new SnapshotReader();
        reader.Append(File.ReadAllBytes(snapshot));
        return reader.Complete();
    }

    /// <summary>Asserts that a server has the keys of this fixture, and its users, functions and indexes if it has any.</summary>
    public void AssertIsContentOf(RawClient client)
    {
        Lines.AssertEqual(File.ReadAllLines(Keys), ContentDump.Keys(client), "Keys");
        if (!File.Exists(Users)) return;
        Lines.AssertEqual(File.ReadAllLines(Users), ContentDump.Users(client), "Users");
        Lines.AssertEqual(File.ReadAllLines(Functions), ContentDump.Functions(client), "Functions");

        // The fixtures of deployments have no indexes.
        var indexes = File.Exists(Indexes) ? File.ReadAllLines(Indexes) : [];
        if (indexes is []) Assert.Empty(ContentDump.Indexes(client));
        else Lines.AssertEqual(indexes, ContentDump.Indexes(client), "Indexes");
    }

    private static string Archives(string folder) => Path.Combine(AppContext.BaseDirectory, "Fixtures", folder);
}
