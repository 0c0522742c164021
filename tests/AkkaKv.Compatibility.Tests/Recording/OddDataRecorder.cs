namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>Archives a store whose snapshot and backup 0.2.0 writes, but cannot read back correctly itself.</summary>
internal static class OddDataRecorder
{
    private const string Max = "9223372036854775807";

    public static void Record(ServerBuild release, string archive)
    {
        using var cluster = new MixedBuildCluster(1);
        var fixture = new Fixture(Directory.CreateDirectory(cluster.At("fixture")).FullName);
        using (var client = cluster.StartAndConnect(release, "snapshot-after = 64KiB, log-retention = 0"))
        {
            cluster[1].Process.WaitUntil(() => !client.Request("STAGE", "END", "1").IsError, "the feature level is raised");
            string[][] commands =
            [
                ["XADD", "overflowed", "1-1", "f", "v"], ["XSETID", "overflowed", "1-1", "ENTRIESADDED", Max],
                ["XADD", "overflowed", "2-1", "f", "v"], ["XGROUP", "CREATE", "overflowed", "g", "0"],
                ["XCLAIM", "overflowed", "g", "c", "0", "1-1", "FORCE", "RETRYCOUNT", Max], ["XCLAIM", "overflowed", "g", "c", "0", "1-1"],
                ["FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('one', function() return 1 end)"],
                ["ACL", "SETUSER", "reordered", "on", "nopass", "~app:*", "%R~*", "%W~*"],
                ["ACL", "SETUSER", "on", "on", "nopass", "(~a) +get)"],
                ["ACL", "SETUSER", "line-break", "on", "nopass", "(~a\n# +get)"],
            ];
            Array.ForEach(commands, command => client.Require(command));

            // The release verifies a backup by reading it, so the backup must precede the users that it refuses altogether.
            client.Require("ACL", "DELUSER", "on", "line-break");
            release.Run("backup", fixture.Backup, "--servers", cluster[1].Address);
            Array.ForEach(commands[^2..], command => client.Require(command));
            client.Require("ACL", "SETUSER", "app", "on", "nopass", "+@all", "%R~*", "~app:*");
            client.Require("ACL", "SETUSER", "app", "%W~*");
            FixtureRecorder.ForceSnapshot(cluster, client);
            FixtureRecorder.Describe(fixture, client);
        }

        cluster.Stop(1);
        Directory.Move(cluster[1].DataDirectory, fixture.DataDirectory);
        File.Delete(Path.Combine(fixture.DataDirectory, "reserve"));
        FixtureRecorder.Archive(fixture, archive);
    }
}
