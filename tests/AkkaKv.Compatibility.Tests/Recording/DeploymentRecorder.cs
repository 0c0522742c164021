using System.IO.Compression;
using AkkaKv.Compatibility.Tests.Servers;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>Grows a store of a release into two shards, moves slots in both directions, and archives the files.</summary>
internal static class DeploymentRecorder
{
    private const string Settings = "redis-cluster = on, snapshot-after = 1GiB";

    public static void Record(ServerBuild release, string archive)
    {
        using MixedBuildCluster first = new(1), second = new(1);
        MixedBuildCluster[] shards = [first, second];
        var fixture = new DeploymentFixture(first.PathOf("fixture"));
        using (var client = FixtureRecorder.Start(first, release, "snapshot-after = 1GiB"))
            RecordingWorkload.Fill(client, "before");
        first.Stop(1);

        using (RespClient zero = FixtureRecorder.Start(first, release, Settings), one = FixtureRecorder.Start(second, release, Settings))
        {
            Run("shard", "add", second.Address(1));
            Run("shard", "rebalance");
            ChangeDefinitions(one);
            AccessBothShards(zero);
            AccessBothShards(one);
            Run("shard", "move", "12000-16383", "0");

            foreach (var (shard, client) in fixture.Shards.Zip([zero, one]))
            {
                Directory.CreateDirectory(shard.Root);
                File.WriteAllLines(shard.Keys, ContentDump.Keys(client));
            }

            File.WriteAllLines(fixture.Whole.Users, ContentDump.Users(one));
            File.WriteAllLines(fixture.Whole.Functions, ContentDump.Functions(one));
            Run("backup", fixture.Whole.Backup);
        }

        foreach (var (shard, cluster) in fixture.Shards.Zip(shards))
        {
            cluster.Kill(1);
            Directory.Move(cluster.DataDirectory(1), shard.DataDirectory);
            File.WriteAllLines(shard.Results, new ReleaseLoadContext(release).Replay(shard.DataDirectory));
            File.Delete(Path.Combine(shard.DataDirectory, "reserve"));
        }

        ZipFile.CreateFromDirectory(fixture.Whole.Root, archive, CompressionLevel.SmallestSize, includeBaseDirectory: false);

        void Run(params string[] arguments) => release.Run([.. arguments, "--servers", first.Address(1)]);
    }

    private static void ChangeDefinitions(RespClient client) => Corpus.Parse("""
        ACL SETUSER after on >secret ~own:* +@read
        ACL DELUSER before-selector
        FUNCTION LOAD "#!lua name=after\nredis.register_function('after', function() return 1 end)"
        FUNCTION LOAD "#!lua name=after\nredis.register_function('after', function() return 1 end)"
        FUNCTION DELETE missing
        SCRIPT FLUSH
        SCRIPT LOAD "return 'after'"
        """).ForEach(command => client.Require(command));

    /// <summary>Logs the replies that depend on the ownership of slots.</summary>
    private static void AccessBothShards(RespClient client)
    {
        foreach (var key in new[] { 0, HashSlot.Count - 1 }.Select(static slot => $"{{{HashSlot.TagFor(slot)}}}counter"))
            client.Pipeline([["INCR", key], ["EVAL", "return redis.pcall('INCR', ARGV[1])", "0", key], ["MULTI"], ["INCR", key], ["EXEC"]]);
        client.Send("EVAL", "return {redis.call('DBSIZE'), redis.pcall('SWAPDB', 0, 1)}", "0");
        client.Pipeline([["MULTI"], ["SCRIPT", "LOAD", "return 'in a transaction'"], ["EXEC"]]);
    }
}
