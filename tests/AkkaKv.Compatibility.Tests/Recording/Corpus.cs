using System.Text.Json;
using System.Text.RegularExpressions;
using AkkaKv.Resp;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>Runs commands.txt, search.txt and scripts.txt so that the log produces as many different replies as possible.</summary>
internal static partial class Corpus
{
    /// <summary>Creates the keys that commands.txt names. Any other name that starts with @ is a key that does not exist.</summary>
    private static readonly List<string[]> Samples = Parse($$"""
        SET @string "hello world"
        SET @number 10
        RPUSH @list 3 1 2 1
        SADD @set a b c d e
        SADD @set2 d e f
        ZADD @zset 1 a 2 b 3 c inf z
        HSET @hash f 1 g text
        PFADD @hll a b c
        SET @badhll "HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x7f\x7f\x7f\x7f\x7f\x7f"
        GEOADD @geo 13.361389 38.115556 Palermo 15.087269 37.502669 Catania
        XADD @stream 1-1 f v
        XADD @stream 2-1 f v
        XADD @stream 3-1 f v
        XGROUP CREATE @stream g 0
        XREADGROUP GROUP g c COUNT 2 STREAMS @stream >
        JSON.SET @json $ {"n":7,"text":"t","flag":true,"list":[1,2,3],"object":{"n":0.5},"none":null}
        JSON.SET @split $ {{RecordingWorkload.Document(40)}}
        BF.INSERT @bloom CAPACITY 4000 ITEMS a b c
        CF.INSERT @cuckoo CAPACITY 4000 ITEMS a a b c d e f
        CMS.INITBYDIM @cms 512 3
        CMS.INCRBY @cms a 1 b 20
        TOPK.RESERVE @topk 2 256 2 0.9
        TOPK.ADD @topk a a b c
        TDIGEST.CREATE @digest COMPRESSION 5
        TDIGEST.ADD @digest {{string.Join(' ', Enumerable.Range(1, 60))}}
        VADD @vectors VALUES 3 1 2 3 a SETATTR {"n":7,"tags":["x"]}
        VADD @vectors VALUES 3 -1 0.5 3 b
        FT.SUGADD @suggestions pear 1 PAYLOAD p
        FT.SUGADD @suggestions Peas 1
        FT.SUGADD @suggestions bean 0.3
        """);

    /// <summary>Splits lines into arguments. Double quotes enclose an argument with spaces or backslash escapes.</summary>
    public static List<string[]> Parse(string text) =>
    [
        .. LinesOf(text).Select(static line => Argument().Matches(line)
            .Select(static match => match.Value is ['"', .. var quoted, '"'] ? Regex.Unescape(quoted) : match.Value).ToArray()),
    ];

    /// <summary>
    /// Runs each command directly and in a transaction, each time followed by a SPOP in the same request, and then from probe.lua with
    /// damaged arguments. Each line has its own keys, so its effect is part of the final state.
    /// </summary>
    public static void RunCommands(RawClient client)
    {
        var commands = Parse(Read("commands.txt"));
        var probe = client.Require("SCRIPT", "LOAD", Read("probe.lua")).Text;
        string[] draw = ["SPOP", RecordingWorkload.Pool];
        foreach (var (number, command) in commands.Index())
        {
            string[] Numbered(string[] line) => [.. line.Select(argument => argument is ['@', .. var key] ? $"{key}:{number}" : argument)];
            var setup = Samples.Where(sample => sample.Intersect(command).Any(static argument => argument is ['@', ..])).ToList();
            var replies = client.Pipeline([.. setup.Select(Numbered), Numbered(command), draw]);
            if (replies.Take(setup.Count).Any(IsRefusedBeforeUpgrade)) setup = [];
            client.Pipeline([["MULTI"], Numbered(command), draw, ["EXEC"]]);
            client.Require("EVALSHA", probe, "0", JsonSerializer.Serialize(setup), JsonSerializer.Serialize(command));
        }

        var searches = Parse(Read("search.txt"));
        if (RecordingWorkload.FillIndexes(client, "corpus"))
        {
            client.Do("FT.DROPINDEX", "corpus:prose"); // A rolling upgrade runs the corpus several times.
            client.Do("FT.DROPINDEX", "corpus:settled");
            client.RequireAll(Parse("""
                FT.CREATE corpus:settled PREFIX 1 corpus:prose: FILTER "@paid==@due || exists(@l)" SCHEMA l TAG
                FT.CREATE corpus:prose PREFIX 1 corpus:prose: LANGUAGE french LANGUAGE_FIELD l NOHL SCHEMA t TEXT PHONETIC dm:fr
                HSET corpus:prose:1 t "l\xe2\x80\x99animal\xc2\xa0chantait"
                HSET corpus:prose:2 t "zwei Kinder\xe2\x80\xa6" l german
                """));
            RunSearches(client, searches, probe);

            // Much new text in one entry leaves a debt of indexing, which the leader then settles.
            string[] keys = [.. Enumerable.Range(0, 50).Select(static i => $"corpus:doc:large{i}")];
            const string Script = "for i = 1, #KEYS do redis.call('HSET', KEYS[i], 'title', ('x '):rep(5e4)) end";
            client.Require(["EVAL", Script, $"{keys.Length}", .. keys]);
            client.Require(["DEL", .. keys]);
        }

        RequireEveryCommand(client, [.. commands, .. searches]);
    }

    /// <summary>Runs each script so that its outcome is stored in a list, and again so that an error reaches the client.</summary>
    public static void RunScripts(RawClient client)
    {
        const string Store = """
            local chunk, problem = loadstring(ARGV[1])
            local outcome = chunk and {pcall(chunk)} or {false, problem}
            return redis.call('RPUSH', KEYS[1], cmsgpack.pack(outcome))
            """;
        foreach (var script in LinesOf(Read("scripts.txt")))
            client.Pipeline([["EVAL", Store, "1", "script-outcomes", script], ["EVAL", script, "0"], ["SPOP", RecordingWorkload.Pool]]);
        foreach (var library in new[] { "_G", "string", "table", "math", "coroutine", "bit", "cjson", "cmsgpack", "struct", "redis" })
            client.Require("EVAL", Read("libraries.lua"), "0", library);
    }

    /// <summary>Until all servers are upgraded, the samples of the newest types cannot exist. Their commands are still probed.</summary>
    public static bool IsRefusedBeforeUpgrade(RespValue reply) =>
        reply.IsError && (reply.HasErrorPrefix("TRYAGAIN") || reply.Text.StartsWith("ERR unknown command", StringComparison.Ordinal));

    /// <summary>Like <see cref="RunCommands"/>, but in database 0, which is the only one with indexes.</summary>
    private static void RunSearches(RawClient client, List<string[]> commands, string probe)
    {
        var setup = Parse("""
            HSET probed:1 n 1
            FT.CREATE probed PREFIX 1 probed: SCHEMA n NUMERIC
            FT.ALIASADD probed-alias probed
            """);
        string[] draw = ["SPOP", RecordingWorkload.Pool];
        foreach (var command in commands)
        {
            client.Pipeline([.. setup, command, draw]);
            client.Pipeline([["MULTI"], command, draw, ["EXEC"]]);
            client.Require("EVALSHA", probe, "0", JsonSerializer.Serialize(setup), JsonSerializer.Serialize(command), "search");
        }
    }

    private static void RequireEveryCommand(RawClient client, List<string[]> commands)
    {
        var missing = client.Require("COMMAND").Items
            .Where(static info => info.Items[2].Items.Any(static flag => flag.Text is "write" or "readonly"))
            .Select(static info => info.Items[0].Text.ToUpperInvariant())
            .Except([.. commands.Select(static command => command[0]), "FLUSHALL", "FLUSHDB", "SWAPDB"]).ToList();
        Assert.True(missing.Count == 0, $"Add these commands to commands.txt or search.txt: {string.Join(' ', missing)}");
    }

    private static string Read(string name) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Recording", name));

    private static IEnumerable<string> LinesOf(string text) => text.Split('\n').Where(static line => line is not ("" or ['#', ' ', ..]));

    [GeneratedRegex("\"[^\"]*\"|\\S+")]
    private static partial Regex Argument();
}
