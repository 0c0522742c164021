using System.IO.Compression;
using AkkaKv.Compatibility.Tests.Servers;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>
/// Runs the workloads on a real server of a release, and archives its files together with the content that the release reports.
/// </summary>
internal static class FixtureRecorder
{
    public static void Record(ServerBuild release, string archive)
    {
        using var cluster = new MixedBuildCluster(1);
        var fixture = new Fixture(Directory.CreateDirectory(cluster.PathOf("fixture")).FullName);

        if (!release.IsStringsOnly)
        {
            using (var client = Start(cluster, release, "max-memory = 2MiB, max-memory-policy = volatile-random"))
                RecordingWorkload.ExhaustMemory(client);
            cluster.Stop(1);
        }

        using (var client = Start(cluster, release, "snapshot-after = 64KiB"))
        {
            RecordingWorkload.Flush(client);
            RecordingWorkload.Fill(client, "snapshot", release.IsStringsOnly);
            ForceSnapshot(cluster, client);
        }

        cluster.Stop(1);
        using (var client = Start(cluster, release, "snapshot-after = 1GiB"))
        {
            RecordingWorkload.Fill(client, "log", release.IsStringsOnly);
            RecordingWorkload.ExhaustBudgets(client);
            Corpus.RunCommands(client, release.IsStringsOnly);
            if (!release.IsStringsOnly)
            {
                Corpus.RunScripts(client);
                using var restricted = cluster.Connect(1);
                RecordingWorkload.RunAsRestrictedUser(restricted);
                File.WriteAllLines(fixture.Users, ContentDump.Users(client));
                File.WriteAllLines(fixture.Functions, ContentDump.Functions(client));
                release.Run("backup", fixture.Backup, "--servers", cluster.Address(1));
            }

            File.WriteAllLines(fixture.Keys, ContentDump.Keys(client));
        }

        cluster.Kill(1);
        Directory.Move(cluster.DataDirectory(1), fixture.DataDirectory);
        if (!release.IsStringsOnly) File.WriteAllLines(fixture.Results, new ReleaseLoadContext(release).Replay(fixture.DataDirectory));

        // The reserve is only preallocated space, which a server creates again.
        File.Delete(Path.Combine(fixture.DataDirectory, "reserve"));
        ZipFile.CreateFromDirectory(fixture.Root, archive, CompressionLevel.SmallestSize, includeBaseDirectory: false);
        Console.WriteLine($"{archive}: {File.ReadAllLines(fixture.Keys).Length} keys, {new FileInfo(archive).Length / 1024} KiB");
    }

    public static RespClient Start(MixedBuildCluster cluster, ServerBuild release, string settings)
    {
        cluster.Start(1, release, settings);
        cluster.WaitUntilReady(1);
        return cluster.Connect(1);
    }

    /// <summary>Writes until a snapshot holds all earlier data. The first new one may have been started too early for that.</summary>
    private static void ForceSnapshot(MixedBuildCluster cluster, RespClient client)
    {
        string[] Snapshots() => Directory.GetFiles(cluster.DataDirectory(1), "snapshot-*.kv");
        for (var round = 0; round < 2; round++)
        {
            var before = Snapshots();
            cluster[1].WaitUntil(
                () => !client.Require("SET", "filler", new string('f', 16 * 1024)).IsNull && Snapshots().Except(before).Any(),
                "a snapshot is written");
        }
    }
}
