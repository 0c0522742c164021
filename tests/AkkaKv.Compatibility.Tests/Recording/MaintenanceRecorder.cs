using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Gateway.Shards;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>Takes a store of a release through staging, uploads, changes of its settings and of its servers, and archives it.</summary>
internal static class MaintenanceRecorder
{
    private const string Users = "user default on nopass ~* &* +@all\nuser staged on nopass %R~staged:* &news -@all +get";
    private const string VamanaOptions = "COMPRESSION LeanVec4x8 GRAPH_MAX_DEGREE 24 TRAINING_THRESHOLD 2048 REDUCE 3";

    public static void Record(ServerBuild release, string archive)
    {
        using var cluster = new MixedBuildCluster(3, configured: 1);
        var fixture = new Fixture(Directory.CreateDirectory(cluster.At("fixture")).FullName);
        var (source, usersFile) = (cluster.At("source"), cluster.At("users.acl"));
        File.WriteAllText(usersFile, "user default on nopass ~* &* +@all\nuser configured on nopass ~own:* &news +@all\n");
        var users = $"users-file = \"{usersFile}\"";

        using (var client = cluster.StartAndConnect(release, $"snapshot-after = 64KiB, {users}"))
        {
            // A new store serves clients shortly before it has raised its feature level.
            cluster[1].Process.WaitUntil(() => !client.Request("STAGE", "END", "1").IsError, "the feature level is raised");
            RunScriptInContext(cluster);
            ChangeSettings(client);
            ChangeServers(cluster, release, users);
            RecordingWorkload.Fill(client, "staged");
            Run("backup", source);

            // The server's own snapshot holds this area, and the log continues it.
            new StagedData(client, id: 1, source).SendUpToTheMiddleOfACollection();
            FixtureRecorder.ForceSnapshot(cluster, client);
        }

        cluster.Stop(1);
        if (Fixture.Load(source).Level >= FeatureLevel.V8) SetExpiryByALateClock(cluster, release, $"snapshot-after = 1GiB, {users}");
        var usesLevel7 = Fixture.Load(source).Level >= FeatureLevel.V7;
        if (usesLevel7) cluster[1].Environment["DOTNET_GCHeapHardLimit"] = MemoryLimitWorkload.HeapLimit;
        using (var client = cluster.StartAndConnect(release, $"snapshot-after = 1GiB, {users}"))
        {
            if (usesLevel7) MemoryLimitWorkload.Run(client);
            CommitWithHold(client, source);
            client.Require("ACL", "LOAD");
            new StagedData(client, id: 2, source).Commit("USERS", Users);
            if (Fixture.Load(source).Level >= FeatureLevel.V6)
            {
                UseLevel6(client, source);
                FoundAndDissolveDeployment(cluster, client);
            }

            if (usesLevel7) UseLevel7(client);
            Upload(client);
            AbandonArea(client);

            // The backup and the end of the log hold this area, which neither `restore` nor `recover` may make visible.
            client.Require("DEL", "staged:list");
            new StagedData(client, id: 4, source).SendUpToTheMiddleOfACollection();
            FixtureRecorder.Describe(fixture, client);
            Run("backup", fixture.Backup);
        }

        FixtureRecorder.TakeData(cluster, release, fixture, takesSnapshots: true);
        FixtureRecorder.Archive(fixture, archive);

        void Run(params string[] arguments) => release.Run([.. arguments, "--servers", cluster[1].Address]);
    }

    /// <summary>Logs a lead of the cluster time, and a reply that depends on it.</summary>
    private static void SetExpiryByALateClock(MixedBuildCluster cluster, ServerBuild release, string settings)
    {
        WrongClock.Set(cluster[1], "-1d");
        using (var client = cluster.StartAndConnect(release, settings))
        {
            var expiry = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeSeconds();
            client.Require("SET", "late", "1", "EXAT", $"{expiry}");
            var stored = client.Require("EVAL", "return redis.call('EXPIRETIME', KEYS[1]) * redis.call('DEL', KEYS[1])", "1", "late");
            Assert.InRange(stored.Integer - expiry, 86_000, 86_400);
        }

        cluster.Stop(1);
        WrongClock.Correct(cluster[1]);
    }

    private static void ChangeSettings(RawClient client) => Corpus.Parse("""
        CONFIG SET maxmemory 1gb maxmemory-policy volatile-ttl
        CONFIG SET hash-max-ziplist-entries 1 list-max-listpack-size -1
        HSET settings a 1 b 2
        EVAL "return redis.call('SET', KEYS[2], redis.call('OBJECT', 'ENCODING', KEYS[1]))" 2 settings encoding
        """).ForEach(command => client.Require(command));

    /// <summary>The store has cluster mode off, so its deployment ends with the removal of the only other shard.</summary>
    private static void FoundAndDissolveDeployment(MixedBuildCluster cluster, RawClient client)
    {
        var own = Report().Listing!;
        client.Require("SHARD", "CREATE", Encoding.Latin1.GetString(ShardEncoder.Encode(own)));
        client.Require("SHARD", "ADD", Encoding.Latin1.GetString(ShardEncoder.Encode(own with { Cluster = new(Guid.NewGuid()) })));
        client.Require("SHARD", "REMOVE", "1");
        cluster[1].Process.WaitUntil(() => Report().State is null, "the deployment is dissolved");

        ShardReport Report() => ShardReport.Parse(client.Require("SHARD", "STATE"));
    }

    /// <summary>Ends with server 1 as the only voter, so that it can go on alone.</summary>
    private static void ChangeServers(MixedBuildCluster cluster, ServerBuild release, string settings)
    {
        cluster.Configure(settings);
        Member(["add", "2", .. cluster[2].AddressOptions, "--no-wait"]);
        Join(2);
        Member(["add", "2", .. cluster[2].AddressOptions]);
        Join(3);
        Member(["add", "3", .. cluster[3].AddressOptions, "--read-replica"]);
        Member(["remove", "2"]);
        cluster[2].Kill();
        cluster.Stop(3);

        void Join(int id)
        {
            cluster[id].Join = cluster[1].Address;
            cluster.Start(id, release);
        }

        void Member(string[] arguments) => release.Run(["member", .. arguments, "--servers", cluster[1].Address]);
    }

    /// <summary>Finishes area 1. The key that expires meanwhile stays readable until the hold ends.</summary>
    private static void CommitWithHold(RawClient client, string source)
    {
        new StagedData(client, id: 1, source).Commit("HOLD");
        client.Require("SET", "held", "1", "PX", "1");
        Thread.Sleep(100);
        client.Require("STAGE", "RENEW", "1");
        Assert.Equal(2, client.Require("INCR", "held").Integer);
        client.Require("STAGE", "END", "1");
        Assert.Equal(1, client.Require("INCR", "held").Integer);
    }

    /// <summary>Merges a restore's code with changes made meanwhile, and logs users and counters that earlier levels refuse.</summary>
    private static void UseLevel6(RawClient client, string source)
    {
        var area = new StagedData(client, id: 5, source, "REPLACEKEYS");
        client.Require("FUNCTION", "LOAD", "#!lua name=meanwhile\nredis.register_function('meanwhile', function() return 1 end)");
        client.Require("SCRIPT", "LOAD", "return 'meanwhile'");
        Assert.Null(UserList.Read(Users + " %R~* %W~*", out var users));
        area.Commit("USERS", Encoding.Latin1.GetString(UserArgument.Encode(users, Features.V6)));

        string[] readTime = ["EVAL", "return redis.call('RPUSH', KEYS[1], redis.call('TIME')[2])", "1", "times"];
        client.Pipeline([readTime, readTime, readTime]);

        client.Require("XADD", "overflowed", "1-1", "f", "v");
        client.Require("XSETID", "overflowed", "1-1", "ENTRIESADDED", $"{long.MaxValue}");
        client.Require("XADD", "overflowed", "2-1", "f", "v");
        client.Require("RESTORE", "overflowed", "0", Encoding.Latin1.GetString(client.Require("DUMP", "overflowed").Bytes.Span), "REPLACE");
    }

    /// <summary>Stores every parameter of SVS-VAMANA, and logs a query whose result depends on the default dialect.</summary>
    private static void UseLevel7(RawClient client) => Corpus.Parse($"""
        FT.CREATE vamana PREFIX 1 vamana: SCHEMA t TEXT v VECTOR SVS-VAMANA 14 TYPE FLOAT16 DIM 8 DISTANCE_METRIC L2 {VamanaOptions}
        HSET vamana:1 t apple
        CONFIG SET search-default-dialect 2
        EVAL "return redis.call('SET', KEYS[1], redis.call('FT.SEARCH', 'vamana', '-apple pear')[1])" 1 dialect
        """).ForEach(command => client.Require(command));

    /// <summary>Logs a script with the permissions of a user from the configuration, and with the subscribers of its channel.</summary>
    private static void RunScriptInContext(MixedBuildCluster cluster)
    {
        using RawClient subscriber = cluster[1].Connect(), client = cluster[1].Connect();
        subscriber.Require("SUBSCRIBE", "news");
        client.Require("AUTH", "configured", "any");
        client.Require("EVAL", "return {redis.call('PUBLISH', ARGV[1], 1), redis.pcall('SET', 'other', 1)}", "0", "news");
    }

    /// <summary>Sends a command and a transaction that are too long for one entry.</summary>
    private static void Upload(RawClient client)
    {
        string[] values = [.. "abc".Select(static letter => new string(letter, 600_000))];
        client.Require(["RPUSH", "uploaded", .. values]);
        client.Pipeline([["MULTI"], .. values.Select(static value => new[] { "SET", "uploaded:last", value })]);
        client.Require("EXEC");
        client.Require("LTRIM", "uploaded", "1", "1");
    }

    /// <summary>Leaves an area to its timeout, at which the idle leader logs an entry.</summary>
    private static void AbandonArea(RawClient client)
    {
        client.Require("STAGE", "BEGIN", "3", "REPLACE");
        Thread.Sleep(TimeSpan.FromMilliseconds(StagingState.TimeoutMilliseconds) + TimeSpan.FromSeconds(3));
        Assert.True(client.Request("STAGE", "RENEW", "3").IsError);
    }
}
