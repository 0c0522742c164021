namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>Archives the series of a continuous backup: one backup, and the log of two runs of the archiver.</summary>
internal static class SeriesRecorder
{
    public const string Folder = "Series";

    public static string SeriesOf(Fixture fixture) => Path.Combine(fixture.Root, "series") + Path.DirectorySeparatorChar;

    /// <summary>The content of the store between the two runs.</summary>
    public static Fixture EarlierOf(Fixture fixture) => new(Path.Combine(fixture.Root, "earlier"));

    /// <summary>The file that has the time of <see cref="EarlierOf"/>, as <c>--until</c> takes it.</summary>
    public static string EarlierTimeOf(Fixture fixture) => Path.Combine(EarlierOf(fixture).Root, "time.txt");

    public static void Record(ServerBuild release, string archive)
    {
        using var cluster = new MixedBuildCluster(1);
        var fixture = new Fixture(cluster.At("fixture"));
        Directory.CreateDirectory(SeriesOf(fixture));
        Directory.CreateDirectory(EarlierOf(fixture).Root);
        using var client = cluster.StartAndConnect(release, "snapshot-after = 1GiB");

        RecordingWorkload.Fill(client, "backup");
        var time = Follow("read back and verified", () => RecordingWorkload.Fill(client, "first"));
        FixtureRecorder.Describe(EarlierOf(fixture), client);
        File.WriteAllText(EarlierTimeOf(fixture), time);

        Follow("Archiving the log", () =>
        {
            RecordingWorkload.Fill(client, "second");
            Corpus.RunCommands(client);
        });
        FixtureRecorder.Describe(fixture, client);
        FixtureRecorder.Archive(fixture, archive);

        // Returns the time until which the archiver has stored all writes.
        string Follow(string awaitedOutput, Action write)
        {
            using var archiver = release.Start(["backup", SeriesOf(fixture), "--follow", "--servers", cluster[1].Address]);
            Wait.For(() => archiver.WaitForOutputAsync(awaitedOutput));
            write();
            archiver.Terminate();
            Wait.For(async () => Assert.Equal(0, await archiver.ExitCodeAsync()));
            return archiver.Output.Split("All writes until ")[1].Split(' ')[0];
        }
    }
}
