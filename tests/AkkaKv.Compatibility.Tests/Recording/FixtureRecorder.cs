using System.IO.Compression;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>
/// Runs the workloads on a real server of a release, and archives its files together with the content that the release reports.
/// </summary>
internal static class FixtureRecorder
{
    public static void Record(ServerBuild release, string archive)
    {
        using var cluster = new MixedBuildCluster(1);
        var fixture = new Fixture(Directory.CreateDirectory(cluster.At("fixture")).FullName);

        using (var client = cluster.StartAndConnect(release, "max-memory = 2MiB, max-memory-policy = volatile-random"))
            RecordingWorkload.ExhaustMemory(client);

        cluster.Stop(1);
        using (var client = cluster.StartAndConnect(release, "snapshot-after = 64KiB"))
        {
            RecordingWorkload.Flush(client);
            RecordingWorkload.Fill(client, "snapshot");
            ForceSnapshot(cluster, client);
        }

        cluster.Stop(1);
        using (var client = cluster.StartAndConnect(release, "snapshot-after = 1GiB"))
        {
            RecordingWorkload.Fill(client, "log");
            BeginSecondSegment(cluster, client);
            RecordingWorkload.ExhaustBudgets(client);
            Corpus.RunCommands(client);
            Corpus.RunScripts(client);
            using var restricted = cluster[1].Connect();
            RecordingWorkload.RunAsRestrictedUser(restricted);
            Describe(fixture, client);
            release.Run("backup", fixture.Backup, "--servers", cluster[1].Address);
        }

        TakeData(cluster, release, fixture, takesSnapshots: false);
        Archive(fixture, archive);
    }

    /// <summary>Writes the content that a server reports.</summary>
    public static void Describe(Fixture fixture, RawClient client)
    {
        File.WriteAllLines(fixture.Keys, ContentDump.Keys(client));
        File.WriteAllLines(fixture.Users, ContentDump.Users(client));
        File.WriteAllLines(fixture.Functions, ContentDump.Functions(client));
        File.WriteAllLines(fixture.Indexes, ContentDump.Indexes(client));
    }

    /// <summary>Kills server 1, moves its data into the fixture, and lets the release replay it.</summary>
    /// <param name="takesSnapshots">See <see cref="LogReplayer.Record"/>.</param>
    public static void TakeData(MixedBuildCluster cluster, ServerBuild release, Fixture fixture, bool takesSnapshots)
    {
        cluster[1].Kill();
        Directory.Move(cluster[1].DataDirectory, fixture.DataDirectory);
        new ReleaseLoadContext(release).Record(fixture, takesSnapshots);

        // The reserve is only preallocated space, which a server creates again.
        File.Delete(Path.Combine(fixture.DataDirectory, "reserve"));
    }

    /// <summary>Writes the archive, in place of an earlier one.</summary>
    public static void Archive(Fixture fixture, string archive)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(archive)!);
        File.Delete(archive);
        ZipFile.CreateFromDirectory(fixture.Root, archive, CompressionLevel.SmallestSize, includeBaseDirectory: false);
        Console.WriteLine($"{archive}: {File.ReadAllLines(fixture.Keys).Length} keys, {new FileInfo(archive).Length / 1024} KiB");
    }

    /// <summary>Writes until a snapshot holds all earlier data. The first new one may have been started too early for that.</summary>
    public static void ForceSnapshot(MixedBuildCluster cluster, RawClient client)
    {
        string[] Snapshots() => Directory.GetFiles(cluster[1].DataDirectory, "snapshot-*.kv");
        for (var round = 0; round < 2; round++)
        {
            var before = Snapshots();
            cluster[1].Process.WaitUntil(
                () => !client.Require("SET", "filler", new string('f', 16 * 1024)).IsNull && Snapshots().Except(before).Any(),
                "a snapshot is written");
        }
    }

    private static void BeginSecondSegment(MixedBuildCluster cluster, RawClient client)
    {
        while (Directory.GetFiles(cluster[1].DataDirectory, "log-0*.wal").Length < 2)
            client.Require("SET", "filler", new string('f', 64 * 1024));
    }
}
