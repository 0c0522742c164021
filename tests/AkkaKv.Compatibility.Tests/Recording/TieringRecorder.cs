using static AkkaKv.Compatibility.Tests.Recording.MemoryLimitWorkload;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>
/// Archives a store with tiering (rule R38). Its log has the limits and costs of values that may be cold, and its checkpoint has an
/// external value whose file is readable again.
/// </summary>
internal static class TieringRecorder
{
    public const string Folder = "Tiering";

    private const string Settings = "tiering = on, max-memory = 8MiB, max-data = 32MiB";
    private const string LacksMemory = "OOM the command and the values that it uses";

    /// <summary>With half a megabyte each, they exceed the memory of a command.</summary>
    private static readonly string[] Keys = [.. Enumerable.Range(0, 56).Select(static key => $"long:{key}")];

    public static void Record(ServerBuild release, string archive)
    {
        using var cluster = new MixedBuildCluster(1);
        var (server, fixture) = (cluster[1], new Fixture(Directory.CreateDirectory(cluster.At("fixture")).FullName));
        server.Environment["DOTNET_GCHeapHardLimit"] = $"{64 << 20:X}";
        using (var client = cluster.StartAndConnect(release, Settings))
        {
            server.Process.WaitUntil(() => client.Info("memory", "tiering_active") == 1, "the limits have tiering");
            UseStrings(client);
            UseCollections(client);
            Import(release, cluster);
            client.Require("FLUSHALL");
            FillTheMemory(client);
            RecordingWorkload.Fill(client, "cold");
            client.Require("SET", "external", "<external>".PadRight(1000));
            client.Require("SET", "renewed", new string('v', 1000));
            FixtureRecorder.Describe(fixture, client);
            Checkpoint(client);
        }

        server.Kill();
        Replace(server.DataDirectory, "<external>"u8, "<exturnal>"u8);
        using (var client = cluster.StartAndConnect(release, $"{Settings}, scrub-interval = 24s"))
        {
            Await("The next snapshot replaces the file");
            Await("values are damaged");
            client.RequireAll([["EXPIRE", "renewed", "1000"], ["PERSIST", "renewed"]]);
            Checkpoint(client);
        }

        FixtureRecorder.TakeData(cluster, release, fixture, takesSnapshots: false);
        Replace(fixture.DataDirectory, "<exturnal>"u8, "<external>"u8);
        FixtureRecorder.Archive(fixture, archive);

        void Await(string output) => Wait.For(() => server.Process.WaitForOutputAsync(output));

        void Checkpoint(RawClient client)
        {
            client.Require("BGREWRITEAOF");
            Await("The requested snapshot is written");
        }
    }

    private static void UseStrings(RawClient client)
    {
        client.RequireAll(ForAll("SETRANGE # 500000 x"));
        client.RequireAll(ForAll("APPEND # y"));
        client.RequireAll(InLog(ForAll("STRLEN #")));
        client.RequireAll(InLog(ForAll("EXPIRE # 100000")));
        Expect(client, LacksMemory, InLog(ForAll("SETBIT # 0 1")));
        Expect(client, LacksMemory, ["BITOP", "OR", "result", .. Keys]);
        Expect(client, "OOM command not allowed", ForAll("SETRANGE more:# 500000 x"));
        client.Require("FLUSHALL");
    }

    private static void UseCollections(RawClient client)
    {
        Create("'RPUSH', KEYS[1], 'first', long");
        client.Require(["BLPOP", "absent", .. Keys, "0"]);
        client.Require("FLUSHALL");

        Create("'XADD', KEYS[1], '1-1', 'f', long");
        client.RequireAll(InLog(["XREAD", "STREAMS", .. Keys, .. Keys.Select(static _ => "1-1")]));
        client.Require("FLUSHALL");

        const string Document = "'HSET', KEYS[1], 'rank', #KEYS[1], 'text', long";
        Create(Document);
        client.RequireAll(InLog(ForAll("HINCRBY # rank 1")[..50]));
        Expect(client, "OOM the command would grow", ForAll("HGETEX # EX 100000 FIELDS 1 rank"));
        client.RequireAll(ForAll("HDEL # rank"));
        client.Require("FLUSHALL");

        Create(Document);
        client.RequireAll(InLog("FT.CREATE unbuilt SCHEMA rank NUMERIC".Split(' '), ["FT.DROPINDEX", "unbuilt", "DD"]));

        client.Require("FT.CREATE index SCHEMA rank NUMERIC".Split(' '));
        client.Require("FT.CREATE second SCHEMA rank TAG".Split(' '));
        Create(Document);
        client.Require(["RPUSH", "names", .. Keys]);
        client.Require("SORT", "names", "BY", "*->rank", "STORE", "sorted");
        client.RequireAll(InLog("FT.SEARCH index * RETURN 1 rank".Split(' ')));
        client.RequireAll(ForAll("DEL #"));
        Create(Document);
        client.Require(["DEL", .. Keys]);
        client.Require("FLUSHALL");

        void Create(string arguments) =>
            Array.ForEach(Keys, key => client.Require("EVAL", $"local long = string.rep('v', 500000) redis.call({arguments})", "1", key));
    }

    /// <summary>Stages commands that change more values than one entry may load.</summary>
    private static void Import(ServerBuild release, MixedBuildCluster cluster)
    {
        var commands = ForAll("SETRANGE # 500000 x").Concat(ForAll("APPEND # y"));
        File.WriteAllText(cluster.At("changes.aof"), string.Concat(commands.Select(static command => RawClient.Wire(command))));
        release.Run("import", cluster.At("changes.aof"), "--force", "--servers", cluster[1].Address);
    }

    /// <summary>A list of more than a megabyte cannot be cold, nor can a hash with an expiring field.</summary>
    private static void FillTheMemory(RawClient client)
    {
        var lists = ForAll("EVAL redis.call('RPUSH',KEYS[1],string.rep('v',550000),string.rep('w',550000)) 1 #")[..12];
        Expect(client, "OOM command not allowed", lists);
        client.Require("FLUSHALL");

        var writes = ForAll("EVAL redis.call('HSETEX',KEYS[1],'EX',100000,'FIELDS',1,'f',string.rep('v',200000)) 1 #");
        Expect(client, "OOM command not allowed", writes);
        client.Require("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        client.RequireAll(writes);
        client.Require("FLUSHALL");
    }

    private static string[][] ForAll(string line) => Array.ConvertAll(Keys, key => line.Replace("#", key).Split(' '));

    private static string[][] InLog(params string[][] commands) => [["MULTI"], ["DEL", "absent"], .. commands, ["EXEC"]];

    private static void Replace(string directory, ReadOnlySpan<byte> old, ReadOnlySpan<byte> replacement)
    {
        foreach (var path in Directory.GetFiles(directory, "data-*"))
        {
            var bytes = File.ReadAllBytes(path);
            if (bytes.AsSpan().IndexOf(old) is not (>= 0 and var offset)) continue;
            replacement.CopyTo(bytes.AsSpan(offset));
            File.WriteAllBytes(path, bytes);
        }
    }
}
