using System.Globalization;
using System.Text;
using AkkaKv.Core.Operations;

namespace AkkaKv.Server.Tests.Native;

/// <summary>
/// Native servers share a cluster with one on the JIT. The checksum of the state includes the reply and the cost of each logged command, so
/// a single different bit makes a server diverge.
/// </summary>
public sealed class MixedBuildTests : NativeTestBase
{
    /// <summary>The write takes a read through the log.</summary>
    private const string LoggedRead = "redis.call('INCR', 'logged') return redis.pcall(unpack(ARGV))";

    private const string Languages = "armenian basque catalan danish dutch english finnish french german greek hungarian irish italian "
        + "norwegian portuguese romanian russian spanish swedish turkish";

    private readonly Random _random = new(1);

    [SkippableTheory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Native_build_and_JIT_give_the_same_replies_and_checksums(int jitServer)
    {
        // Some of the programs end only with their budget.
        var cluster = NewCluster(3, "max-value-size = 128KiB, max-command-time = 50ms");
        cluster[jitServer].Build = ServerBuild.BesideTests;
        await cluster.StartAllAsync();
        await cluster.SettledLeaderAsync();
        using (RawClient native = cluster[2].Connect(), jit = cluster[jitServer].Connect())
        {
            foreach (var read in Stems(native).Concat(Distances(native)).Concat(Programs()).Concat(Numbers()))
            {
                Assert.Equal(jit.Do(read), native.Do(read));
                if (read[0] is "FT.SEARCH" or "VSIM") native.Require(["EVAL", LoggedRead, "0", .. read]);
                else if (read[0] == "EVAL_RO") native.Do(["EVAL", .. read[1..]]);
            }

            ApplyRandomCommands(native, seed: jitServer);
        }

        // A comparison takes two heartbeats, and a difference persists.
        await Task.Delay(TimeSpan.FromSeconds(3));
        foreach (var server in cluster.Servers)
        {
            Assert.True(await server.HasMetricAsync("akkakv_diverged 0") && await server.HasMetricAsync("akkakv_checksum_disputed 0"));
            Assert.Empty(server.LogLinesWith(" fail: ").Concat(server.LogLinesWith(" crit: ")));
        }

        // The singleton's messages cross the builds too.
        var oldest = cluster.Servers.First(static server => server.LogLinesWith("singleton has started").Length > 0);
        await oldest.StopCleanlyAsync();
        await Wait.UntilAsync(
            () => Task.FromResult(cluster.Others(oldest).Any(static server => server.LogLinesWith("singleton has started").Length > 0)),
            "the singleton has moved");
    }

    /// <summary>Users and settings could lock the client out, and blocking commands could hold it up.</summary>
    private static void ApplyRandomCommands(RawClient client, int seed)
    {
        var generator = new RandomCommands(new Random(seed));
        var commands = Enumerable.Range(0, 20_000).Select(_ => generator.Next())
            .Where(static command => command[0] is not ("ACL" or "CONFIG" or "BACKUP"))
            .Select(static command => RandomCommands.Find(command) switch
            {
                { } operation when operation is IBlockingCommand || operation.Is(CommandFlags.ReadOnly) =>
                    ["EVAL", LoggedRead, "0", .. command],
                _ => command,
            });
        var replies = commands.Chunk(100).SelectMany(client.Pipeline).ToList();
        Assert.InRange(replies.Count(static reply => !reply.IsError), replies.Count / 2, replies.Count);
    }

    private static IEnumerable<string[]> Programs() =>
        Enumerable.Range(0, 1000).Select(static seed => (string[])["EVAL_RO", RandomProgram.Of((ulong)seed), "0"]);

    /// <summary>FT.EXPLAIN shows the stem of each word.</summary>
    private static IEnumerable<string[]> Stems(RawClient client)
    {
        foreach (var language in Languages.Split(' '))
        {
            client.Require("FT.CREATE", language, "PREFIX", "1", $"{language}:", "LANGUAGE", language, "SCHEMA", "text", "TEXT");
            var parts = StemmerWords.PartsOf(language);
            var words = Enumerable.Range(0, 3000).Select(number => string.Concat(StemmerWords.WordOf(number, parts).Where(char.IsLetter)))
                .Where(static word => word.Length > 0).Select(static word => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(word)));
            foreach (var (number, chunk) in words.Chunk(50).Index())
            {
                client.Require("HSET", $"{language}:{number}", "text", string.Join(' ', chunk));
                yield return ["FT.EXPLAIN", language, string.Join('|', chunk)];
                yield return ["FT.SEARCH", language, string.Join('|', chunk), "WITHSCORES", "NOCONTENT"];
            }
        }
    }

    /// <summary>The dimensions fill no SIMD register, some exactly, and many with a remainder.</summary>
    private IEnumerable<string[]> Distances(RawClient client)
    {
        foreach (var dimensions in (int[])[3, 16, 67, 771])
        {
            foreach (var kind in (string[])["NOQUANT", "Q8", "BIN"])
            {
                var set = $"set-{kind}-{dimensions}";
                for (var i = 0; i < 20; i++) client.Require("VADD", set, "FP32", VectorOf("FLOAT32", dimensions), $"{i}", kind);
                yield return ["VSIM", set, "FP32", VectorOf("FLOAT32", dimensions), "WITHSCORES", "COUNT", "20"];
            }

            foreach (var type in (string[])["FLOAT32", "FLOAT64"])
            {
                foreach (var metric in (string[])["L2", "IP", "COSINE"])
                {
                    var index = $"{type}-{metric}-{dimensions}";
                    var field = $"v VECTOR FLAT 6 TYPE {type} DIM {dimensions} DISTANCE_METRIC {metric}";
                    client.Run($"FT.CREATE {index} PREFIX 1 {index}: SCHEMA {field} => OK");
                    for (var i = 0; i < 20; i++) client.Require("HSET", $"{index}:{i}", "v", VectorOf(type, dimensions));
                    string[] parameters = ["PARAMS", "2", "q", VectorOf(type, dimensions), "DIALECT", "2"];
                    yield return ["FT.SEARCH", index, "*=>[KNN 10 @v $q AS distance]", "RETURN", "1", "distance", .. parameters];
                }
            }
        }
    }

    private IEnumerable<string[]> Numbers()
    {
        const string Script = """
            local x, y, results = tonumber(ARGV[1]), tonumber(ARGV[2]), {}
            for _, name in ipairs({'sin', 'cos', 'tan', 'atan', 'sinh', 'tanh', 'exp', 'log', 'log10', 'sqrt', 'floor'}) do
              results[#results + 1] = string.format('%.17g', math[name](x))
            end
            return {results, string.format('%.17g %e %f %g', x ^ y, x % y, math.fmod(x, y), x * y + x), tostring(x / y), x * y}
            """;
        for (var i = 0; i < 1000; i++) yield return ["EVAL_RO", Script, "0", Draw(), Draw()];

        string Draw() => Math.ScaleB(_random.NextDouble() - 0.3, _random.Next(-20, 40)).ToString("R", CultureInfo.InvariantCulture);
    }

    private string VectorOf(string type, int dimensions) => Encoding.Latin1.GetString(
    [
        .. Enumerable.Range(0, dimensions).Select(_ => _random.NextDouble() - 0.5)
            .SelectMany(value => type == "FLOAT32" ? BitConverter.GetBytes((float)value) : BitConverter.GetBytes(value)),
    ]);
}
