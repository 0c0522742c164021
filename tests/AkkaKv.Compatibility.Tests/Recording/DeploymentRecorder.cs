using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Resp;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>
/// Grows a release's store into three shards, moves slots in both directions, replaces and removes one, and archives the files.
/// </summary>
internal static class DeploymentRecorder
{
    private const string Settings = "redis-cluster = on, snapshot-after = 1GiB";

    public static void Record(ServerBuild release, string archive)
    {
        using MixedBuildCluster first = new(1), second = new(1), third = new(1), lost = new(1);
        var fixture = new DeploymentFixture(first.At("fixture"));
        var usersFile = first.At("users.acl");
        File.WriteAllText(usersFile, "user default on nopass ~* &* +@all\nuser configured on nopass ~own:* +get\n");

        // Without cluster mode, shard 0 has keys in several databases and commands on several slots in its log.
        var users = $"users-file = \"{usersFile}\"";
        using (var client = first.StartAndConnect(release, $"snapshot-after = 1GiB, {users}"))
            RecordingWorkload.FillKeys(client, "before");
        first.Stop(1);

        var settings = $"{Settings}, {users}";
        using (RawClient zero = first.StartAndConnect(release, settings), one = second.StartAndConnect(release, settings),
            two = third.StartAndConnect(release, settings))
        {
            // Shard 0 logs the users of its configuration only while no command has changed them.
            Run("shard", "add", second[1].Address);
            RecordingWorkload.Define(zero, "before");

            // The first moves are aborted, because their target has no memory.
            one.Require("CONFIG", "SET", "maxmemory", "1");
            Run("shard", "rebalance", "--no-wait");
            first[1].Process.WaitUntil(() => StateOf(zero).IsStuck, "a move is aborted");
            one.Require("CONFIG", "SET", "maxmemory", "0");
            Run("shard", "rebalance");
            ChangeDefinitions(one);
            if (ShardReport.Parse(one.Require("SHARD", "STATE")).Level >= FeatureLevel.V6) ChangeIndexes(one);
            AccessBothShards(zero);
            AccessBothShards(one);

            // In a transaction, only this shard loads the script. It then sends it to shard 0.
            var unshared = one.Pipeline([["MULTI"], ["SCRIPT", "LOAD", "return 'unshared'"], ["EXEC"]])[^1].Items[0].Text;
            first[1].Process.WaitUntil(() => zero.Require("SCRIPT", "EXISTS", unshared).Items[0].Integer == 1, "shard 0 has the script");
            if (ShardReport.Parse(zero.Require("SHARD", "STATE")).Level >= FeatureLevel.V6) ReplaceLostShard(zero);
            else Run("shard", "add", third[1].Address);
            Run("shard", "move", "9000-9999", "2");
            Run("shard", "remove", "2");
            Run("shard", "move", "12000-16383", "0");

            foreach (var (shard, client) in fixture.Shards.Zip([zero, one, two]))
            {
                Directory.CreateDirectory(shard.Root);
                File.WriteAllLines(shard.Keys, ContentDump.Keys(client));
            }

            FixtureRecorder.Describe(fixture.Whole, one);
            File.WriteAllLines(
                fixture.Whole.Keys, fixture.Shards.SelectMany(static shard => File.ReadAllLines(shard.Keys)).Order(StringComparer.Ordinal));
            Run("backup", fixture.Whole.Backup);
        }

        foreach (var (shard, cluster) in fixture.Shards.Zip([first, second, third]))
            FixtureRecorder.TakeData(cluster, release, shard, takesSnapshots: true);
        FixtureRecorder.Archive(fixture.Whole, archive);

        void Run(params string[] arguments) => release.Run([.. arguments, "--servers", first[1].Address]);

        void ReplaceLostShard(RawClient zero)
        {
            lost.StartAndConnect(release, settings).Dispose();
            Run("shard", "add", lost[1].Address);
            zero.Require("SET", $"{{{HashSlot.TagFor(1)}}}lost", new string('x', 1_000_000));
            Run("shard", "move", "1", "2");
            Run("shard", "move", "1", "0", "--rate", "64kb", "--no-wait");
            first[1].Process.WaitUntil(() => StateOf(zero).Incoming is not null, "a copy begins");
            lost.Stop(1);
            first[1].Process.WaitUntil(() => StateOf(zero).Incoming is null, "the copy is discarded");
            Run("shard", "move", "0", "2", "--no-wait");
            first[1].Process.WaitUntil(() => !StateOf(zero).Deferred.IsEmpty, "a move is deferred");
            Run("shard", "cancel");
            Run("shard", "replace", "2", third[1].Address, "--empty");
        }
    }

    private static ShardState StateOf(RawClient client) => ShardReport.Parse(client.Require("SHARD", "STATE")).State!;

    private static void ChangeDefinitions(RawClient client) => Corpus.Parse("""
        ACL SETUSER after on >secret ~own:* +@read
        ACL DELUSER before-selector
        FUNCTION LOAD "#!lua name=after\nredis.register_function('after', function() return 1 end)"
        FUNCTION LOAD "#!lua name=after\nredis.register_function('after', function() return 1 end)"
        FUNCTION DELETE missing
        SCRIPT FLUSH
        SCRIPT LOAD "return 'after'"
        """).ForEach(command => client.Require(command));

    /// <summary>No index remains, because a shard that is started alone could not be queried.</summary>
    private static void ChangeIndexes(RawClient client) => Corpus.Parse("""
        FT.CREATE spread PREFIX 1 spread: SCHEMA n NUMERIC
        FT.ALIASADD spread:alias spread
        FT.ALTER spread SCHEMA ADD t TAG
        FT.DROPINDEX spread
        """).ForEach(command => client.Require(command));

    /// <summary>Logs the replies that depend on the ownership of slots.</summary>
    private static void AccessBothShards(RawClient client)
    {
        foreach (var key in new[] { 0, HashSlot.Count - 1 }.Select(static slot => $"{{{HashSlot.TagFor(slot)}}}counter"))
            client.Pipeline([["INCR", key], ["EVAL", "return redis.pcall('INCR', ARGV[1])", "0", key], ["MULTI"], ["INCR", key], ["EXEC"]]);
        client.Request("EVAL", "return {redis.call('DBSIZE'), redis.pcall('SWAPDB', 0, 1)}", "0");
        client.Pipeline([["MULTI"], ["SCRIPT", "LOAD", "return 'in a transaction'"], ["EXEC"]]);
    }
}
